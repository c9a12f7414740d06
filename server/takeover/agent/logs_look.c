/* The logs on the volume, as ZFS lists them. */
#include "agent/logs.h"

#define READ_LIMIT 20000 /* milliseconds */

const struct tl_import *
logs_find_pool (const struct change *c, uint64_t guid)
{
  for (unsigned i = 0; i < c->imports.n; i++)
    if (c->imports.pools[i].guid == guid)
      return &c->imports.pools[i];
  return NULL;
}

static bool
is_concerned (const struct change *c, const struct listed_leaf *leaf)
{
  const struct listing *all = &c->listing;

  if (leaf->class != VDEV_LOG || (c->only && strcmp (c->only, leaf->pool) != 0))
    return false;
  for (unsigned i = 0; i < all->n; i++)
    if (all->leaves[i].vdev == leaf->vdev && all->leaves[i].partition != -1)
      return true;
  return false;
}

/* A log keeps its progress and its note from the last listing. */
static bool
list_logs (struct change *c)
{
  const struct change was = *c;

  c->facts.n = 0;
  if (!c->known.pools || !machine_list_again (&c->listing)) {
    c->known.pools = false;
    listing_clear (&c->listing);
    if (!machine_list (true, &c->listing))
      return false;
  }
  for (unsigned i = 0; i < c->listing.n; i++) {
    const struct listed_leaf *leaf = &c->listing.leaves[i];
    struct tl_pool_log *log = &c->log_facts[c->facts.n];
    int partition = leaf->partition;

    if (!is_concerned (c, leaf))
      continue;
    if (c->facts.n == LOGS_MAX)
      return false;
    c->logs[c->facts.n++] = (struct log){
        .leaf = leaf, .guid = leaf->guid, .partition = (unsigned)partition};
    *log = (struct tl_pool_log){.vdev = leaf->vdev,
                                .side = partition == -1,
                                .state = leaf->offline ? TL_LOG_OFFLINE
                                         : leaf->open  ? TL_LOG_ONLINE
                                                       : TL_LOG_FAILED};
    log->misnamed = !log->side && !leaf->by_id;
    for (unsigned k = 0; k < was.facts.n; k++)
      if (was.logs[k].guid == leaf->guid) {
        log->progress = was.log_facts[k].progress;
        log->noted = was.log_facts[k].noted;
      }
  }
  return true;
}

static bool
read_note (struct change *c, const char *pool)
{
  uint64_t guids[LOGS_MAX];
  int n = machine_noted_logs (pool, guids);

  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->logs[i].leaf->pool == pool)
      c->log_facts[i].noted =
          n > 0 && tl_has_guid (guids, (unsigned)n, c->logs[i].guid);
  return n != -1;
}

/* The agent has asked already, if this is still the same import. */
static uint64_t
guid_of (const struct agent *a, const char *name, uint64_t serial)
{
  for (const struct pool *p = a->pools; p < a->pools + a->facts.n_pools; p++)
    if (serial != 0 && p->checked == serial && p->checked_guid != 0 &&
        strcmp (p->is.name, name) == 0)
      return p->checked_guid;
  return pool_guid (name);
}

/* Another pool matters only if it has given up its log on the volume. */
static bool
look_at_pool (struct change *c, const char *name, struct tl_import *pool)
{
  struct pool_state state = machine_pool_state (name);
  bool suspended = strcmp (state.health, "SUSPENDED") == 0;

  *pool = (struct tl_import){.guid = suspended ? 0
                                     : c->known.pools
                                         ? pool->guid
                                         : guid_of (c->a, name, state.serial)};
  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->logs[i].leaf->pool == name) {
      c->logs[i].pool = pool->guid;
      pool->uses_log = true;
    }
  if (!pool->uses_log)
    return true;
  c->facts.n_pools++;
  c->facts.pool_suspended |= suspended;
  return suspended ||
         (pool->guid != 0 && (c->known.pools || read_note (c, name)));
}

static bool
look_at_pools (struct change *c)
{
  struct tl_kernel_pools kernel = machine_kernel_pools ();

  if (c->listing.n_pools > TL_POOLS_MAX)
    return false;
  c->known.pools &= kernel.read && kernel.stamp == c->known.stamp &&
                    c->imports.n == c->listing.n_pools;
  c->known.stamp = kernel.stamp;
  c->imports.n = c->listing.n_pools;
  for (unsigned i = 0; i < c->imports.n; i++)
    if (!look_at_pool (c, c->listing.pools[i], &c->imports.pools[i]))
      return false;
  return true;
}

enum tl_fact
logs_are_noted (struct agent *a)
{
  struct change c = {.a = a};
  bool known = list_logs (&c) && look_at_pools (&c) && !c.facts.pool_suspended;
  enum tl_fact noted = known ? TL_NO : TL_UNKNOWN;

  for (unsigned i = 0; i < c.facts.n; i++)
    if (c.log_facts[i].noted)
      noted = TL_YES;
  listing_clear (&c.listing);
  return noted;
}

/* Only the watcher can know that a pool of the mark was destroyed. */
static void
compare_pools (struct change *c)
{
  const struct agent *a = c->a;
  const struct tl_mark *mark = &c->node.mark;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    c->facts.pool_away |=
        a->pools[p].is.guid && !logs_find_pool (c, a->pools[p].is.guid);
  for (unsigned i = 0; i < mark->n_pools; i++) {
    const struct tl_import *pool = logs_find_pool (c, mark->pools[i]);

    c->facts.pool_away |= !pool && !a->options.follow;
    c->facts.pool_has_left |= !pool || !pool->uses_log;
  }
}

/* In the two steady states the volume is not read. */
static bool
is_steady (const struct change *c)
{
  struct tl_logs facts = c->facts;
  struct tl_logs_decision next;

  facts.repeats = false;
  next = tl_logs_next (&facts);
  return next.step == TL_LOGS_END && next.obstacle == TL_OBSTACLE_NONE;
}

static void
look_at_causes (struct change *c)
{
  struct tl_write_through through = {0};

  if (c->facts.goal == TL_LOGS_RESTORE && c->lock != -1 &&
      c->known.stopping == TL_UNKNOWN)
    c->known.stopping = machine_is_stopping () ? TL_YES : TL_NO;
  write_through_facts (c->a, &through);
  through.stopping = c->known.stopping == TL_YES;
  c->facts.may_end = tl_write_through_may_end (&through, &c->a->facts);
}

void
logs_look_at_node (struct change *c)
{
  node_look (c->a);
  c->node = c->a->facts.node;
  look_at_causes (c);
}

void
logs_look (struct change *c)
{
  struct agent *a = c->a;
  struct tl_logs *l = &c->facts;
  bool serves;

  node_look (a);
  c->node = a->facts.node;
  serves = c->node.role == TL_PRIMARY && !c->node.suspended;
  *l = (struct tl_logs){.goal = l->goal,
                        .node = &c->node,
                        .repeats = l->repeats,
                        .listed = l->listed,
                        .logs = c->log_facts,
                        .n = l->n,
                        .device = a->facts.host.device,
                        .taken = l->taken,
                        .failure = l->failure};
  if (l->goal == TL_LOGS_PAUSE) {
    l->listed = l->listed || list_logs (c);
    l->readable = serves && !is_steady (c) &&
                  tl_logs_next (l).step != TL_LOGS_OFFLINE &&
                  machine_volume_is_readable (READ_LIMIT);
    return;
  }
  /* zpool may hang beside a log that waits. */
  if (!serves && l->goal != TL_LOGS_DISCARD)
    return;
  l->listed = list_logs (c) && look_at_pools (c);
  c->known.pools = l->listed && !l->pool_suspended && c->lock != -1;
  if (!l->listed || l->goal == TL_LOGS_DISCARD)
    return;
  compare_pools (c);
  if (is_steady (c))
    return;
  c->news->changes = true;
  if (l->device)
    logs_look_at_volume (c);
  look_at_causes (c);
}
