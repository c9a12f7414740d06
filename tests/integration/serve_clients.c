/* twinlog-serve-clients FILE: what twinlog-serve start-nfs does for the clients
 * and their records, without the daemons and the kernel's server.  The file
 * system of serve-nfs= passes for ZFS.
 */
#include "serve/serve.h"

#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

int
fstatfs (int fd, struct statfs *system)
{
  *system = (struct statfs){.f_type = 0x2fc12fc1};
  return 0;
}

int
main (int argc, char **argv)
{
  struct serve_config config;
  char why[SERVE_WHY] = "usage: twinlog-serve-clients FILE";
  int directory;

  if (argc != 2 || !serve_configure (&config, argv[1], why))
    return serve_complain (TL_USAGE, "%s", why);
  mkdir (SERVE_NFS_RUN, 0755);
  if (serve_state_prepare (&config, &directory) != TL_DONE)
    return TL_FAILED;
  if (!serve_state_mount (&config))
    return serve_complain (TL_FAILED, "cannot mount: %m");
  if (fork () == 0)
    serve_clients (&config.address, directory);
  return TL_DONE;
}
