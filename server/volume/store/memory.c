/* How much memory the machine has for this process.
 *
 * MemAvailable counts page cache, which the kernel takes back when it needs it.
 * It does the same with the ARC, the cache of OpenZFS, but does not count that:
 * on a machine whose pools are busy, the ARC has most of the memory.
 */
#include "claims.h"
#include "limit.h"
#include "lib/cleanup.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

/* False where PROC does not tell. */
static bool
read_available (const char *proc, uint64_t *bytes)
{
  AUTO_FCLOSE FILE *file = tl_limit_open (proc, "meminfo");
  bool found = false;
  uint64_t kib = 0;
  char line[256];

  if (file == NULL)
    return false;
  while (!found && fgets (line, sizeof line, file))
    found = sscanf (line, "MemAvailable: %" SCNu64, &kib) == 1;
  *bytes = kib << 10;
  return found;
}

/* What the ARC gives back when the kernel asks for memory: what is in its two
 * lists and not in use, as far as the whole stays above its minimum.  OpenZFS
 * itself tells the kernel the same (arc_evictable_memory).
 */
static uint64_t
arc_gives_back (const char *proc)
{
  static const char *const lists[] = {
      "mru_evictable_data", "mru_evictable_metadata", "mfu_evictable_data",
      "mfu_evictable_metadata"};
  AUTO_FCLOSE FILE *file = tl_limit_open (proc, "spl/kstat/zfs/arcstats");
  uint64_t value, size = 0, minimum = 0, unused = 0;
  char line[256], name[64];

  if (file == NULL)
    return 0;
  while (fgets (line, sizeof line, file)) {
    if (sscanf (line, "%63s %*u %" SCNu64, name, &value) != 2)
      continue;
    if (strcmp (name, "size") == 0)
      size = value;
    else if (strcmp (name, "c_min") == 0)
      minimum = value;
    for (unsigned i = 0; i < countof (lists); i++)
      if (strcmp (name, lists[i]) == 0)
        unused += value;
  }
  if (size <= minimum)
    return 0;
  return unused < size - minimum ? unused : size - minimum;
}

int
tl_limit_memory (const char *proc, const struct tl_demand *demand, char *error,
                 size_t error_size)
{
  const uint64_t needed = demand->bytes + demand->spare;
  uint64_t available, arc, others;
  char a[TL_AMOUNT_TEXT], b[TL_AMOUNT_TEXT], c[TL_AMOUNT_TEXT];
  char with_arc[100] = "", without[100] = "";

  if (!read_available (proc, &available))
    return 0;
  arc = arc_gives_back (proc);
  others = tl_claims_add (demand->claims, proc, "meminfo");
  available += arc;
  available -= others < available ? others : available;
  if (needed <= available)
    return 0;
  if (arc > 0)
    snprintf (with_arc, sizeof with_arc,
              " and %s that the ARC of OpenZFS gives back", tl_amount (arc, c));
  if (others > 0)
    snprintf (without, sizeof without,
              ", less %s that other nodes are just taking",
              tl_amount (others, c));
  snprintf (error, error_size,
            "not enough memory: %s are needed, %s are available "
            "(MemAvailable in %s/meminfo%s%s); choose a smaller size= or free "
            "memory",
            tl_amount (needed, a), tl_amount (available, b), proc, with_arc,
            without);
  return -1;
}
