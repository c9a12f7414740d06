/* Rule P4 of twinlog-takeover(7): an empty file for each disk that has failed
 * to fence this machine.
 */
#include "agent/proof.h"

bool
proof_record (uint64_t guid, enum tl_fact fences)
{
  bool done =
      fences == TL_UNKNOWN ||
      machine_store (RECORD_UNFENCED, guid, fences == TL_NO ? "" : NULL);

  if (!done)
    inform ("cannot update %s: %m",
            machine_record_name (RECORD_UNFENCED, guid));
  if (fences == TL_NO)
    machine_count_inspections (true);
  return done;
}

void
proof_inspect (const struct agent *a, json_t *into)
{
  if (a->facts.fence != TL_FENCE_RESERVATION)
    return;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    for (unsigned i = 0; i < a->pools[p].is.n; i++) {
      const struct disk *disk = &a->pools[p].is.disks[i];

      if (machine_has_record (RECORD_UNFENCED, disk->guid))
        inspect_found (into, TL_FINDING_FENCE_IGNORED, "%s", disk->whole);
    }
}
