/* Rule P4 of twinlog-takeover(7): an empty file for each disk that has failed
 * to fence this machine.
 */
#include "agent/proof.h"
#include "machine/inspect/inspect.h"

#include "file/file.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

static const char *
path_of (const struct machine *m, uint64_t guid)
{
  return host_path ("/var/lib/twinlog/%s.unfenced.%" PRIu64, m->options.volume,
                    guid);
}

bool
proof_record (const struct machine *m, uint64_t guid, enum tl_fact fences)
{
  const char *path = path_of (m, guid);
  bool done = true;

  if (fences == TL_YES)
    done = tl_file_remove (path, 0) == 0 || errno == ENOENT;
  else if (fences == TL_NO)
    done = host_replace (path, "");
  if (fences == TL_NO)
    inspect_request (m->options.volume);
  if (!done)
    inform ("cannot update %s: %m", path);
  return done;
}

void
proof_inspect (const struct machine *m, json_t *into)
{
  if (m->facts.fence != TL_FENCE_RESERVATION)
    return;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    for (unsigned i = 0; i < m->pools[p].is.n; i++) {
      const struct disk *disk = &m->pools[p].is.disks[i];

      if (access (path_of (m, disk->guid), F_OK) == 0)
        inspect_found (into, TL_FINDING_FENCE_IGNORED, "%s", disk->whole);
    }
}
