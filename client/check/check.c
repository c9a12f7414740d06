/* `twinlog check`. */
#include "arguments.h"
#include "names.h"
#include "machine/inspect/acks.h"
#include "arbiter/check.h"
#include "check/fence.h"
#include "check/log.h"
#include "check/takeover.h"
#include "commands.h"
#include "query/control.h"
#include "query/facts.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "query/pacemaker.h"
#include "status/saturated.h"
#include "query/volume.h"
#include "serve/serve.h"

#include "lib/exit.h"
#include "config/addresses.h"
#include "resources/check.h"
#include "resources/paths.h"
#include "resources/size.h"
#include "lib/fields.h"
#include "config/parameters.h"
#include "state/state.h"

#include <errno.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
is_file (const char *path, struct stat *file)
{
  return stat (path, file) == 0 && !S_ISDIR (file->st_mode);
}

/* The file that WORD means: that of the volume WORD, or WORD itself.  If both
 * exist it is WORD.
 */
static const char *
file_of (const char *word)
{
  const char *file = volume_file (NULL, word);
  struct stat here, usual;
  bool is_here = is_file (word, &here);

  if (!tl_name_valid (word))
    return word;
  if (stat (file, &usual) == -1)
    return is_here || (errno == ENOENT && strchr (word, '.')) ? word : file;
  if (!is_here)
    return file;
  if (here.st_dev != usual.st_dev || here.st_ino != usual.st_ino)
    command_complain (TL_DONE, "checking ./%s; for the volume, name %s", word,
                      file);
  return word;
}

/* Take the words as nbdkit does: KEY=VALUE, or the file alone. */
static int
read_words (struct tl_parameters *parameters, const struct arguments *arguments,
            char *error, size_t error_size)
{
  const struct tl_node_config *config = &parameters->config;
  const char *volume = NULL;

  for (unsigned i = 0; i < arguments->n_words; i++) {
    const char *word = arguments->words[i], *value = file_of (word);
    size_t length = strcspn (word, "=/");
    char key[64] = "config", file[PATH_MAX];

    if (value != word) {
      volume = word;
      snprintf (file, sizeof file, "%s", value); /* see host_path */
      value = file;
    }
    if (word[length] == '=') {
      snprintf (key, sizeof key, "%.*s", (int)length, word);
      value = word + length + 1;
    }
    if (tl_parameters_set (parameters, key, value, error, error_size) == -1)
      return -1;
  }
  if (tl_parameters_check (parameters, error, error_size) == -1)
    return -1;
  if (volume && strcmp (config->volume, volume) != 0)
    return command_explain (
        -1, error, error_size,
        "%s is for the volume %s, not for %s; correct name=", config->file,
        config->volume, volume);
  return 0;
}

struct report {
  bool json;
  json_t *problems; /* for JSON */
  json_t *warnings;
  int status;
};

static void
add_problem (void *opaque, const char *what)
{
  struct report *report = opaque;
  char clean[1024];

  report->status = TL_FAILED;
  if (report->json)
    json_array_append_new (report->problems, tl_json_string (what));
  else
    command_complain (TL_FAILED, "%s",
                      control_clean (what, clean, sizeof clean));
}

/* Does the state file show that the volume exists? */
static bool
was_created (const struct tl_node_config *config)
{
  struct tl_record record;
  char error[1024];

  return tl_state_load (config->state, &record, error, sizeof error) == 0 &&
         record.view.number != 0;
}

/* Does the node run already?  One that does not answer in time does.  SPOOL
 * is the path that it has open as its spool, or empty.
 */
static bool
runs (const struct tl_parameters *parameters, char spool[PATH_MAX],
      struct report *report)
{
  char error[1024];
  json_t *node;
  int status =
      status_ask (parameters->config.control, parameters->config.volume, NULL,
                  CONTROL_ASK_TIMEOUT, &node, error, sizeof error);
  struct volume_status is = volume_status_of (node);
  const char *path =
      status == TL_TIMED_OUT ? parameters->config.spool : is.spool_path;
  const char *no_rdma = is.rdma_failure;

  snprintf (spool, PATH_MAX, "%s", path ? path : "");
  report->warnings = check_log (&parameters->config);
  saturated_warn (node, report->warnings);
  if (no_rdma[0])
    json_array_append_new (
        report->warnings,
        json_sprintf ("the replication link uses TCP, not RDMA: %s", no_rdma));
  json_decref (node);
  if (status == TL_TIMED_OUT ? was_created (&parameters->config)
                             : status != TL_DONE && status != TL_UNREACHABLE)
    add_problem (report, error);
  return status == TL_DONE || status == TL_TIMED_OUT;
}

static void
warn_of_resize (const struct tl_node_config *config, struct report *report)
{
  unsigned long long present = tl_resize_present (config);

  if (present != config->size)
    json_array_append_new (
        report->warnings,
        json_sprintf ("the volume keeps its %llu bytes until this node starts "
                      "in write-through; " TL_SEE_RESIZING,
                      present));
}

/* Show them, unless QUIET. */
static json_t *
take (const struct tl_parameters *parameters, bool quiet)
{
  json_t *all = json_object ();
  char text[TL_TAKEN_TEXT];
  const char *name, *value;
  bool standard;

  for (unsigned key = 0; key < TL_KEYS; key++) {
    value = tl_parameters_taken (parameters, key, &name, &standard, text);
    json_object_set_new (all, name, value ? json_string (value) : json_null ());
    if (value && !quiet)
      printf ("%-15s = %s%s\n", name, value, standard ? "  # default" : "");
  }
  fflush (stdout); /* the arbiter may take its time */
  return all;
}

/* Does Pacemaker manage the volume?  Then nothing else may. */
static bool
check_pacemaker (const struct tl_node_config *config, struct report *report)
{
  struct pacemaker_rivals rivals = {.volume = config->volume,
                                    .policy = tl_policy_name (config->policy),
                                    .takeover = config->fence != TL_FENCE_OFF,
                                    .auto_promote = config->auto_promote};

  if (!pacemaker_manages (config->volume))
    return false;
#ifdef WITHOUT_PACEMAKER
  add_problem (report, "Pacemaker manages this volume, but twinlog was built "
                       "without its agents; build with -Dpacemaker=enabled");
#endif
  pacemaker_conflicts (&rivals, add_problem, report);
  return true;
}

/* Do the nodes use one arbiter?  With takeover=, its verdict says so. */
static json_t *
check_sharing (const struct tl_node_config *config, struct report *report)
{
  json_auto_t *node = check_arbiter (config);
  json_t *shared = json_incref (json_object_get (node, "arbiter-shared"));
  char line[1024];

  if (config->fence == TL_FENCE_OFF &&
      check_arbiter_doubt (node, line, sizeof line)) {
    if (volume_status_of (node).arbiter.shared == TL_NO)
      add_problem (report, line);
    else
      json_array_append_new (report->warnings, tl_json_string (line));
  }
  return shared;
}

static void
add_service_problem (void *report, const char *line, bool partial)
{
  add_problem (report, line);
}

static int
check_services (const struct arguments *arguments)
{
  struct report report = {0};
  char file[PATH_MAX];

  if (arguments->n_words != 1 || arguments->given[OPTION_JSON] ||
      arguments->given[OPTION_PARAMETERS] || arguments->given[OPTION_QUIET] ||
      arguments->given[OPTION_PROVE_FENCE])
    return command_complain (
        TL_USAGE, "--services takes one volume or file, and no other option");
  snprintf (file, sizeof file, "%s", file_of (arguments->words[0]));
  if (serve_check (file, add_service_problem, &report) == 0)
    puts ("# No problem was found with serve-address= or serve-nfs=.");
  return command_written () == TL_DONE ? report.status : TL_FAILED;
}

static bool
is_enabled (const char *volume)
{
  AUTO (globfree) glob_t found = {0};

  return glob (host_path ("/etc/systemd/system/*/twinlog@%s.service", volume),
               0, NULL, &found) == 0;
}

/* Is the only word a running volume that has no file, and needs none? */
static bool
runs_without_file (const struct arguments *arguments, struct report *report)
{
  const char *volume = arguments->words[0];
  json_t *node;
  bool plain;

  if (arguments->n_words != 1 || arguments->given[OPTION_PROVE_FENCE] ||
      !tl_name_valid (volume) || access (volume, F_OK) == 0 ||
      access (volume_file (NULL, volume), F_OK) == 0 || errno != ENOENT ||
      is_enabled (volume) || pacemaker_manages (volume))
    return false;
  node = status_of (NULL, volume, NULL);
  plain = node && fence_of_status (node) == TL_FENCE_OFF &&
          !volume_status_of (node).facts.arbiter;
  if (plain) {
    report->warnings = json_array ();
    saturated_warn (node, report->warnings);
    json_array_append_new (
        report->warnings,
        json_sprintf ("there is no %s, so no parameter was checked; to check "
                      "them, give twinlog check the node's file or parameters",
                      volume_file (NULL, volume)));
  }
  json_decref (node);
  return plain;
}

static int
check_node (const struct arguments *arguments)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute,
                                      .check_address = tl_address_check,
                                      .check_link = tl_link_check};
  struct report report = {.json = arguments->given[OPTION_JSON],
                          .problems = json_array ()};
  struct tl_parameters parameters;
  json_t *values = NULL, *takeover = NULL, *shared = NULL, *proof = NULL;
  bool proves = arguments->given[OPTION_PROVE_FENCE];
  bool lists =
      arguments->given[OPTION_PARAMETERS] ||
      !(proves || arguments->given[OPTION_QUIET] || isatty (STDOUT_FILENO));
  bool running = false, managed = false, starts = false;
  char error[1024], spool[PATH_MAX], control[PATH_MAX];

  signal (SIGCHLD, SIG_DFL); /* else the arbiter's exit status may be lost */
  tl_parameters_init (&parameters, &host);
  if (runs_without_file (arguments, &report))
    running = true;
  else if (read_words (&parameters, arguments, error, sizeof error) == -1)
    add_problem (&report, error);
  else {
    const struct tl_node_config written = parameters.config;
    enum tl_fact record = TL_NO;

    values = take (&parameters, report.json || !lists);
    for (unsigned which = 0; which < TL_MISTAKES; which++)
      if (tl_parameters_mistake (&parameters, which, error, sizeof error))
        add_problem (&report, error);
    volume_socket_of (&written, control);
    parameters.config.control = control;
    running = runs (&parameters, spool, &report);
    tl_node_check (&written, running, spool[0] ? spool : NULL, add_problem,
                   &report);
    warn_of_resize (&written, &report);
    if (running && written.fence == TL_FENCE_OFF)
      acks_warn (&parameters.config, report.warnings);
    if (written.arbiter)
      record = check_arbiter_record (&parameters.config, error);
    if (record == TL_UNKNOWN)
      add_problem (&report, error);
    managed = check_pacemaker (&parameters.config, &report);
    if (running && parameters.config.arbiter)
      shared = check_sharing (&parameters.config, &report);
    if (proves)
      proof = check_fence (&parameters.config, !report.json);
    if (!proof || check_fence_ran (proof))
      takeover = check_takeover (&parameters.config, running);
    starts = report.status == TL_DONE;
    if (json_is_false (json_object_get (proof, "proven")) ||
        check_loses_writes (takeover, NULL))
      report.status = TL_FAILED;
    /* Before the first start, only the file and this machine are in question.
     */
    if (json_is_false (json_object_get (takeover, "ready")) &&
        (running || record == TL_YES || was_created (&written)))
      report.status = TL_FAILED;
  }
  if (report.json) {
    json_auto_t *answer = json_pack (
        "{s:o?, s:b, s:O, s:O*, s:o*, s:O*}", "parameters", values, "running",
        running, "problems", report.problems, "takeover", takeover, "pacemaker",
        managed ? json_true () : NULL, "arbiter-shared", shared);

    if (json_array_size (report.warnings))
      json_object_set (answer, "warnings", report.warnings);
    if (proof)
      json_object_set (answer, "fence-proof", proof);
    json_dumpf (answer, stdout, JSON_INDENT (2));
    putchar ('\n');
  } else if (proof) {
    json_decref (values);
    check_takeover_show (takeover);
    check_fence_show (proof);
  } else if (arguments->given[OPTION_QUIET]) {
    json_decref (values);
    check_log_show (report.warnings, "");
    check_takeover_findings (takeover, true);
  } else {
    json_decref (values);
    check_log_show (report.warnings, "# ");
    if (managed)
      puts ("# Pacemaker manages this volume.");
    if (running)
      puts ("# The node runs: its addresses and memory were not checked.");
    else if (starts)
      puts ("# The node would start.");
    check_takeover_show (takeover);
  }
  json_decref (takeover);
  json_decref (proof);
  json_decref (shared);
  json_decref (report.problems);
  json_decref (report.warnings);
  tl_parameters_clear (&parameters);
  return command_written () == TL_DONE ? report.status : TL_FAILED;
}

int
command_check (const struct arguments *arguments)
{
  const bool *given = arguments->given;
  struct arguments named = *arguments;
  const char *volume = named.words[0];
  char error[NAMES_ERROR], file[PATH_MAX];

  if (given[OPTION_QUIET] && (given[OPTION_JSON] || given[OPTION_PARAMETERS] ||
                              given[OPTION_PROVE_FENCE]))
    return command_complain (TL_USAGE, "--quiet goes with no other option");
  if (named.n_words == 0) {
    volume = names_only_volume (error);
    if (!volume || given[OPTION_PROVE_FENCE])
      return command_complain (TL_USAGE, "%s", error);
    named.n_words = 1;
  } else if (!is_file (volume, &(struct stat){0}) &&
             !(volume = names_resolve (volume, error, sizeof error)))
    return command_complain (TL_USAGE, "%s", error);
  if (volume != arguments->words[0]) {
    /* A file of that name in this directory is not meant. */
    snprintf (file, sizeof file, "%s", volume_file (NULL, volume));
    named.words[0] = access (volume, F_OK) == 0 ? file : volume;
  }
  return given[OPTION_SERVICES] ? check_services (&named) : check_node (&named);
}
