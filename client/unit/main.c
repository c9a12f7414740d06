/* The `twinlog-unit` command. */
#include "unit/unit.h"
#include "commands.h"
#include "configuration.h"

#include <string.h>
#include <unistd.h>

static const char usage[] =
    "usage: twinlog-unit prepare FILE USER | reload FILE USER |\n"
    "                    release FILE | failover FILE\n"
    "\n"
    "What the units of systemd have root do for the node that FILE "
    "configures.\n"
    "\n"
    "  prepare   give USER the files and devices that the node has to open\n"
    "  reload    the same for a node that runs, and takes nothing back\n"
    "  release   take back the partitions of its spool and its arbiter\n"
    "  failover  run the command of notify=, if that runs twinlog-failover\n";

static int
configure (struct tl_parameters *parameters, const char *file)
{
  char error[1024];

  if (!configuration_read (parameters, file, error, sizeof error))
    return command_complain (TL_FAILED, "%s", error);
  return TL_DONE;
}

static int
prepare (struct tl_parameters *parameters, const char *file, const char *name,
         bool runs)
{
  int status = configure (parameters, file);
  const struct passwd *user;

  if (status != TL_DONE)
    return status;
  user = getpwnam (name[0] ? name : "root"); /* a unit without User= */
  if (!user)
    return command_complain (TL_FAILED,
                             "there is no user %s; run systemd-sysusers", name);
  return runs ? unit_reload (&parameters->config, user)
              : unit_prepare (&parameters->config, user);
}

/* Read first: what stayed in the FIFO would start this again. */
static int
failover (struct tl_parameters *parameters, const char *file)
{
  static char told[(1 << 16) + 1];
  int status;

  if (read (STDIN_FILENO, told, sizeof told - 1) == -1)
    told[0] = '\0';
  status = configure (parameters, file);
  return status == TL_DONE ? unit_failover (&parameters->config, told) : status;
}

int
main (int argc, char **argv)
{
  struct tl_parameters parameters;
  int status;

  tl_parameters_init (&parameters, &configuration_host);
  if (argc == 2 && strcmp (argv[1], "--help") == 0) {
    fputs (usage, stdout);
    status = command_written ();
  } else if (argc == 4 && strcmp (argv[1], "prepare") == 0)
    status = prepare (&parameters, argv[2], argv[3], false);
  else if (argc == 4 && strcmp (argv[1], "reload") == 0)
    status = prepare (&parameters, argv[2], argv[3], true);
  else if (argc == 3 && strcmp (argv[1], "release") == 0)
    status = unit_release (argv[2]);
  else if (argc == 3 && strcmp (argv[1], "failover") == 0)
    status = failover (&parameters, argv[2]);
  else
    status = command_complain (TL_USAGE, "expected a command and its FILE; see "
                                         "twinlog-unit --help");
  tl_parameters_clear (&parameters);
  return status;
}
