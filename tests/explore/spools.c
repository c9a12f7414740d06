/* The spools of the nodes: copies of their stores on disks that no crash
 * touches, and what must hold where a node goes on with one.
 *
 * A node with a spool loses its RAM with every crash.  So it is all the same
 * that what a core keeps with its RAM is where others have it that outlives
 * them.
 */
#include "explore.h"

static struct image
image (unsigned node)
{
  const struct node *n = &world.nodes[node];
  struct image now = {.allocated = n->allocated_words[0]};

  memcpy (now.tags, n->tags, sizeof now.tags);
  return now;
}

static bool
same_content (const struct image *a, const struct image *b)
{
  return a->allocated == b->allocated &&
         memcmp (a->tags, b->tags, sizeof a->tags) == 0;
}

/* ---- What its node does ---- */

/* What it holds is in the store from now on. */
void
spools_read (unsigned node)
{
  struct node *n = &world.nodes[node];
  const struct image *held = &n->spool.durable;
  struct tl_event event = {.type = TL_EV_RESTORED, .moment = held->moment};

  n->spool.reading = false;
  if (held->moment.id != 0) {
    memcpy (n->tags, held->tags, sizeof n->tags);
    n->allocated_words[0] = held->allocated;
    tl_map_over (&n->allocated, n->allocated_words, BLOCKS);
  }
  world_step (node, &event);
}

/* The store as it is now is going to be written. */
static void
cut (unsigned node)
{
  struct node *n = &world.nodes[node];
  struct tl_moment moment = {0};

  touched |= 1u << node;
  n->spool.next = image (node);
  if (tl_core_moment (n->core, n->now, &moment))
    n->spool.next.moment = moment;
}

void
spools_cut (unsigned node)
{
  cut (node);
  world.nodes[node].spool.stage = SPOOL_WRITES;
}

/* It is durable, whether its node hears of that or not. */
static void
made (struct node *n)
{
  if (n->spool.next.moment.id == 0)
    return;
  n->spool.durable = n->spool.next;
  n->spool.put_back = n->spool.hidden = false;
}

void
spools_written (unsigned node, bool ok, bool is_made)
{
  struct node *n = &world.nodes[node];
  struct tl_event event = {.type = TL_EV_SPOOLED, .spooled = {.ok = ok}};

  if (is_made)
    made (n);
  if (ok) {
    event.spooled.moment = n->spool.next.moment;
  } else {
    event.spooled.reason = "disk full";
  }
  n->spool.stage = SPOOL_RESTS;
  memset (&n->spool.next, 0, sizeof n->spool.next);
  world_step (node, &event);
}

/* The node is stopped in order: it writes one more moment. */
void
spools_stop (unsigned node)
{
  struct tl_event event = {.type = TL_EV_STOP};

  world_step (node, &event);
  cut (node);
  made (&world.nodes[node]);
}

void
spools_crash (unsigned node, bool written)
{
  struct node *n = &world.nodes[node];

  if (written)
    made (n);
  n->spool.reading = n->consent = n->counted = false;
  n->spool.stage = SPOOL_RESTS;
  memset (&n->spool.next, 0, sizeof n->spool.next);
}

/* The node is off, and its spool is replaced by the backup. */
void
spools_roll_back (unsigned node, bool hidden)
{
  struct spool *spool = &world.nodes[node].spool;

  touched |= 1u << node;
  spool->durable = spool->backup;
  spool->put_back = true;
  spool->hidden = hidden;
}

/* The checkpoint file.  Only the order of numbers matters: each checkpoint has
 * 0, and the file 1 if it knows of a later one.
 */
struct tl_past
spools_checkpoint (unsigned node)
{
  const struct spool *spool = &world.nodes[node].spool;

  return (struct tl_past){.number = spool->put_back && !spool->hidden,
                          .id = spool->durable.moment.id};
}

/* ---- What must hold ---- */

/* With on-spool-failure=error and no lag, the node's spool has the write. */
void
spools_acknowledged (unsigned node, const struct client *r)
{
  const struct image *held = &world.nodes[node].spool.durable;

  if (held->moment.id != records[node].spool || held->tags[r->block] < r->tag)
    violate ("write %u is acknowledged without the spool of node %c", r->tag,
             node_name (node));
}

/* Has the other node all that NODE has, and something that NODE would give up?
 */
static bool
other_has_more (unsigned node)
{
  bool more = false;

  for (unsigned b = 0; b < BLOCKS; b++) {
    uint8_t ours = content (node, b), theirs = content (!node, b);

    if (theirs < ours)
      return false;
    more = more || (theirs > ours && ours < world.floor[b]);
  }
  return more;
}

/* Is it just agreed that the node goes on with what it read? */
bool
spools_goes_on (const struct tl_core *c)
{
  return c->agree.stage != STAGE_IDLE && c->agree.kind == KIND_PROMOTE &&
         !c->agree.forced && c->spool.found.id != 0;
}

/* That has begun: is it the right one of both? */
void
spools_chosen (unsigned node)
{
  const struct tl_core *other = world.nodes[!node].core;

  if (other != NULL && restored_counts (other) && other_has_more (node))
    violate ("node %c is promoted, and the spool of node %c had more",
             node_name (node), node_name (!node));
}

/* The node goes on with what it read.  What that lacks is given up, where an
 * operator has said so.
 */
void
spools_serve (unsigned node)
{
  struct node *n = &world.nodes[node];
  const struct tl_core *other = world.nodes[!node].core;
  struct image now = image (node);

  if (!same_content (&now, &n->spool.durable))
    violate ("node %c goes on with something else than its spool has",
             node_name (node));
  if (!n->consent)
    return; /* check.c sees what is missing */
  n->consent = false;
  if (other != NULL && world.nodes[!node].counted && other_has_more (node))
    violate ("node %c goes on with what it read, and node %c has more in its "
             "RAM",
             node_name (node), node_name (!node));
  for (unsigned b = 0; b < BLOCKS; b++) {
    uint8_t has = content (node, b);

    for (unsigned tag = has + 1u; tag <= world.floor[b]; tag++)
      world.given_up[b] |= (uint16_t)(1u << tag);
    if (world.floor[b] > has)
      world.floor[b] = has;
    if (world.acknowledged[b] > has)
      world.acknowledged[b] = has;
  }
}

/* What a node serves is the volume as it was at one moment: no write is there
 * without all that was acknowledged or read before it began.  Nor does it have
 * what was given up.
 */
void
spools_check (unsigned node)
{
  const struct tl_core *c = world.nodes[node].core;

  if (scenario->budget[SWITCHOVERS] > 0 && c->config.spool &&
      world.nodes[node].spool.durable.moment.id != c->record.spool)
    violate ("node %c gets the role before its spool is in sync",
             node_name (node));
  for (unsigned b = 0; b < blocks_of (scenario); b++) {
    uint8_t tag = content (node, b);

    if (world.given_up[b] >> tag & 1)
      violate (
          "node %c becomes Primary with %u in block %u, which was given up",
          node_name (node), tag, b);
    for (unsigned k = 0; k < blocks_of (scenario); k++)
      if (content (node, k) < world.before[tag][k])
        violate ("node %c becomes Primary with %u in block %u, and lacks %u in "
                 "block %u, which was there before",
                 node_name (node), tag, b, world.before[tag][k], k);
  }
}

/* Has the node given up what its spool held, since the other one has more? */
static bool
has_yielded (const struct tl_core *c)
{
  return c != NULL && !is_member (c) && !c->spool.reading &&
         !restored_counts (c);
}

/* Is the volume on the spool of a member of the newest view, for as far as the
 * state files tell?  Not where that spool was left out.
 */
bool
spools_hold (void)
{
  for (unsigned i = 0; i < 2; i++) {
    const struct tl_record *r = &records[i];
    char name[] = {node_name (i), '\0'};

    if (world.nodes[i].has_record && r->spool != 0 &&
        r->view.number >= records[!i].view.number &&
        tl_view_has (&r->view, name) && r->incarnation != 0 &&
        world.nodes[i].spool.durable.moment.id == r->spool &&
        !world.nodes[i].spool.put_back && !has_yielded (world.nodes[i].core))
      return true;
  }
  return false;
}
