/* The `twinlog-unit` command. */
#include "unit/unit.h"
#include "lib/say.h"
#include "query/in_force.h"
#include "lib/host.h"
#include "lib/options.h"
#include "lib/record.h"
#include "lib/printable.h"
#include "serve/serve.h"

#include "resources/size.h"

#include <string.h>
#include <unistd.h>

static const char usage[] =
    "usage: twinlog-unit prepare FILE USER | reload FILE USER |\n"
    "                    record FILE | release FILE | failover FILE |\n"
    "                    tables VOLUME USER | import CACHEFILE\n\n"
    "The units run these steps as root for the node that FILE configures.\n\n"
    "  prepare   give USER the files and devices that the node has to open\n"
    "  reload    the same for a node that runs, and takes nothing back\n"
    "  record    remember the settings with which the node runs\n"
    "  release   take back the partitions of its spool and its arbiter\n"
    "  failover  run the command of notify=, if that runs twinlog failover\n"
    "  tables    check partition tables for the arbiter; prepare starts this\n"
    "  import    at boot, import the pools that twinlog-pools does not "
    "import\n";

static int
configure (struct tl_parameters *parameters, const char *file)
{
  char error[1024];

  if (!volume_read (parameters, file, NULL, true, error, sizeof error))
    return command_complain (TL_FAILED, "%s", error);
  return TL_DONE;
}

static int
prepare (struct tl_parameters *parameters, const char *file, const char *name,
         bool runs)
{
  int status = configure (parameters, file);
  const struct passwd *user;

  if (status == TL_DONE && runs)
    status = serve_can_reload (file);
  if (status != TL_DONE)
    return status;
  user = getpwnam (name[0] ? name : "root"); /* a unit without User= */
  if (!user)
    return command_complain (TL_FAILED,
                             "there is no user %s; run systemd-sysusers", name);
  parameters->config.size = tl_resize_present (&parameters->config);
  if (parameters->config.rdma)
    unit_allow_rdma ();
  return runs ? unit_reload (&parameters->config, user)
              : unit_prepare (&parameters->config, user);
}

static struct in_force settings;

/* An unusable FILE stands for the volume that it is named after. */
static int
find_settings (struct tl_parameters *parameters, const char *file)
{
  char error[1024], volume[NAME_MAX + 1];

  volume_of_file (file, volume);
  if (volume_read (parameters, file, NULL, true, error, sizeof error) &&
      access (host_path (RECORD_OF_SETTINGS, volume), F_OK) == -1)
    snprintf (volume, sizeof volume, "%s", parameters->config.volume);
  tl_parameters_clear (parameters);
  if (!in_force_find (&settings, volume, NULL, file, parameters, error) &&
      !settings.config.state)
    return command_complain (TL_FAILED, "%s", error);
  settings.config.file = file;
  return TL_DONE;
}

static int
record (struct tl_parameters *parameters, const char *file)
{
  int status = find_settings (parameters, file);

  if (status != TL_DONE)
    return status;
  if (!settings.answers)
    return command_complain (
        TL_FAILED, "%s: the node does not answer; start it first", file);
  if (!in_force_record (&settings))
    return command_complain (TL_FAILED,
                             "cannot record the settings in /run: %m");
  return TL_DONE;
}

/* Read first: what stayed in the FIFO would start this again. */
static int
failover (struct tl_parameters *parameters, const char *file)
{
  static char told[(1 << 16) + 1];
  int status;

  if (read (STDIN_FILENO, told, sizeof told - 1) == -1)
    told[0] = '\0';
  status = find_settings (parameters, file);
  if (status != TL_DONE)
    return status;
  /* Without a record of the node's command, only the file's is root's. */
  if (!settings.config.notify || !settings.config.node) {
    tl_parameters_clear (parameters);
    status = configure (parameters, file);
    return status == TL_DONE ? unit_failover (&parameters->config, told)
                             : status;
  }
  return unit_failover (&settings.config, told);
}

int
main (int argc, char **argv)
{
  struct option_reader reader = {
      .program = "twinlog-unit", .usage = usage, .rest = argv + 1};
  const char *words[3] = {"", "", ""};
  unsigned n = option_read_all (&reader, words, 3);
  const char *file = words[1], *command = file[0] ? words[0] : "";
  struct tl_parameters parameters = {0};
  int status;

  printable_begin ();
  if (n == 3 && strcmp (command, "prepare") == 0)
    status = prepare (&parameters, file, words[2], false);
  else if (n == 3 && strcmp (command, "reload") == 0)
    status = prepare (&parameters, file, words[2], true);
  else if (n == 2 && strcmp (command, "record") == 0)
    status = record (&parameters, file);
  else if (n == 3 && strcmp (command, "tables") == 0)
    status = unit_serve_tables (words[1], words[2]);
  else if (n == 2 && strcmp (command, "release") == 0)
    status = unit_release (file);
  else if (n == 2 && strcmp (command, "import") == 0)
    status = unit_import (strcmp (file, "none") == 0 ? NULL : file);
  else if (n == 2 && strcmp (command, "failover") == 0)
    status = failover (&parameters, file);
  else
    status = command_complain (TL_USAGE, "expected a command and its FILE; see "
                                         "twinlog-unit --help");
  tl_parameters_clear (&parameters);
  return status;
}
