/* Keeps the distribution's NFS server from starting on a machine that has
 * serve-nfs=.  Conflicts= would not do: an upgrade of the package restarts
 * nfs-server, and would thereby stop our server.
 */
#include "serve/serve.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "query/volume.h"

#include "file/file.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

bool
serve_is_pending (const char *volume)
{
  return access (host_path (SERVE_PENDING, volume), F_OK) == 0;
}

bool
serve_end_pending (const char *volume)
{
  const char *path = host_path (SERVE_PENDING, volume);
  char why[TL_WHY];
  AUTO_CLOSE int directory = -1;

  if (!serve_is_pending (volume))
    return true;
  if (unlink (path) == -1)
    return errno == ENOENT;
  directory = tl_file_directory (path, why);
  return directory != -1 && fsync (directory) == 0;
}

#define EXPORTS_UNIT "twinlog-exports.service"

/* systemd starts what a unit requires even if the unit's own condition fails.
 */
static bool
write_exports_unit (const char *path, const char *file)
{
  return serve_write (
      path,
      "# A start or restart of nfs-server applies the exports.\n"
      "[Unit]\n"
      "Description=Exports of the NFS server of twinlog\n"
      "Documentation=man:twinlog-services(7)\n"
      "DefaultDependencies=no\n"
      "Before=nfs-server.service\n"
      "ConditionPathIsSymbolicLink=" SERVE_NFS_OWNER "\n"
      "StartLimitIntervalSec=0\n"
      "[Service]\n"
      "Type=oneshot\n"
      "ExecStart=twinlog-serve reload-nfs \"%s\"\n",
      file);
}

int
serve_generate (const char *configuration, const char *output)
{
  static const char *const units[] = {SERVE_STOCK_UNITS};
  char file[PATH_MAX], path[PATH_MAX], volume[NAME_MAX + 1];
  char pending[PATH_MAX] = "", server[1024];

  if (!serve_find_nfs (configuration, NULL, file))
    return TL_DONE;
  volume_of_file (file, volume);
  snprintf (path, sizeof path, "%s/" EXPORTS_UNIT, output);
  if (!write_exports_unit (path, file))
    return serve_complain (TL_FAILED, "cannot write %s: %m", path);
  /* Either condition suffices, so the handover needs no daemon-reload. */
  if (serve_is_pending (volume))
    snprintf (pending, sizeof pending,
              "ConditionPathExists=|" SERVE_PENDING "\n", volume);
  /* The stop of an inactive unit runs nothing, and RefuseManualStop= would fail
   * a restart and the package's scripts.  So only the status can tell.
   */
  snprintf (server, sizeof server,
            "Description=Replaced by twinlog-nfs@%s; to stop NFS, run "
            "systemctl stop twinlog-serving@%s.target\n"
            "Requires=" EXPORTS_UNIT "\n",
            volume, volume);
  for (size_t i = 0; i < countof (units); i++) {
    snprintf (path, sizeof path, "%s/%s.d", output, units[i]);
    mkdir (path, 0755);
    snprintf (path, sizeof path, "%s/%s.d/" SERVE_STOCK_DROP_IN, output,
              units[i]);
    if (!serve_write (path,
                      "# This file has serve-nfs=, so twinlog-nfs@.service "
                      "runs the NFS server.\n"
                      "[Unit]\n"
                      "Documentation=man:twinlog-services(7)\n"
                      "%s%sConditionPathExists=%s!%s\n",
                      i == 0 ? server : "", pending, pending[0] ? "|" : "",
                      file))
      return serve_complain (TL_FAILED, "cannot write %s: %m", path);
  }
  return TL_DONE;
}
