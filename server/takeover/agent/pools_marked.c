/* W6: the pools of a volume that may be blank, or have outdated labels. */
#include "agent/watcher.h"
#include "lib/cleanup.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>

bool
pools_add_marked (struct agent *a)
{
  const struct tl_mark *mark = &a->facts.node.mark;
  unsigned known = a->facts.n_pools;
  char name[24];

  for (unsigned i = 0; i < mark->n_pools; i++) {
    snprintf (name, sizeof name, "%" PRIu64, mark->pools[i]);
    if (mark->pools[i] != 0)
      pools_add (a, mark->pools[i], name);
  }
  tl_takeover_note_mark (&a->facts);
  return a->facts.n_pools > known;
}

/* A serving peer knows better than the mark.  The pools are added only once,
 * since a survey may find that a pool has left the volume.
 */
void
look_at_mark (struct watcher *w)
{
  struct agent *a = w->a;
  const struct tl_mark *mark = &a->facts.node.mark;
  uint64_t digest =
      a->facts.node.peer_role == TL_PRIMARY && a->facts.peer.current
          ? 0
          : XXH64 (mark->pools, mark->n_pools * sizeof *mark->pools, 0);

  if (digest != 0 && digest != w->mark_digest && pools_add_marked (a)) {
    w->survey_stale = true;
    survey_soon (w, SURVEY_DISKS);
  }
  w->mark_digest = digest;
  tl_takeover_note_mark (&a->facts);
}

/* Was the volume read, and has it no label of pool P? */
static bool
pool_lacks_label (const struct agent *a, unsigned p)
{
  AUTO (scan_clear) struct scan log = {0};
  char why[DISK_WHY];

  return a->facts.fence != TL_FENCE_OFF && a->facts.host.device &&
         !a->facts.node.suspended &&
         machine_scan_volume (SCAN_LIMIT, &log, why) &&
         !scan_has_pool (&log, a->pools[p].is.guid);
}

void
pools_note_open_logs (struct agent *a, const struct listing *listing)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct log_count count = listing_count_logs (listing, a->pools[p].is.name);
    bool *marked = &a->pool_facts[p].memory.marked;

    if (a->pools[p].listed && a->facts.node.role == TL_PRIMARY)
      *marked = count.open == 0 &&
                (*marked || (count.all > 0 && pool_lacks_label (a, p)));
  }
}
