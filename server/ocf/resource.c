#include "ocf/resource.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "query/status.h"
#include "query/facts.h"
#include "query/pacemaker.h"

#include "lib/exit.h"
#include "file/replace.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* ---- Between actions ---- */

#define FORMAT "{s:b, s:I, s:I, s:b, s:I, s:I, s:s, s:I}"

void
resource_open (struct resource *r, const char *volume)
{
  json_int_t watcher = 0, since = 0, session = 0, time = 0, delay = 0;
  int promoted = 0, marked = 0;
  const char *map = "";
  char path[256];
  json_auto_t *kept = NULL;

  snprintf (path, sizeof path, PACEMAKER_DIRECTORY "/%s", volume);
  kept = json_load_file (path, 0, NULL);
  json_unpack (kept, FORMAT, "promoted", &promoted, "watcher", &watcher,
               "waits-since", &since, "marked", &marked, "session", &session,
               "mark", &time, "host-map", &map, "fence-delay", &delay);
  *r = (struct resource){.volume = volume,
                         .started = pacemaker_has_started (volume),
                         .fence_delay = delay,
                         .waits_since = since,
                         .facts = {.promoted = promoted,
                                   /* The parent is pacemaker-execd. */
                                   .watched = watcher == getppid (),
                                   .mark = {marked, (uint64_t)session, time}}};
  r->facts.log_waited = status_is_true (kept, "log-waited");
  snprintf (r->host_map, sizeof r->host_map, "%s", map);
  volume_socket (ocf_parameter ("control"), volume, r->control, r->trouble,
                 sizeof r->trouble);
}

void
resource_close (struct resource *r)
{
  json_decref (r->status);
  r->status = NULL;
}

bool
resource_save (struct resource *r)
{
  const struct tl_managed *m = &r->facts;
  json_auto_t *kept = json_pack (
      FORMAT, "promoted", m->promoted, "watcher",
      (json_int_t)(m->watched ? getppid () : -1), "waits-since",
      (json_int_t)r->waits_since, "marked", m->mark.set, "session",
      (json_int_t)m->mark.session, "mark", (json_int_t)m->mark.time, "host-map",
      r->host_map, "fence-delay", (json_int_t)r->fence_delay);
  char path[256], fresh[256];
  AUTO_FREE char *text = NULL;
  struct tl_replacement with = {.mode = 0644, .temporary = fresh};
  bool ok;

  snprintf (path, sizeof path, PACEMAKER_DIRECTORY "/%s", r->volume);
  snprintf (fresh, sizeof fresh, PACEMAKER_DIRECTORY "/.%s", r->volume);
  json_object_set_new (kept, "log-waited", json_boolean (m->log_waited));
  with.text = text = json_dumps (kept, 0);
  umask (022);
  if (r->started)
    ok = (mkdir (PACEMAKER_DIRECTORY, 0755) == 0 || errno == EEXIST) && text &&
         tl_file_replace (AT_FDCWD, path, &with) == TL_REPLACE_DONE;
  else
    ok = unlink (path) == 0 || errno == ENOENT;
  if (!ok)
    snprintf (r->trouble, sizeof r->trouble, "cannot write %s: %m", path);
  return ok;
}

/* ---- The node ---- */

static void
take_facts (struct resource *r, int64_t process)
{
  struct volume_status is = volume_status_of (r->status);
  struct tl_managed *m = &r->facts;

  m->node = is.facts;
  /* PROCESS is in nanoseconds, so no two sessions have the same sum. */
  m->session = (uint64_t)(process + is.connections);
  m->clients = is.clients;
  if (m->node.role == TL_PRIMARY)
    m->log_waited = is.log_waits;
  m->peer_waits = !is.peer_parameters.continues;
  if (!fencing_host (r->host_map, is.peer, r->peer))
    r->peer[0] = '\0';
}

bool
resource_ask (struct resource *r)
{
  int status;

  resource_close (r);
  do
    status = status_ask (r->control, r->volume, NULL, CONTROL_ASK_TIMEOUT,
                         &r->status, r->trouble, sizeof r->trouble);
  while (status != TL_DONE && status != TL_UNREACHABLE &&
         ocf_time_left () > CONTROL_ASK_TIMEOUT && ocf_retry ());
  if (status == TL_DONE)
    take_facts (r, control_process (r->control));
  else
    r->facts.node = (struct tl_node_facts){
        .presence = status == TL_UNREACHABLE ? TL_NODE_ABSENT : TL_NODE_SILENT};
  return status == TL_DONE;
}

bool
resource_look (struct resource *r, bool promoting)
{
  struct tl_managed *m = &r->facts;
  bool reads;

  if (!resource_ask (r))
    return false;
  reads = r->peer[0] && tl_managed_needs_fencing (m, promoting);
  m->fencing = reads ? fencing_read (r->peer) : (struct tl_fencing){0};
  tl_managed_note (m, time (NULL));
  if (reads && !resource_ask (r))
    return false;
  if (!promoting && !m->node.suspended)
    r->waits_since = 0;
  else if (r->waits_since == 0)
    r->waits_since = clock_milliseconds ();
  m->overdue = r->waits_since != 0 &&
               clock_milliseconds () - r->waits_since >= r->fence_delay;
  return true;
}

/* ---- Steps ---- */

static bool
command (struct resource *r, const char *name, const char *flag)
{
  json_auto_t *request = json_pack ("{s:s}", "command", name), *answer = NULL;
  int status;

  if (flag)
    json_object_set_new (request, flag, json_true ());
  status = control_ask (r->control, request, (unsigned)ocf_time_left (),
                        &answer, r->trouble, sizeof r->trouble);
  if (status == TL_DONE) {
    status = (int)number_in (answer, "status");
    snprintf (r->trouble, sizeof r->trouble, "%s",
              command_word (answer, "text"));
  }
  tl_log (status == TL_DONE      ? TL_INFO
          : status == TL_REFUSED ? TL_NOTICE
                                 : TL_WARNING,
          "%s%s%s: %s", name, flag ? " --" : "", flag ?: "", r->trouble);
  return status == TL_DONE;
}

bool
resource_take (struct resource *r, enum tl_managed_step step)
{
  char why[OCF_LINE];

  switch (step) {
  case TL_MANAGED_FENCE:
    tl_log (TL_WARNING, "the peer has not reconnected: asking to fence %s",
            r->peer);
    return fencing_request (r->peer, why) ||
           command_explain (false, r->trouble, sizeof r->trouble,
                            "%s is not fenced: %s", r->peer, why);
  case TL_MANAGED_DEGRADE:
    return command (r, "degrade", "fenced");
  case TL_MANAGED_DEMOTE:
    return command (r, "demote", NULL);
  case TL_MANAGED_PROMOTE:
    return command (r, "promote", NULL);
  case TL_MANAGED_PROMOTE_FENCED:
    return command (r, "promote", "fenced");
  case TL_MANAGED_PROMOTE_RESTORED:
    return command (r, "promote", "restored");
  default:
    return false;
  }
}

bool
resource_attempt (struct resource *r, enum tl_managed_step step)
{
  if (resource_take (r, step))
    return true;
  if (step == TL_MANAGED_FENCE) {
    tl_log (TL_WARNING, "%s", r->trouble);
    r->waits_since = 0;
  }
  return false;
}

bool
resource_keep_serving (struct resource *r)
{
  enum tl_managed_step step;

  if (!r->started || !resource_ask (r) || !tl_managed_is_promoted (&r->facts) ||
      !r->facts.node.suspended || !resource_look (r, false))
    return false;
  step = tl_managed_monitor (&r->facts);
  return step == TL_MANAGED_WAIT || resource_attempt (r, step);
}

void
resource_unblock (struct resource *r)
{
  int64_t half = ocf_time_left () / 2;

  ocf_reserve_time (half);
  resource_keep_serving (r);
  ocf_reserve_time (-half);
}
