/* W6: the pools of a volume that may be blank, or have outdated labels. */
#include "agent/watcher.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>

bool
pools_add_marked (struct machine *m)
{
  const struct tl_mark *mark = &m->facts.node.mark;
  unsigned known = m->facts.n_pools;
  char name[24];

  for (unsigned i = 0; i < mark->n_pools; i++) {
    snprintf (name, sizeof name, "%" PRIu64, mark->pools[i]);
    if (mark->pools[i] != 0)
      pools_add (m, mark->pools[i], name);
  }
  tl_takeover_note_mark (&m->facts);
  return m->facts.n_pools > known;
}

/* A serving peer knows better than the mark.  The pools are added only once,
 * since a survey may find that a pool has left the volume.
 */
void
look_at_mark (struct watcher *w)
{
  struct machine *m = w->m;
  const struct tl_mark *mark = &m->facts.node.mark;
  uint64_t digest =
      m->facts.node.peer_role == TL_PRIMARY && m->facts.peer.current
          ? 0
          : XXH64 (mark->pools, mark->n_pools * sizeof *mark->pools, 0);

  if (digest != 0 && digest != w->mark_digest && pools_add_marked (m)) {
    w->scan_wanted = w->survey_stale = true;
    w->survey_at = 0;
  }
  w->mark_digest = digest;
  tl_takeover_note_mark (&m->facts);
}

void
pools_note_open_logs (struct machine *m, const struct listing *listing)
{
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct log_count count = pool_count_logs (m, p, listing);
    bool *marked = &m->pool_facts[p].marked;

    if (m->pools[p].listed && m->facts.node.role == TL_PRIMARY)
      *marked = count.open == 0 &&
                (*marked || (count.all > 0 && pool_lacks_label (m, p)));
  }
}

bool
pool_lacks_label (const struct machine *m, unsigned p)
{
  struct scan log = {0};
  char why[DISK_WHY];
  bool lacks = m->facts.fence != TL_FENCE_OFF && m->facts.device &&
               !m->facts.node.suspended &&
               scan_log (m->log_device, SCAN_LIMIT, &log, why);

  for (unsigned i = 0; i < log.n; i++)
    lacks = lacks && log.pools[i].guid != m->pools[p].is.guid;
  scan_clear (&log);
  return lacks;
}

struct log_count
pool_count_logs (const struct machine *m, unsigned p,
                 const struct listing *listing)
{
  struct log_count count = {0};

  for (unsigned i = 0; i < listing->n; i++) {
    const struct listed_leaf *leaf = &listing->leaves[i];

    if (leaf->class != VDEV_LOG ||
        strcmp (leaf->pool, m->pools[p].is.name) != 0 ||
        !pools_is_log (m, leaf->path))
      continue;
    count.all++;
    count.open += leaf->open;
    count.offline += leaf->offline;
  }
  return count;
}
