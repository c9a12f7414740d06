/* Rule P4 of twinlog-agent(7): an empty file for each disk that has failed
 * to fence this machine.
 */
#include "agent/watcher.h"

static bool
store (uint64_t guid, bool fences)
{
  if (!machine_store (RECORD_UNFENCED, guid, fences ? NULL : ""))
    return false;
  if (!fences)
    machine_count_inspections (true);
  return true;
}

static void
forget (struct prover *prover, uint64_t guid)
{
  unsigned n = 0;

  for (unsigned i = 0; i < prover->n_unrecorded; i++)
    if (prover->unrecorded[i].guid != guid)
      prover->unrecorded[n++] = prover->unrecorded[i];
  prover->n_unrecorded = n;
}

bool
proof_record (struct prover *prover, uint64_t guid, enum tl_fact fences)
{
  if (fences == TL_UNKNOWN)
    return true;
  forget (prover, guid);
  if (store (guid, fences == TL_YES))
    return true;
  tl_log (TL_WARNING, "cannot update %s: %m",
          machine_record_name (RECORD_UNFENCED, guid));
  *APPEND (prover->unrecorded, prover->n_unrecorded) =
      (struct disk_outcome){guid, fences == TL_YES};
  return false;
}

void
proof_record_again (struct prover *prover)
{
  const struct disk_outcome *first = prover->unrecorded;

  if (prover->n_unrecorded == 0 || machine_now () < prover->record_at)
    return;
  if (store (first->guid, first->fences))
    forget (prover, first->guid);
  else
    prover->record_at = machine_now () + STORE_AGAIN;
}

void
proof_inspect (const struct agent *a, struct inspection *into)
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
