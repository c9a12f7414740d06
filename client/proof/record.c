/* Rules P6 and P7 of twinlog-takeover(7): an empty file for each disk that has
 * failed to fence this machine, and one while the peer may register.
 */
#include "proof/proof.h"
#include "takeover/inspect.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#define ADMITTED "/var/lib/twinlog/%s.admitted"

static const char *
path_of (const struct machine *m, uint64_t guid)
{
  return host_path ("/var/lib/twinlog/%s.unfenced.%" PRIu64, m->options.volume,
                    guid);
}

static bool
flush_and_close (int fd)
{
  bool done = fd != -1 && fsync (fd) == 0;

  if (fd != -1)
    close (fd);
  return done;
}

static bool
create (const char *path)
{
  char why[TL_WHY];

  return (access (path, F_OK) == 0 ||
          flush_and_close (tl_file_open (path, O_WRONLY | O_CREAT | O_EXCL,
                                         TL_FILE_OWN, why))) &&
         flush_and_close (tl_file_directory (path, why));
}

bool
proof_admit (struct machine *m)
{
  m->facts.admitted = create (host_path (ADMITTED, m->options.volume));
  return m->facts.admitted;
}

void
proof_look_at_admission (struct machine *m, bool ends)
{
  const char *path = host_path (ADMITTED, m->options.volume);
  bool stored = access (path, F_OK) == 0;

  m->facts.admitted = stored && tl_proof_stays_admitted (&m->facts);
  if (stored && ends && !m->facts.admitted)
    tl_file_remove (path, 0);
}

bool
proof_record (const struct machine *m, uint64_t guid, enum tl_fact fences)
{
  const char *path = path_of (m, guid);
  bool done = true;

  if (fences == TL_YES)
    done = tl_file_remove (path, 0) == 0 || errno == ENOENT;
  else if (fences == TL_NO)
    done = create (path);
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
