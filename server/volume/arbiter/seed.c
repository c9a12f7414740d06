/* twinlog-arbiter-seed: give an arbiter of any kind the view of this node.
 * arbiter/rules/seed.c decides whether that is safe.
 */
#include "arbiter.h"
#include "arbiter/check.h"
#include "query/control.h"
#include "query/facts.h"
#include "query/in_force.h"
#include "lib/host.h"
#include "lib/options.h"
#include "settings.h"

#include "lib/exit.h"
#include "lib/line.h"
#include "lib/printable.h"
#include "arbiter/rules/seed.h"
#include "resources/size.h"
#include "resources/arbiter_call.h"
#include "state/state.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LIMIT 40000000 /* microseconds for the arbiter */
#define HELP "; see twinlog-arbiter-seed --help"
#define FORCE "if the peer has no newer view and no other arbiter, use --force"

static const char usage[] =
    "usage: twinlog-arbiter-seed [--config FILE] [--force] VOLUME\n"
    "\n"
    "Make the view of this node the record of a new or damaged arbiter.\n"
    "\n"
    "  --config FILE  instead of /etc/twinlog/VOLUME.conf\n"
    "  --force        even if the nodes are not connected\n"
    "  --help, --version\n"
    "\n"
    "See twinlog-arbiter(7).\n";

static const char *const refusals[] = {
    [TL_SEED_NO_VIEW] = "this node has no view; run this on the peer, or run "
                        "twinlog create for a new volume",
    [TL_SEED_SUPERSEDED] = "the arbiter has a view that this node lacks; "
                           "connect the nodes, or run this on the peer",
    [TL_SEED_SECONDARY] = "the peer is primary; run this on the peer",
    [TL_SEED_HELD] = "the peer uses another arbiter, which has this view; see "
                     "\"Two arbiters\" in twinlog-arbiter(7)",
    [TL_SEED_PEER] = "the peer was the last primary; run this on the peer",
    [TL_SEED_UNPROVEN] =
        "the peer cannot confirm this view: its arbiter fails, or it has no "
        "state file; " FORCE,
    [TL_SEED_OTHER_VOLUME] =
        "the arbiter's record is of another volume with this name; if no "
        "other pair uses it, use --force",
    [TL_SEED_STOPPED] = "the node does not answer, or is changing its view; "
                        "start it and try again; " FORCE,
    [TL_SEED_RECONFIGURED] =
        "the configuration has changed since the node read it, so it may use "
        "another arbiter; see \"Changing the arbiter\" in twinlog-arbiter(7)",
    [TL_SEED_ALONE] = "the nodes are not connected; connect them; " FORCE,
};

static int
complain (int status, const char *volume, const char *text)
{
  char line[ARBITER_LINE];

  snprintf (line, sizeof line, "%s: %s", volume, text);
  tl_one_line (line);
  fprintf (stderr, "twinlog-arbiter-seed: %s\n", line);
  return status;
}

static struct in_force in_force;

/* May the node use another arbiter than CONFIG names? */
static bool
is_reconfigured (const struct tl_node_config *config,
                 const struct volume_status *node)
{
  int64_t read_at = node->arbiter.reloaded;
  struct stat file;

  if (!config->file) /* CONFIG is from root's record */
    return !in_force.exact;
  if (config->arbiter_disks)
    return tl_text_differs (node->parameters.arbiter_disks,
                            config->arbiter_disks);
  return stat (config->file, &file) == -1 ||
         file.st_mtim.tv_sec * INT64_C (1000000000) + file.st_mtim.tv_nsec >
             (read_at ? read_at : control_process (config->control));
}

static void
ask_node (const struct tl_node_config *config, struct tl_seed_facts *facts)
{
  json_auto_t *node = check_arbiter (config);
  struct volume_status is = volume_status_of (node);
  char id[17];

  snprintf (id, sizeof id, "%016llx",
            (unsigned long long)facts->state->view.id);
  facts->running = strcmp (is.view_id, id) == 0;
  facts->connected =
      is.link == TL_LINK_CONNECTED || is.link == TL_LINK_SYNCSOURCE;
  facts->peer_primary = is.facts.peer_role == TL_PRIMARY;
  facts->reconfigured = is_reconfigured (config, &is);
  facts->seeding = is.arbiter.seeding;
}

/* Replace the record that ARBITER has read, which may have another UUID. */
static int
write_view (const struct tl_node_config *config, struct tl_arbiter *arbiter,
            const struct tl_uuid *uuid, const struct tl_view *view)
{
  char verb[] = "cas", name[TL_NAME_SIZE], old[TL_VIEW_TEXT] = "none";
  char wanted[TL_VIEW_TEXT];
  char *words[4] = {verb, name, old, wanted};
  struct tl_said said = {0};

  snprintf (name, sizeof name, "%s", config->volume);
  if (arbiter->known)
    tl_view_format (&arbiter->uuid, &arbiter->view, old);
  tl_view_format (uuid, view, wanted);
  if (tl_arbiter_command (arbiter, config->arbiter, words, LIMIT, &said))
    return complain (TL_FAILED, name, arbiter->reason);
  said.err.text[strcspn (said.err.text, "\n")] = '\0';
  if (said.status != 0)
    return complain (TL_FAILED, name,
                     said.err.text[0]
                         ? said.err.text
                         : "the arbiter did not take the view; try again");
  return TL_DONE;
}

/* Have the node write a new view, which is then the view of STATE. */
static int
renew (const struct tl_node_config *config, struct tl_arbiter *arbiter,
       struct tl_record *state)
{
  json_auto_t *request = json_pack ("{s:s}", "command", "seed");
  json_auto_t *answer = NULL;
  struct tl_view unused;
  char error[1024];
  int status;

  /* A node replaces no record of another volume (C4), but any older view. */
  tl_view_next (&unused, &(struct tl_view){0}, arbiter_random (), config->node,
                NULL);
  if (arbiter->known && !tl_uuid_equal (&arbiter->uuid, &state->uuid) &&
      write_view (config, arbiter, &state->uuid, &unused) != TL_DONE)
    return TL_FAILED;
  status = control_ask (config->control, request, LIMIT / 1000, &answer, error,
                        sizeof error);
  if (status == TL_DONE) {
    status = (int)number_in (answer, "status");
    snprintf (error, sizeof error, "%s", command_word (answer, "text"));
  }
  if (status != TL_DONE)
    return complain (TL_FAILED, config->volume, error);
  tl_arbiter_run (arbiter, config->arbiter, config->volume, LIMIT);
  if (arbiter->result == TL_ANSWER_UNKNOWN)
    return complain (TL_FAILED, config->volume, arbiter->reason);
  if (!arbiter->known || arbiter->view.number <= state->view.number)
    return complain (TL_REFUSED, config->volume,
                     refusals[TL_SEED_RECONFIGURED]);
  state->view = arbiter->view;
  return TL_DONE;
}

static void
report (const struct tl_node_config *config, bool written, uint64_t view)
{
  json_auto_t *node = check_arbiter (config);
  char line[1024];

  printf ("The arbiter of %s %s view %llu.\n", config->volume,
          written ? "now has" : "already has", (unsigned long long)view);
  if (check_arbiter_doubt (node, line, sizeof line))
    printf ("But %s.\n", line);
}

static int
seed (const struct tl_node_config *config, bool forced)
{
  static struct tl_record state;
  struct tl_arbiter arbiter = {.reading = true,
                               .node = config->node,
                               .child_lock = PTHREAD_MUTEX_INITIALIZER};
  struct tl_seed_facts facts = {
      .state = &state, .uuid = &arbiter.uuid, .forced = forced};
  const char *volume = config->volume;
  char error[1024];
  int loaded, status = TL_DONE;
  enum tl_seed verdict;

  /* The record first: the swap then fails if a view is agreed meanwhile. */
  tl_arbiter_run (&arbiter, config->arbiter, volume, LIMIT);
  if (arbiter.result == TL_ANSWER_UNKNOWN)
    return complain (TL_FAILED, volume, arbiter.reason);
  facts.view = arbiter.known ? &arbiter.view : NULL;
  loaded = tl_state_load (config->state, &state, error, sizeof error);
  if (loaded == -1 ||
      (loaded == 0 &&
       !tl_record_check (&state, volume, config->node,
                         tl_resize_present (config), error, sizeof error)))
    return complain (TL_FAILED, volume, error);
  ask_node (config, &facts);
  verdict = tl_seed_decide (&facts);
  if (verdict == TL_SEED_WRITE)
    status = write_view (config, &arbiter, &state.uuid, &state.view);
  else if (verdict == TL_SEED_RENEW)
    status = renew (config, &arbiter, &state);
  else if (verdict != TL_SEED_PRESENT)
    status = complain (TL_REFUSED, volume, refusals[verdict]);
  if (status == TL_DONE)
    report (config, verdict != TL_SEED_PRESENT, state.view.number);
  return status;
}

/* The arbiter is that of the file, which may be new; the rest is the node's. */
static const struct tl_node_config *
configure (const char *file, const char *volume)
{
  static struct tl_parameters parameters;
  struct tl_node_config *config = &parameters.config;
  char error[1024], control[PATH_MAX];
  bool usable = volume_read (&parameters, volume_file (file, volume), volume,
                             false, error, sizeof error);

  if (usable)
    volume_socket_of (config, control);
  else if (!file)
    volume_socket (NULL, volume, control, NULL, 0);
  if (usable || !file)
    in_force_read (&in_force, volume, control, usable ? config : NULL);
  if (!usable) {
    if (!in_force.answers || !in_force.config.arbiter || !in_force.config.state)
      arbiter_fail ("%s; give --config FILE", error);
    return &in_force.config;
  }
  config->control = in_force.config.control;
  config->node = in_force.config.node ?: config->node;
  config->state = in_force.config.state ?: config->state;
  config->size = in_force.config.size;
  return config;
}

static void
become_node_user (const struct tl_node_config *config)
{
  struct ucred who;
  char error[1024];

  if (!in_force_user (config, &who, error))
    exit (complain (TL_FAILED, config->volume, error));
  if (!host_become (who.uid, who.gid))
    arbiter_fail ("cannot run as the node's user %u: %m", who.uid);
}

int
main (int argc, char **argv)
{
  const struct tl_node_config *config;
  const char *file = NULL, *volume;
  bool forced = false;
  const struct option_spec options[] = {
      {"config", "FILE", .value = &file}, {"force", .given = &forced}, {0}};
  struct option_reader reader = {.program = "twinlog-arbiter-seed",
                                 .usage = usage,
                                 .options = options,
                                 .rest = argv + 1};

  printable_begin ();
  if (option_read_all (&reader, &volume, 1) != 1)
    arbiter_fail ("name one volume" HELP);
  settings_check_name (volume, "volume");
  config = configure (file, volume);
  if (!config->arbiter)
    arbiter_fail ("%s has no arbiter; add arbiter-disks= or arbiter=",
                  config->file);
  if (!forced && in_force.exact &&
      tl_text_differs (config->arbiter, in_force.config.arbiter))
    return complain (TL_REFUSED, volume, refusals[TL_SEED_RECONFIGURED]);
  become_node_user (config);
  signal (SIGCHLD, SIG_DFL); /* else the arbiter's exit status is lost */
  return seed (config, forced);
}
