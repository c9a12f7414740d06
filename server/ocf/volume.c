/* The resource agent ocf:twinlog:twinlog.  ocf/rules.h decides
 * its steps.
 */
#include "ocf/resource.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "query/status.h"
#include "status/read.h"
#include "query/pacemaker.h"

#include "config/typed.h"
#include "rules/readiness.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SETTLE 3000 /* milliseconds after which a refusal is final */

static const char meta_data[] =
    "<?xml version='1.0'?>\n"
    "<resource-agent name='twinlog' version='" TWINLOG_VERSION "'>\n"
    "<version>1.1</version>\n"
    "<longdesc lang='en'>\n"
    "Manages the primary role of a twinlog volume, as a promotable clone. The\n"
    "node must have on-partner-loss=freeze, and the cluster must have power\n"
    "fencing. Stopping the resource leaves the node and its RAM alone. See\n"
    "twinlog-pacemaker(7).\n"
    "</longdesc>\n"
    "<shortdesc lang='en'>twinlog volume</shortdesc>\n"
    "<parameters>\n" RESOURCE_VOLUME_XML "<parameter name='host_map'>\n"
    "<longdesc lang='en'>\n"
    "Pacemaker's names for the two machines, if they differ from node=, as in\n"
    "alpha:nas1.example.com;beta:nas2.example.com.\n"
    "</longdesc>\n"
    "<shortdesc lang='en'>Names of the machines</shortdesc>\n"
    "<content type='string'/>\n"
    "</parameter>\n"
    "<parameter name='fence_delay'>\n"
    "<longdesc lang='en'>\n"
    "How many seconds a lost peer has to reconnect before the agent has it\n"
    "fenced. Writes wait meanwhile.\n"
    "</longdesc>\n"
    "<shortdesc lang='en'>Time for the peer to reconnect</shortdesc>\n"
    "<content type='string' default='5'/>\n"
    "</parameter>\n" RESOURCE_CONTROL_XML "</parameters>\n"
    "<actions>\n"
    "<action name='start' timeout='240s'/>\n"
    "<action name='stop' timeout='120s'/>\n"
    "<action name='promote' timeout='180s'/>\n"
    "<action name='demote' timeout='120s'/>\n"
    "<action name='monitor' role='Promoted' interval='2s' timeout='60s'/>\n"
    "<action name='monitor' role='Unpromoted' interval='3s' timeout='60s'/>\n"
    "<action name='notify' timeout='20s'/>\n"
    "<action name='validate-all' timeout='60s'/>\n"
    "<action name='meta-data' timeout='5s'/>\n"
    "</actions>\n"
    "</resource-agent>\n";

/* Every action sets the score again, so a lost update does not last.  No rule
 * relies on the score, and a failure to set it fails no action.
 */
static int
finish (struct resource *r, int status)
{
  int score = r->started ? tl_managed_score (&r->facts) : TL_SCORE_NONE;
  char change[32] = "--delete", said[OCF_LINE];

  if (score != TL_SCORE_NONE)
    snprintf (change, sizeof change, "--update=%d", score);
  if (!resource_save (r))
    status = ocf_exit (OCF_ERR_GENERIC, "%s", r->trouble);
  if (ocf_run ((const char *[]){"crm_attribute", "--promotion", change, NULL},
               ocf_time_to_finish (), said) != 0 &&
      r->started)
    tl_log (TL_WARNING, "cannot set the promotion score: %s", said);
  resource_close (r);
  return status;
}

/* ---- Settings ---- */

/* Milliseconds; -1: the parameter is invalid. */
static int64_t
fence_delay (void)
{
  uint64_t time;

  return tl_typed_seconds (&time, ocf_parameter ("fence_delay") ?: "5", 0,
                           3600 * TL_TYPED_SECOND)
             ? (int64_t)(time / 1000)
             : -1;
}

static void
begin (struct resource *r, const char *volume)
{
  resource_open (r, volume);
  snprintf (r->host_map, sizeof r->host_map, "%s",
            ocf_parameter ("host_map") ?: "");
  r->fence_delay = fence_delay ();
}

static int
check_parameters (void)
{
  char host[FENCING_HOST_SIZE];

  if (!fencing_host (ocf_parameter ("host_map"), "", host))
    return ocf_exit (OCF_ERR_CONFIGURED,
                     "host_map=%s: expected NODE:HOST;NODE:HOST",
                     ocf_parameter ("host_map"));
  if (fence_delay () == -1)
    return ocf_exit (OCF_ERR_CONFIGURED,
                     "fence_delay=%s: expected seconds from 0 to 3600",
                     ocf_parameter ("fence_delay"));
  return OCF_SUCCESS;
}

static void
keep_first (void *opaque, const char *line)
{
  struct resource *r = opaque;

  if (!r->trouble[0])
    snprintf (r->trouble, sizeof r->trouble, "%s", line);
}

/* May Pacemaker manage the node, as it runs?  False with TROUBLE. */
static bool
is_manageable (struct resource *r)
{
  struct takeover_status is = takeover_status_of (r->status);
  const char *node = is.volume.node;
  const char *here = ocf_parameter ("CRM_meta_on_node");
  struct pacemaker_rivals rivals = {
      .volume = r->volume,
      .policy = tl_policy_name (is.volume.facts.policy),
      .takeover = is.volume.fence != TL_FENCE_OFF,
      .auto_promote = is.volume.parameters.auto_promote};
  char host[FENCING_HOST_SIZE];

  r->trouble[0] = '\0';
  if (pacemaker_conflicts (&rivals, keep_first, r) > 0)
    return false;
  if (is.own.has_step && report_is_fresh (&is.own))
    return command_explain (false, r->trouble, sizeof r->trouble,
                            "twinlog-pools runs, and Pacemaker also manages "
                            "%s: stop twinlog-pools",
                            r->volume);
  /* The peer would have the wrong machine fenced. */
  fencing_host (r->host_map, node, host);
  if (here && strcasecmp (here, host) != 0)
    return command_explain (false, r->trouble, sizeof r->trouble,
                            "node %s runs on Pacemaker's node %s: add %s:%s to "
                            "the resource's host_map",
                            node, here, node, here);
  return true;
}

static int
validate (const char *volume)
{
  int status = check_parameters ();
  AUTO (resource_close) struct resource r = {};

  begin (&r, volume);
  if (status == OCF_SUCCESS && resource_ask (&r) && !is_manageable (&r))
    status = ocf_exit (OCF_ERR_ARGS, "%s", r.trouble);
  return status;
}

/* ---- Actions ---- */

/* Give up the role.  A client that stays may be an imported pool, so it is not
 * disconnected: the action fails, and in the end Pacemaker fences.
 */
static int
step_down (struct resource *r)
{
  const struct tl_node_facts *node = &r->facts.node;
  char why[OCF_LINE];

  while (resource_ask (r) && node->role == TL_PRIMARY) {
    if (resource_take (r, TL_MANAGED_DEMOTE))
      continue;
    snprintf (why, sizeof why, "%s", r->trouble);
    /* A client that has left counts while its writes wait for the peer. */
    resource_unblock (r);
    if (!ocf_retry ())
      return ocf_exit (OCF_ERR_GENERIC, "%s", why);
  }
  if (node->presence == TL_NODE_SILENT && r->facts.promoted)
    return ocf_exit (OCF_ERR_GENERIC, "%s", r->trouble);
  r->facts.promoted = false;
  return OCF_SUCCESS;
}

static int
start (const char *volume)
{
  char unit[128], said[OCF_LINE];
  int status = check_parameters ();
  struct resource r;

  if (status != OCF_SUCCESS)
    return status;
  begin (&r, volume);
  snprintf (unit, sizeof unit, "twinlog@%s", volume);
  if (!resource_ask (&r) && access ("/run/systemd/system", F_OK) == 0 &&
      ocf_run ((const char *[]){"systemctl", "start", unit, NULL}, 0, said) !=
          0)
    return ocf_exit (OCF_ERR_GENERIC, "%s does not start: %s", unit, said);
  while (!resource_look (&r, false))
    if (!ocf_retry ())
      return ocf_exit (OCF_ERR_GENERIC, "%s", r.trouble);
  if (is_manageable (&r))
    r.started = true;
  else
    status = ocf_exit (OCF_ERR_ARGS, "%s", r.trouble);
  return finish (&r, status);
}

static int
stop (const char *volume)
{
  int status = OCF_SUCCESS;
  struct resource r;

  begin (&r, volume);
  if (r.started)
    status = step_down (&r);
  r.started = status != OCF_SUCCESS;
  return finish (&r, status);
}

static int
promote (const char *volume)
{
  int64_t allowed = clock_milliseconds ();
  enum tl_managed_step step;
  char why[OCF_LINE] = "";
  bool failed = false; /* WHY is a step's error, which a wait keeps */
  struct resource r;

  begin (&r, volume);
  if (!r.started)
    return ocf_exit (OCF_NOT_RUNNING, "the resource is not started");
  r.waits_since = 0;
  do {
    if (!resource_look (&r, true))
      return finish (&r, ocf_exit (OCF_ERR_GENERIC, "%s", r.trouble));
    step = tl_managed_promote (&r.facts);
    if (step == TL_MANAGED_NOTHING) {
      r.facts.promoted = true;
      r.waits_since = 0;
      return finish (&r, OCF_SUCCESS);
    }
    if (step != TL_MANAGED_WAIT || !failed) {
      failed = step != TL_MANAGED_REFUSE && step != TL_MANAGED_WAIT &&
               !resource_attempt (&r, step);
      snprintf (why, sizeof why, "%s",
                failed ? r.trouble
                       : command_word (r.status, "may-promote-reason"));
    }
    /* After the step, because a fence can take much longer than SETTLE. */
    if (step != TL_MANAGED_REFUSE)
      allowed = clock_milliseconds ();
  } while (clock_milliseconds () - allowed < SETTLE && ocf_retry ());
  return finish (&r, ocf_exit (OCF_ERR_GENERIC, "not promoted: %s", why));
}

static int
demote (const char *volume)
{
  struct resource r;

  begin (&r, volume);
  if (!r.started)
    return ocf_exit (OCF_NOT_RUNNING, "the resource is not started");
  return finish (&r, step_down (&r));
}

/* The result of a monitor action.  WHY: the reason of a step that failed. */
static int
condition (struct resource *r, const char *why)
{
  struct tl_managed *m = &r->facts;

  if (!r->status)
    return ocf_exit (m->promoted                          ? OCF_FAILED_PROMOTED
                     : m->node.presence == TL_NODE_ABSENT ? OCF_NOT_RUNNING
                                                          : OCF_ERR_GENERIC,
                     "%s", r->trouble);
  if (m->promoted && m->node.role != TL_PRIMARY)
    return ocf_exit (OCF_FAILED_PROMOTED, "the node is no longer Primary");
  m->promoted = tl_managed_is_promoted (m);
  if (ocf_is_probe ())
    return m->promoted ? OCF_RUNNING_PROMOTED : OCF_SUCCESS;
  if (m->promoted && m->node.suspended)
    return ocf_exit (OCF_DEGRADED_PROMOTED, "writes wait: %s",
                     why[0] ? why
                            : command_word (r->status, "suspended-reason"));
  if (m->promoted)
    return m->node.copies == 2 ? OCF_RUNNING_PROMOTED
                               : ocf_exit (OCF_DEGRADED_PROMOTED,
                                           "this node has the only copy");
  if (tl_managed_score (m) == TL_SCORE_NONE && m->node.peer_role != TL_PRIMARY)
    return ocf_exit (OCF_DEGRADED, "cannot be promoted: %s",
                     command_word (r->status, "may-promote-reason"));
  return OCF_SUCCESS;
}

static int
monitor (const char *volume)
{
  char why[OCF_LINE] = "";
  struct resource r;

  begin (&r, volume);
  /* A volume that is in use already is adopted as it is. */
  if (!r.started) {
    r.started = resource_ask (&r) && tl_managed_is_promoted (&r.facts) &&
                check_parameters () == OCF_SUCCESS && is_manageable (&r);
    resource_close (&r);
    if (!r.started)
      return OCF_NOT_RUNNING;
  }
  /* At most a fence, and the step that it allows. */
  for (int steps = 0; resource_look (&r, false) && steps < 2; steps++) {
    enum tl_managed_step step = tl_managed_monitor (&r.facts);

    if (ocf_is_probe () || step == TL_MANAGED_NOTHING ||
        step == TL_MANAGED_WAIT)
      break;
    if (!resource_take (&r, step)) {
      snprintf (why, sizeof why, "%s", r.trouble);
      break;
    }
  }
  if (!ocf_is_probe ())
    resource_fence_if_stuck (&r);
  return finish (&r, condition (&r, why));
}

static int
notify (const char *volume)
{
  return OCF_SUCCESS;
}

int
main (int argc, char **argv)
{
  static const struct ocf_action actions[] = {
      {"start", start},           {"stop", stop},       {"promote", promote},
      {"demote", demote},         {"monitor", monitor}, {"notify", notify},
      {"validate-all", validate}, {NULL, NULL}};

  return ocf_main (argc, argv, meta_data, actions);
}
