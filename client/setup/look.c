/* The facts for setup/rules/setup.h, and the checks before the first change. */
#include "setup/setup.h"
#include "arbiter/check.h"
#include "query/facts.h"
#include "query/pacemaker.h"
#include "serve/serve.h"
#include "size/size.h"
#include "machine/inspect/inspect.h"

#include "resources/check.h"
#include "state/state.h"

/* ---- The arbiter ---- */

struct run
setup_ask_disks (struct setup_job *job, const char *verb, const char *option)
{
  const struct tl_node_config *config = &job->parameters.config;
  char node[128];
  struct run run = {.argv = WORDS ("twinlog-arbiter-disk", verb, job->volume,
                                   option, "--disks", config->arbiter_disks,
                                   "--timeout", "30"),
                    .env = node,
                    .limit = SETUP_LIMIT,
                    .stderr_apart = true};

  snprintf (node, sizeof node, "TWINLOG_NODE=%s", config->node);
  run_one (&run);
  run.argv = NULL;
  run.env = NULL;
  snprintf (job->arbiter_problem, SETUP_LINE, "%s",
            run.status == RUN_HUNG ? "no answer in time" : run.errors);
  *strchrnul (job->arbiter_problem, '\n') = '\0';
  return run;
}

/* The arbiter itself would accept this node in place of a missing second. */
static bool
has_stranger (struct setup_job *job, const json_t *owners)
{
  const struct tl_side *sides = job->parameters.sides;

  for (size_t i = 0; sides[0].node[0] && i < json_array_size (owners); i++) {
    const char *name = json_string_value (json_array_get (owners, i));

    if (name && strcmp (name, sides[0].node) != 0 &&
        strcmp (name, sides[1].node) != 0) {
      snprintf (job->arbiter_problem, SETUP_LINE,
                "its disks belong to the node %s; name other partitions", name);
      return true;
    }
  }
  return false;
}

static enum tl_setup_arbiter
look_at_disks (struct setup_job *job)
{
  AUTO (run_clear) struct run run = setup_ask_disks (job, "status", "--json");
  json_auto_t *status = json_loads (run.output, 0, NULL);
  json_t *disks = json_object_get (status, "disks"), *disk;
  size_t i, blank = 0;

  json_array_foreach (disks, i, disk)
    blank += status_says (disk, "state", "blank");
  if (blank > 0 && json_is_null (json_object_get (status, "record"))) {
    run_clear (&run);
    run = setup_ask_disks (job, "init", "--dry-run");
    return run.status == 0 ? TL_SETUP_ARBITER_BLANK : TL_SETUP_ARBITER_UNKNOWN;
  }
  if (!status || run.status != 0 ||
      has_stranger (job, json_object_get (status, "sides")))
    return TL_SETUP_ARBITER_UNKNOWN;
  return json_is_null (json_object_get (status, "record"))
             ? TL_SETUP_ARBITER_EMPTY
             : TL_SETUP_ARBITER_RECORD;
}

static enum tl_setup_arbiter
look_at_command (struct setup_job *job)
{
  enum tl_fact record =
      check_arbiter_record (&job->parameters.config, job->arbiter_problem);

  if (record == TL_UNKNOWN)
    return TL_SETUP_ARBITER_UNKNOWN;
  return record == TL_YES ? TL_SETUP_ARBITER_RECORD : TL_SETUP_ARBITER_EMPTY;
}

/* ---- The node ---- */

static bool
unit_is_up (const char *unit)
{
  return setup_unit_is ("is-enabled", unit) &&
         setup_unit_is ("is-active", unit);
}

static enum tl_fact
has_label (const char *volume)
{
  char device[PATH_MAX], why[DISK_WHY];
  AUTO (scan_clear) struct scan scan = {};

  snprintf (device, sizeof device, "%s", host_path (SETUP_DEVICE, volume));
  if (access (device, F_OK) == -1 ||
      !scan_log (device, SETUP_LIMIT, &scan, why))
    return TL_UNKNOWN;
  return scan.n ? TL_YES : TL_NO;
}

void
setup_look_at_node (struct setup_job *job)
{
  json_auto_t *status =
      status_of (job->parameters.config.control, job->volume, NULL);
  struct tl_setup_facts *f = &job->facts;
  struct tl_node_facts node = {0};

  if (status)
    facts_of_status (status, &node);
  f->connected = node.connected;
  f->primary = status && node.role == TL_PRIMARY;
  f->peer_primary = status && node.peer_role == TL_PRIMARY;
  f->two_copies = node.copies == 2;
  f->empty = node.connected && node.disk == TL_DISK_EMPTY &&
             node.peer_disk == TL_DISK_EMPTY && !node.reads_spool &&
             !node.peer_reads_spool;
  f->labelled =
      f->primary && f->logged == TL_NO ? has_label (job->volume) : TL_UNKNOWN;
}

void
setup_look_at_state (struct setup_job *job)
{
  struct tl_record record = {0};
  char error[SETUP_LINE];

  if (tl_state_load (job->parameters.config.state, &record, error,
                     sizeof error) == -1)
    job->facts.created = TL_UNKNOWN;
  else
    job->facts.created = record.view.number ? TL_YES : TL_NO;
  job->state = record;
  job->facts.pending = serve_is_pending (job->volume);
  job->facts.proposed = record.proposal.number != 0;
}

void
setup_look (struct setup_job *job)
{
  struct tl_setup_facts *f = &job->facts;

  setup_look_at_pool (job);
  /* A node stores its proposal before the arbiter has it, so this is first. */
  f->arbiter = job->parameters.config.arbiter_disks ? look_at_disks (job)
                                                    : look_at_command (job);
  setup_look_at_state (job);
  f->same_host_id = job->disks->label == TL_LABEL_ACTIVE &&
                    job->disks->hostid != 0 &&
                    job->disks->hostid == inspect_host_id ();
  f->units = !job->corrects && unit_is_up (job->node_unit) &&
             unit_is_up (job->pools_unit);
  setup_look_at_node (job);
}

/* ---- Before the first change ---- */

static void
complain (void *count, const char *line)
{
  command_complain (TL_FAILED, "%s", line);
  ++*(unsigned *)count;
}

static void
complain_of_service (void *count, const char *line, bool partial)
{
  complain (count, line);
}

static void
check_services (const struct setup_job *job, unsigned *problems)
{
  const struct tl_node_config *config = &job->parameters.config;
  struct serve_config services = {.file = job->file};
  char list[SERVE_LIST_SIZE];

  snprintf (services.volume, sizeof services.volume, "%s", job->volume);
  snprintf (services.nfs, sizeof services.nfs, "%s", config->serve_nfs ?: "");
  serve_list_parse (&services.addresses, config->serve_address);
  SERVE_FOR (one, &services.addresses)
    if (serve_link_flags (one) == -1) {
      struct serve_addresses advice = services.addresses;

      for (unsigned i = 0; i < advice.n; i++)
        if (serve_link_flags (&advice.at[i]) == -1)
          strcpy (advice.at[i].interface, "INTERFACE");
      GIVE_UP (TL_FAILED,
               "this machine has no interface %s; add serve-address@%s='%s' to "
               "the %s",
               one->interface, config->node, serve_list_text (&advice, list),
               job->facts.file ? "file" : "command");
    }
  if (config->watch_link && if_nametoindex (config->watch_link) == 0)
    GIVE_UP (TL_FAILED,
             "this machine has no interface %s; add watch-link@%s=INTERFACE to "
             "the %s",
             config->watch_link, config->node,
             job->facts.file ? "file" : "command");
  serve_check_config (&services, complain_of_service, problems);
}

void
setup_require_start (struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;
  unsigned problems = 0;

  if (pacemaker_manages (job->volume))
    GIVE_UP (TL_REFUSED, "Pacemaker manages %s; see twinlog-pacemaker(7)",
             job->volume);
  setup_require_addresses (job);
  if (job->facts.created == TL_YES || job->facts.units)
    return; /* the verdict at the end has the rest */
  if (size_room (config->size) == 0)
    GIVE_UP (TL_USAGE, "ZFS rejects a log smaller than 64 MiB; raise size=");
  setup_require_unused (config);
  if (config->fence == TL_FENCE_RESERVATION)
    setup_require_reservations (job);
  check_services (job, &problems);
  if (volume_listener (config->control, NULL) == LISTENER_NO)
    tl_node_check (config, false, NULL, complain, &problems);
  if (problems)
    exit (TL_FAILED);
  /* For the standby, the other host would be the machine that serves. */
  if (job->facts.imported == TL_YES)
    setup_require_unclaimed (config);
}
