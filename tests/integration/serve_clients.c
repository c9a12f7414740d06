/* twinlog-serve-clients FILE: what twinlog-serve start-nfs does for the clients
 * and their records, without the daemons and the kernel's server.  With a
 * second argument it starts those too.  The file system of serve-nfs= passes
 * for ZFS.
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

  if (argc < 2 || !serve_configure (&config, argv[1], why))
    return serve_complain (TL_USAGE, "%s", why);
  if (argc > 2)
    return serve_nfs_start (&config);
  mkdir (SERVE_NFS_RUN, 0755);
  if (serve_state_prepare (&config) != TL_DONE)
    return TL_FAILED;
  if (fork () == 0)
    serve_clients (&config, true);
  return TL_DONE;
}
