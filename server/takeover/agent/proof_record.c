/* Rule P4 of twinlog-agent(7): an empty file for each disk that has failed
 * to fence this machine.
 */
#include "agent/watcher.h"

#include <inttypes.h>

static bool
store (uint64_t guid, bool fences)
{
  if (!machine_store (RECORD_UNFENCED, guid, fences ? NULL : ""))
    return false;
  if (!fences)
    machine_count_inspections (true);
  return true;
}

bool
proof_record (struct prover *prover, uint64_t guid, enum tl_fact fences)
{
  char key[32];

  if (fences == TL_UNKNOWN)
    return true;
  snprintf (key, sizeof key, "%" PRIu64, guid);
  json_object_del (prover->unrecorded, key);
  if (store (guid, fences == TL_YES))
    return true;
  tl_log (TL_WARNING, "cannot update %s: %m",
          machine_record_name (RECORD_UNFENCED, guid));
  prover->unrecorded = prover->unrecorded ?: json_object ();
  json_object_set_new (prover->unrecorded, key,
                       json_boolean (fences == TL_YES));
  return false;
}

void
proof_record_again (struct prover *prover)
{
  void *first = json_object_iter (prover->unrecorded);
  const char *key = json_object_iter_key (first);

  if (!first || machine_now () < prover->record_at)
    return;
  if (store (strtoull (key, NULL, 10),
             json_is_true (json_object_iter_value (first))))
    json_object_del (prover->unrecorded, key);
  else
    prover->record_at = machine_now () + STORE_AGAIN;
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
