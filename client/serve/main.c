/* The `twinlog-serve` command, which is also the generator for systemd. */
#include "serve/serve.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define GENERATOR "twinlog-generator"

static const char usage[] =
    "usage: twinlog-serve COMMAND FILE\n"
    "\n"
    "Runs the services that FILE configures with serve-address= and "
    "serve-nfs=.\n"
    "The units of twinlog-serving@VOLUME.target call this; see "
    "twinlog-nfs(7).\n"
    "\n"
    "  check          print why the services could not start on this machine\n"
    "  start-address  add the floating address, and announce it\n"
    "  stop-address   remove it\n"
    "  prepare-nfs    stop the distribution's NFS server\n"
    "  start-nfs      start the NFS server, with its state on the pool\n"
    "  stop-nfs       stop it, once its daemons have exited\n";

static int
written (void)
{
  return fflush (stdout) == 0
             ? TL_DONE
             : serve_complain (TL_FAILED, "cannot write the output: %m");
}

static void
print_problem (void *opaque, const char *line)
{
  puts (line);
}

static int
check (const char *file)
{
  unsigned problems = serve_check (file, print_problem, NULL);
  int status = written ();

  return problems ? TL_FAILED : status;
}

/* A node that another unit runs may have no such file, and so no services. */
static int
start (int (*service) (const struct serve_config *), const char *file)
{
  struct serve_config config;
  char why[SERVE_WHY];
  int fd = tl_file_open (file, O_PATH, TL_FILE_COMMANDS, why);

  if (fd == -1)
    return serve_complain (errno == ENOENT ? TL_DONE : TL_FAILED, "%s: %s",
                           file, why);
  close (fd);
  if (!serve_configure (&config, file, why))
    return serve_complain (TL_FAILED, "%s", why);
  return service (&config);
}

/* A stop needs only the name of the file. */
static int
stop (int (*service) (const struct serve_config *), const char *file)
{
  struct serve_config config;
  char why[SERVE_WHY];

  serve_configure (&config, file, why);
  return service (&config);
}

int
main (int argc, char **argv)
{
  const char *command = argc == 3 ? argv[1] : "";

  if (argc > 1 && strcmp (basename (argv[0]), GENERATOR) == 0)
    return serve_generate ("/etc/twinlog", argv[1]);
  if (argc == 2 && strcmp (argv[1], "--help") == 0) {
    fputs (usage, stdout);
    return written ();
  }
  if (strcmp (command, "check") == 0)
    return check (argv[2]);
  if (strcmp (command, "start-address") == 0)
    return start (serve_address_start, argv[2]);
  if (strcmp (command, "stop-address") == 0)
    return stop (serve_address_stop, argv[2]);
  if (strcmp (command, "prepare-nfs") == 0)
    return start (serve_nfs_prepare, argv[2]);
  if (strcmp (command, "start-nfs") == 0)
    return start (serve_nfs_start, argv[2]);
  if (strcmp (command, "stop-nfs") == 0)
    return stop (serve_nfs_stop, argv[2]);
  return serve_complain (TL_USAGE, "expected a command and its FILE; see "
                                   "twinlog-serve --help");
}
