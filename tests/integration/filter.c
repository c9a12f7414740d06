/* twinlog-filter FILE PROGRAM...: run a program that may make only the system
 * calls which FILE names.  Others fail with EPERM, as in the unit of a node.
 */
#include <err.h>
#include <errno.h>
#include <seccomp.h>
#include <stdio.h>
#include <unistd.h>

int
main (int argc, char **argv)
{
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ERRNO (EPERM));
  FILE *names = argc > 2 ? fopen (argv[1], "r") : NULL;
  char name[64];

  if (!filter || !names)
    errx (2, "usage: twinlog-filter FILE PROGRAM...");
  while (fscanf (names, "%63s", name) == 1) {
    int call = seccomp_syscall_resolve_name (name);

    /* Some are those of other architectures. */
    if (call >= 0 && seccomp_rule_add (filter, SCMP_ACT_ALLOW, call, 0) != 0)
      errx (1, "cannot allow %s", name);
  }
  fclose (names);
  if (seccomp_load (filter) != 0)
    errx (1, "the kernel takes no filter");
  execvp (argv[2], argv + 2);
  err (1, "%s", argv[2]);
}
