/* Keeps the distribution's NFS server from starting on a machine that has
 * serve-nfs=.  Conflicts= would not do: an upgrade of the package restarts
 * nfs-server, and would thereby stop our server.
 */
#include "serve/serve.h"

#include <stdio.h>
#include <sys/stat.h>

int
serve_generate (const char *configuration, const char *output)
{
  static const char *const units[] = {SERVE_STOCK_UNITS};
  char file[PATH_MAX], path[PATH_MAX];

  if (!serve_find_nfs (configuration, NULL, file))
    return TL_DONE;
  for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
    snprintf (path, sizeof path, "%s/%s.d", output, units[i]);
    mkdir (path, 0755);
    snprintf (path, sizeof path, "%s/%s.d/" SERVE_STOCK_DROP_IN, output,
              units[i]);
    if (!serve_write (path,
                      "# This file has serve-nfs=, so twinlog-nfs@.service "
                      "runs the NFS server.\n"
                      "[Unit]\n"
                      "Documentation=man:twinlog-nfs(7)\n"
                      "ConditionPathExists=!%s\n",
                      file))
      return serve_complain (TL_FAILED, "cannot write %s: %m", path);
  }
  return TL_DONE;
}
