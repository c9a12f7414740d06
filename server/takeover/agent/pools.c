/* Which pools have their log on the volume, and where they are (T8). */
#include "agent/agent.h"
#include "lib/cleanup.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

int
pools_find (const struct agent *a, uint64_t guid)
{
  for (unsigned p = 0; p < a->facts.n_pools && guid != 0; p++)
    if (a->pools[p].is.guid == guid)
      return (int)p;
  return -1;
}

int
pools_add (struct agent *a, uint64_t guid, const char *name)
{
  unsigned p = 0, *n = &a->facts.n_pools;

  while (p < *n && (guid && a->pools[p].is.guid
                        ? a->pools[p].is.guid != guid
                        : strcmp (a->pools[p].is.name, name) != 0))
    p++;
  if (p == POOLS_MAX)
    return -1;
  if (p == *n) {
    a->pools[p] = (struct pool){.scanned_layout = UINT64_MAX};
    a->pool_facts[(*n)++] = (struct tl_pool_facts){0};
  }
  if (guid)
    a->pool_facts[p].guid = a->pools[p].is.guid = guid;
  if (!isdigit ((unsigned char)name[0]) || !a->pools[p].is.name[0])
    snprintf (a->pools[p].is.name, POOL_NAME_SIZE, "%s", name);
  a->facts.pools = a->pool_facts;
  return (int)p;
}

void
pools_remove (struct agent *a, unsigned p)
{
  unsigned after = --a->facts.n_pools - p;

  free (a->pools[p].is.disks);
  free (a->pools[p].is.leaves);
  free (a->pools[p].mounted);
  free (a->pools[p].unmounted);
  free (a->pool_facts[p].layout.entries);
  memmove (&a->pools[p], &a->pools[p + 1], after * sizeof *a->pools);
  memmove (&a->pool_facts[p], &a->pool_facts[p + 1],
           after * sizeof *a->pool_facts);
}

void
pools_remove_all (struct agent *a)
{
  while (a->facts.n_pools > 0)
    pools_remove (a, 0);
}

uint64_t
pool_guid (const char *name)
{
  char value[PROPERTY_SIZE];

  machine_pool_property (name, "guid", value);
  return strtoull (value, NULL, 10);
}

#define NO_BREAK_SPACE "\xc2\xa0"

static size_t
separator (const char *text)
{
  if (strncmp (text, NO_BREAK_SPACE, 2) == 0)
    return 2;
  return *text && strchr (", \t\r\n", *text) ? 1 : 0;
}

/* A dataset or its directory stands for its pool. */
const char *
options_next_pool (const char **text, char name[POOL_NAME_SIZE])
{
  const char *word;

  while (separator (*text))
    *text += separator (*text);
  if (!**text)
    return NULL;
  word = *text + (**text == '/');
  while (**text && !separator (*text))
    ++*text;
  snprintf (name, POOL_NAME_SIZE, "%.*s", (int)(*text - word), word);
  name[strcspn (name, "/")] = '\0';
  return name;
}

static bool
is_named (const struct scan *scan, const char *name)
{
  for (unsigned i = 0; scan && i < scan->n; i++)
    if (strcmp (scan->pools[i].name, name) == 0)
      return true;
  return false;
}

/* Blanks separate names, unless the whole value is the name of a pool that is
 * imported, or that the labels of the LOG name.
 */
static void
add_typed (struct agent *a, const struct scan *log)
{
  char name[POOL_NAME_SIZE], value[PROPERTY_SIZE];

  for (unsigned i = 0; i < a->options.n_pools; i++) {
    const char *text = a->options.pools[i];

    if (strchr (text, ' ') && isalpha ((unsigned char)text[0]) &&
        (is_named (log, text) ||
         machine_pool_property (text, "health", value) == 0))
      pools_add (a, 0, text);
    else
      while (options_next_pool (&text, name))
        pools_add (a, 0, name);
  }
}

void
pools_add_typed (struct agent *a)
{
  add_typed (a, NULL);
}

bool
pool_uses_volume (const struct listing *listing, const char *name)
{
  for (unsigned i = 0; i < listing->n; i++)
    if (listing->leaves[i].on_volume &&
        strcmp (listing->leaves[i].pool, name) == 0)
      return true;
  return false;
}

/* The kernel knows the pools even if the device is dead. */
bool
pools_add_imported (struct agent *a)
{
  struct listing all;
  bool told = machine_list (false, &all);

  for (unsigned i = 0; i < all.n_pools; i++)
    if (pool_uses_volume (&all, all.pools[i]))
      pools_add (a, 0, all.pools[i]);
  listing_clear (&all);
  return told;
}

bool
pools_are_held (struct agent *a)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (machine_pool_holder (a->pools[p].is.name, a->holder))
      return true;
  return false;
}

struct subject
pools_as_subject (struct agent *a)
{
  struct subject subject = {
      .facts = &a->facts, .keys = a->keys, .status = a->node.json};

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    subject.pools[p] = &a->pools[p].is;
  return subject;
}

/* A spool's checkpoint may be older than the log's label.  So a missing label
 * says nothing until this machine has imported the pool since its boot.
 */
static bool
label_may_be_lost (const struct agent *a, unsigned p)
{
  return a->node.has_spool && a->facts.node.mark.kind == TL_MARK_NONE &&
         !machine_has_record (RECORD_SERIAL, a->pools[p].is.guid);
}

void
pools_keep_labelled (struct agent *a, const struct scan *log)
{
  for (unsigned p = a->facts.n_pools; p-- > 0;) {
    struct tl_pool_facts *pool = &a->pool_facts[p];

    pool->unlabelled = !scan_has_pool (log, a->pools[p].is.guid) ||
                       a->facts.node.mark.kind != TL_MARK_NONE;
    if (!pool->unlabelled || pool->place != TL_POOL_AWAY ||
        pool->memory.marked || tl_takeover_remembers (&a->facts, pool))
      continue;
    pool->memory.marked = label_may_be_lost (a, p);
    if (pool->memory.marked)
      continue;
    tl_log (TL_NOTICE, "forgetting pool %s: the volume does not name it",
            a->pools[p].is.name);
    pools_remove (a, p);
  }
}

/* With --pool the labels only tell two pools of one name apart.  A mark names
 * all pools.
 */
enum tl_result
pools_read_log (struct agent *a)
{
  enum tl_mark_kind mark = a->facts.node.mark.kind;
  struct scan log = {0};
  char why[DISK_WHY];

  if (a->facts.task.named && a->facts.n_pools == 0)
    return TL_RESULT_DONE;
  if (a->options.dry_run && a->facts.task.accepts_loss)
    return TL_RESULT_DONE;
  /* A dry run neither promotes nor attaches, so it misses no label.  Before a
   * move, the other machine has not exported its pools yet.
   */
  if (a->options.dry_run && !a->facts.task.named &&
      (!a->facts.host.device || a->facts.node.role != TL_PRIMARY)) {
    if (a->facts.task.goal != TL_GOAL_TAKE) {
      claims_recall (a);
      pools_add_marked (a);
    }
    return TL_RESULT_DONE;
  }
  if (mark != TL_MARK_LOST &&
      !machine_scan_volume (a->options.timeout, &log, why) &&
      !a->facts.task.named)
    return fail (a, TL_FAILED, "cannot read the ZFS labels of the volume: %s",
                 why);
  if (!a->facts.task.named) {
    if (!a->options.follow)
      claims_recall (a);
    pools_add_marked (a);
    pools_keep_labelled (a, &log);
  } else {
    pools_remove_all (a);
    add_typed (a, &log);
  }
  for (unsigned i = 0; i < log.n; i++) {
    bool wanted = !a->facts.task.named && mark == TL_MARK_NONE;
    int p;

    for (unsigned k = 0; k < a->facts.n_pools && a->facts.task.named; k++)
      wanted = wanted || strcmp (a->pools[k].is.name, log.pools[i].name) == 0;
    p = pools_find (a, log.pools[i].guid);
    if (wanted && (p == -1 || !a->pool_facts[p].memory.marked))
      p = pools_add (a, log.pools[i].guid, log.pools[i].name);
    if (p != -1) {
      a->pools[p].is.log_label = log.pools[i].log_label;
      a->pool_facts[p].log = log.pools[i].log;
      a->pools[p].is.txg = log.pools[i].txg;
      /* As in pool_take_disks, if the scan came first. */
      if (a->pool_facts[p].progress.scanned) {
        if (a->pool_facts[p].layout.txg >= log.pools[i].txg)
          continue;
        a->pool_facts[p].label = log.pools[i].log_label;
      }
      a->pools[p].is.hostid = log.pools[i].hostid;
      memcpy (a->pools[p].is.hostname, log.pools[i].hostname, POOL_NAME_SIZE);
    }
  }
  if (a->facts.task.named && a->facts.fence != TL_FENCE_OFF)
    claims_recall (a);
  scan_clear (&log);
  return TL_RESULT_DONE;
}

struct import_lock
pool_import_lock (const struct agent *a, unsigned p)
{
  struct import_lock lock;

  snprintf (lock.name, sizeof lock.name, IMPORT_LOCK "%.128s",
            a->pools[p].is.name);
  for (char *c = lock.name; *c; c++)
    if (*c == '/')
      *c = '_';
  return lock;
}

/* Without the kernel's statistics. */
static struct tl_pool_seen
ask_zpool (struct pool *pool, bool quick)
{
  const char *name = pool->is.name;
  int status = quick ? !pool->listed
                     : machine_pool_property (name, "health", pool->health);

  if (status == 1 || status == RUN_MISSING)
    return (struct tl_pool_seen){.named = TL_NO};
  return (struct tl_pool_seen){
      .named = status == 0 ? TL_YES : TL_UNKNOWN,
      .guid = quick || !pool->is.guid ? pool->is.guid : pool_guid (name)};
}

/* Once the pool is suspended, zpool may not give the watcher its GUID. */
void
pool_record_serial (const struct pool *pool)
{
  char text[32];

  snprintf (text, sizeof text, "%" PRIu64, pool->checked);
  /* After a failure, is_recorded is false, which is the safe answer. */
  if (pool->checked_guid)
    (void)machine_store (RECORD_SERIAL, pool->checked_guid, text);
}

static bool
is_recorded (const struct pool *pool)
{
  AUTO_FREE char *text = machine_load (RECORD_SERIAL, pool->is.guid);

  return text && pool->serial && strtoull (text, NULL, 10) == pool->serial;
}

/* The kernel's statistics answer while zpool hangs, but have no GUID. */
static struct tl_pool_seen
look_for (struct pool *pool, bool quick)
{
  struct pool_state state = machine_pool_state (pool->is.name);

  if (!state.statistics)
    return ask_zpool (pool, quick);
  if (state.named == TL_YES && !quick && pool->is.guid &&
      pool->checked != state.serial) {
    pool->checked_guid = pool_guid (pool->is.name);
    pool->checked = state.serial;
    state = machine_pool_state (pool->is.name); /* that took time */
  }
  pool->serial = state.serial;
  memcpy (pool->health, state.health, sizeof pool->health);
  if (state.named != TL_YES) {
    pool->checked = 0;
    return (struct tl_pool_seen){.named = state.named};
  }
  if (pool->checked != state.serial && is_recorded (pool))
    return (struct tl_pool_seen){.named = TL_YES, .guid = pool->is.guid};
  return (struct tl_pool_seen){
      .named = TL_YES,
      .guid = pool->checked == state.serial ? pool->checked_guid : 0};
}

void
pool_look (struct agent *a, unsigned p, bool quick)
{
  struct tl_pool_facts *facts = &a->pool_facts[p];
  struct pool *pool = &a->pools[p];
  /* First: an import that ends in between is then seen as imported. */
  bool importing = machine_is_locked (pool_import_lock (a, p).name);
  struct tl_pool_seen seen = look_for (pool, quick);

  seen.importing = importing;
  seen.ailing = strcmp (pool->health, "SUSPENDED") == 0 ||
                strcmp (pool->health, "FAULTED") == 0 ||
                strcmp (pool->health, "UNAVAIL") == 0;
  /* The kernel names a pool while ZFS loads it, and the load may still fail.
   * zpool gives the GUID only afterwards.
   */
  tl_takeover_place (facts, seen, quick || (pool->is.guid && !seen.guid));
  facts->memory.claim = tl_takeover_claim (&a->facts.node, facts);
  if (a->facts.fence != TL_FENCE_OFF)
    facts->memory.imported_txg = pool_load_txg (a, p);
}
