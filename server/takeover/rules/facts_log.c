/* Has a pool its log on the volume?  "The evidence" and rule T8 of
 * twinlog-agent(7).
 */
#include "rules.h"

void
tl_takeover_note_mark (struct tl_takeover *t)
{
  const struct tl_mark *mark = &t->node.mark;

  for (unsigned p = 0; p < t->n_pools && is_marked (&t->node); p++)
    t->pools[p].memory.marked =
        tl_has_guid (mark->pools, mark->n_pools, t->pools[p].guid);
}

/* Is each top-level vdev a hole, or a vdev with data?  This needs no label on
 * the volume.
 */
static bool
has_no_log_vdev (const struct tl_pool_facts *pool)
{
  const struct tl_layout *layout = &pool->layout;

  for (unsigned i = 0; i < pool->n_leaves; i++)
    if (pool->leaves[i].log)
      return false;
  for (uint64_t vdev = 0; vdev < layout->vdevs; vdev++) {
    unsigned i = 0;

    while (i < layout->n && layout->entries[i].vdev != vdev)
      i++;
    if (i == layout->n)
      return false;
  }
  return layout->vdevs != 0;
}

bool
tl_takeover_log_removed (const struct tl_pool_facts *pool)
{
  return pool->layout.destroyed ||
         ((pool->memory.marked || pool->unlabelled) && has_no_log_vdev (pool));
}

/* A machine that has had the pool since has seen for itself what became of it.
 */
bool
tl_takeover_remembers (const struct tl_takeover *t,
                       const struct tl_pool_facts *pool)
{
  const struct tl_import *there =
      find_import (&t->peer.report.imports, pool->guid);

  return there && there->uses_log && pool->memory.claim == 0 &&
         !t->node.handed_over && !is_marked (&t->node);
}

/* ZFS cannot erase the label of a log that is dead or offline when it leaves
 * the pool.  Newer labels then have a hole, or other leaves, in its place.
 */
static enum tl_fact
labels_have_log (const struct tl_layout *layout, struct tl_label_entry log)
{
  bool superseded =
      layout->txg > log.txg && layout->vdevs != 0 && log.vdev >= layout->vdevs;
  bool listed = false;

  if (layout->txg == 0)
    return TL_UNKNOWN;
  for (unsigned i = 0; i < layout->n && log.leaf != 0; i++) {
    const struct tl_label_entry *entry = &layout->entries[i];

    listed = listed || entry->leaf == log.leaf;
    superseded =
        superseded || (entry->vdev == log.vdev && entry->txg > log.txg);
  }
  return superseded && !listed ? TL_NO : TL_YES;
}

/* The shared disks do not show that a local disk of the other machine has
 * replaced the log; only that machine's report does.  A log may have been added
 * since an old report.  After a mark, the volume may have the label of an
 * earlier log.
 */
enum tl_fact
takeover_uses_log (const struct tl_takeover *t,
                   const struct tl_pool_facts *pool)
{
  const struct tl_import *there =
      find_import (&t->peer.report.imports, pool->guid);
  enum tl_fact labels = labels_have_log (
      &pool->layout,
      pool->memory.marked ? (struct tl_label_entry){0} : pool->log);

  if (tl_takeover_log_removed (pool))
    return TL_NO;
  if (labels == TL_NO || !there || there->uses_log ||
      pool->label == TL_LABEL_EXPORTED)
    return labels;
  return tl_takeover_peer_has (t, pool) == TL_YES ? TL_NO : TL_UNKNOWN;
}

bool
takeover_expects (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  const struct tl_import *there =
      find_import (&t->peer.report.imports, pool->guid);

  return there && there->uses_log && t->peer.age < TL_REPORT_RECENT &&
         !t->node.handed_over && !is_marked (&t->node);
}
