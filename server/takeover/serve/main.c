/* The `twinlog-serve` command, which is also the generator for systemd. */
#include "serve/serve.h"
#include "lib/host.h"
#include "lib/options.h"
#include "lib/printable.h"
#include "query/volume.h"
#include "serve/nfs.h"
#include "serve/units.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GENERATOR "twinlog-generator"

static const char usage[] =
    "usage: twinlog-serve COMMAND FILE\n"
    "\n"
    "Runs the services that FILE configures with serve-address= and "
    "serve-nfs=.\n"
    "The units of twinlog-serving@VOLUME.target call this; see "
    "twinlog-services(7).\n"
    "\n"
    "  check           print why the services could not start on this machine\n"
    "  start-address   add the floating addresses, and announce them\n"
    "  reload-address  add and remove addresses, if this machine serves\n"
    "  stop-address    remove them\n"
    "  prepare-nfs     stop the distribution's NFS server\n"
    "  start-nfs       start the NFS server, with its state on the pool\n"
    "  reload-nfs      apply its exports\n"
    "  stop-nfs        stop it, once its daemons have exited\n"
    "  start-units     start the target's units; wait for NFS and the address\n"
    "  stop-added      stop the services that were added to the target\n"
    "  stop-units      stop all its units\n";

static int
written (void)
{
  return fflush (stdout) == 0
             ? TL_DONE
             : serve_complain (TL_FAILED, "cannot write the output: %m");
}

static void
print_problem (void *opaque, const char *line, bool partial)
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

/* An emptied file or a mistyped key would otherwise just start no service. */
static bool
recall_if_unusable (struct serve_config *config, const char *file)
{
  struct tl_parameters parameters;
  char why[SERVE_WHY];
  bool usable;

  if (!serve_recall (config, file))
    return false;
  usable = volume_read (&parameters, file, NULL, true, why, sizeof why);
  tl_parameters_clear (&parameters);
  if (!usable)
    serve_complain (TL_DONE, "%s; using the file as it was before", why);
  return !usable;
}

/* A node that another unit runs may have no such file, and so no services. */
static int
start (int (*service) (const struct serve_config *), const char *file)
{
  struct serve_config config;
  char why[SERVE_WHY];
  int fd;

  if (recall_if_unusable (&config, file))
    return service (&config);
  fd = tl_file_open (file, O_PATH, TL_FILE_COMMANDS, why);
  if (fd == -1)
    return serve_complain (errno == ENOENT ? TL_DONE : TL_FAILED, "%s: %s",
                           file, why);
  close (fd);
  if (!serve_configure (&config, file, why))
    return serve_complain (TL_FAILED, "%s", why);
  return service (&config);
}

/* A stop, or a reload of the exports, must work with any content of the file.
 */
static int
stop (int (*service) (const struct serve_config *), const char *file)
{
  struct serve_config config;
  char why[SERVE_WHY];

  serve_configure (&config, file, why);
  return service (&config);
}

static bool
stop_added (const char *volume)
{
  return units_stop_added (volume, UNIT_LIMIT) == TL_YES;
}

/* T2 of twinlog-agent(7): after a stop, an exported pool stays exported. */
#define STOPPED "/run/twinlog-%s.stopped"

static bool
start_units (const char *volume)
{
  unlink (host_path (STOPPED, volume));
  return units_start (volume);
}

static bool
stop_units (const char *volume)
{
  const char *path = host_path (STOPPED, volume);

  if (mknod (path, S_IFREG | 0600, 0) == -1 && errno != EEXIST)
    serve_complain (TL_DONE, "cannot create %s: %m", path);
  return units_stop (volume);
}

static int
for_units (bool (*function) (const char *volume), const char *file)
{
  char volume[NAME_MAX + 1];

  volume_of_file (file, volume);
  return function (volume) ? TL_DONE : TL_FAILED;
}

int
main (int argc, char **argv)
{
  struct option_reader reader = {
      .program = "twinlog-serve", .usage = usage, .rest = argv + 1};
  const char *words[2] = {"", ""};
  unsigned n = option_read_all (&reader, words, 2);
  const char *file = words[1], *command = n == 2 && file[0] ? words[0] : "";

  printable_begin ();
  tl_log_open (
      &(struct tl_log_setup){.stderr_name = "twinlog-serve", .retries = true});
  if (words[0][0] && strcmp (basename (argv[0]), GENERATOR) == 0)
    return serve_generate ("/etc/twinlog", words[0]);
  if (strcmp (command, "check") == 0)
    return check (file);
  if (strcmp (command, "start-address") == 0)
    return start (serve_address_start, file);
  if (strcmp (command, "reload-address") == 0)
    return serve_reload (file);
  if (strcmp (command, "stop-address") == 0)
    return stop (serve_address_stop, file);
  if (strcmp (command, "prepare-nfs") == 0)
    return start (serve_nfs_prepare, file);
  if (strcmp (command, "start-nfs") == 0)
    return start (serve_nfs_start, file);
  if (strcmp (command, "reload-nfs") == 0)
    return stop (nfs_exports_apply, file);
  if (strcmp (command, "stop-nfs") == 0)
    return stop (serve_nfs_stop, file);
  if (strcmp (command, "start-units") == 0)
    return for_units (start_units, file);
  if (strcmp (command, "stop-added") == 0)
    return for_units (stop_added, file);
  if (strcmp (command, "stop-units") == 0)
    return for_units (stop_units, file);
  return serve_complain (TL_USAGE, "expected a command and its FILE; see "
                                   "twinlog-serve --help");
}
