/* What makes the pools available to clients: the command of --share, and the
 * units that twinlog-serving@VOLUME.target wants (T9).  RECORD_SERVED lets a
 * repair skip what is served already (T2).
 */
#include "agent/agent.h"
#include "lib/cleanup.h"

#include <string.h>

void
services_note (const struct agent *a, enum record record, bool set)
{
  if (!a->options.dry_run && machine_has_record (record, 0) != set &&
      !machine_store (record, 0, set ? "" : NULL))
    tl_log (TL_WARNING, "cannot update %s: %m",
            machine_record_name (record, 0));
}

/* The agent removes RECORD_STARTED before its own stops. */
bool
services_are_stopped (void)
{
  return machine_has_record (RECORD_STOPPED, 0) &&
         machine_has_record (RECORD_STARTED, 0);
}

/* systemd ignores the stop of a target that has not started, unless the unit
 * that writes RECORD_STOPPED runs.  That unit does not start while a stop of
 * the agent's own is under way.  RECORD_STARTED comes first, since the watcher
 * may begin such a stop meanwhile, and remove it.  One that began earlier has
 * ended once the unit starts, but may have left its record since the removal.
 */
void
services_expect_stop (const struct agent *a)
{
  bool first = !machine_has_record (RECORD_STARTED, 0), expected;

  if (a->options.dry_run || !machine_has_services () || services_are_stopped ())
    return;
  if (first) {
    services_note (a, RECORD_SERVED, false);
    services_note (a, RECORD_STOPPED, false);
    services_note (a, RECORD_STARTED, true);
  }
  expected = machine_set_services (SERVICES_EXPECT_STOP);
  if (first)
    services_note (a, expected ? RECORD_STOPPED : RECORD_STARTED, false);
}

/* ---- The record of the served pools ---- */

static json_t *
load (void)
{
  AUTO_FREE char *text = machine_has_record (RECORD_STARTED, 0)
                             ? machine_load (RECORD_SERVED, 0)
                             : NULL;
  json_t *record = text ? json_loads (text, 0, NULL) : NULL;

  return record ?: json_object ();
}

static json_t *
entry_of (const json_t *record, const struct pool *pool)
{
  json_t *entry = json_object_get (record, pool->is.name);

  return decimal_in (entry, "serial") == pool->serial ? entry : NULL;
}

/* RECORD is used up. */
static bool
store (json_t *record)
{
  AUTO_FREE char *text = json_dumps (record, JSON_COMPACT);
  bool stored = text && machine_store (RECORD_SERVED, 0, text);

  if (!stored)
    tl_log (TL_WARNING, "cannot write %s: %m",
            machine_record_name (RECORD_SERVED, 0));
  json_decref (record);
  return stored;
}

struct served_record
served_load (const struct agent *a)
{
  struct served_record record = {0};
  json_auto_t *all = load ();

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const json_t *entry = entry_of (all, &a->pools[p]);

    if (entry)
      record.pools[p] = (struct served_pool){
          .unmounted = allocated (strdup (text_in (entry, "unmounted"))),
          .shared = status_is_true (entry, "shared"),
          .started = status_is_true (entry, "started"),
          .exported = status_is_true (entry, "exported")};
  }
  return record;
}

void
served_clear (struct served_record *record)
{
  for (unsigned p = 0; p < POOLS_MAX; p++)
    free (record->pools[p].unmounted);
}

void
served_set_unmounted (const struct pool *pool, const char *unmounted)
{
  json_t *all = load ();

  json_object_set_new (entry_of (all, pool), "unmounted",
                       json_string (unmounted));
  store (all);
}

/* Without the record, only another attempt can mount what is missing. */
static void
record_pools (struct agent *a, bool shared)
{
  json_t *record = json_object ();

  for (struct pool *pool = a->pools; pool < a->pools + a->facts.n_pools; pool++)
    if (pool->unmounted)
      json_object_set_new (
          record, pool->is.name,
          json_pack ("{s:o, s:s, s:b, s:b, s:b}", "serial",
                     tl_decimal_json (pool->serial), "unmounted",
                     pool->unmounted, "shared", shared || pool->shared,
                     "started", !a->start_failed, "exported", pool->exported));
  a->unrecorded = !store (record);
}

/* ---- The start ---- */

bool
services_share (struct agent *a, const char *command)
{
  struct outcome run;

  if (!command[0] || !announce (a, "sharing: %s", command))
    return true;
  run = machine_share (command);
  if (run.status != 0)
    lack (a->missing,
          "the pools are imported but not shared, or not as a whole: %s%s"
          "exit status %d",
          run.text, run.text[0] ? "; " : "", run.status);
  return run.status == 0;
}

/* False if another attempt has to share.  With a command of the site, that
 * alone decides.
 */
static bool
share (struct agent *a)
{
  const char *command = a->options.share;
  bool own = strcmp (command, ZFS_SHARE) != 0, shared = true;
  char ignored[MISSING_SIZE] = "";

  if (own || announce (a, "sharing the mounted datasets"))
    for (struct pool *pool = a->pools; pool < a->pools + a->facts.n_pools;
         pool++)
      if (pool->unmounted && !pool->shared && !pool->shared_by_mount &&
          !(own && pool->recalled))
        shared &= machine_share_mounted (pool->is.name, NULL,
                                         own && !a->serves_again ? ignored
                                                                 : a->missing);
  if (!own)
    a->share_failed |= !shared;
  else if (!a->keeps_stop)
    a->share_failed |= !services_share (a, command);
  return !a->share_failed && !(own && a->keeps_stop);
}

static bool
is_stopped (const struct agent *a, enum service service)
{
  const struct tl_node_config *config = a->node.config;

  return config && machine_health (service, service == SERVICE_NFS
                                                ? config->serve_nfs
                                                : config->serve_address)
                           .is.state == TL_SERVICE_STOPPED;
}

static void
start (struct agent *a, enum services_verb verb)
{
  if (!machine_has_services () || !announce (a, "starting the services") ||
      machine_set_services (verb))
    return;
  a->start_failed = verb == SERVICES_START;
  a->share_failed = true;
  lack (a->missing,
        "a service has not started: see systemctl list-dependencies "
        "twinlog-serving@%s.target",
        a->options.volume);
}

/* A start of the target would also start an added unit that the administrator
 * has stopped.
 */
enum tl_result
services_start (struct agent *a)
{
  bool recalled = false, shared = true, started = true;

  for (struct pool *pool = a->pools; pool < a->pools + a->facts.n_pools;
       pool++) {
    recalled |= pool->recalled;
    shared &= !pool->unmounted || pool->shared;
    started &= !pool->unmounted || pool->started;
  }
  if (recalled && started && is_stopped (a, SERVICE_NFS))
    start (a, SERVICES_RESTART_NFS);
  if (recalled && started && !a->share_failed &&
      is_stopped (a, SERVICE_ADDRESS))
    start (a, SERVICES_RESTART_ADDRESS);
  if (recalled && shared && started)
    return TL_RESULT_DONE;
  if (!recalled) {
    services_note (a, RECORD_SERVED, false);
    services_note (a, RECORD_STOPPED, a->keeps_stop);
    services_note (a, RECORD_STARTED, true);
  }
  if (!recalled || !shared)
    shared = share (a);
  if (!a->keeps_stop && (!recalled || !started))
    start (a, SERVICES_START);
  if (!a->options.dry_run)
    record_pools (a, shared);
  return TL_RESULT_DONE;
}

/* If a service does not stop, the export finds the pool busy and says so. */
enum tl_result
services_stop (struct agent *a, bool wait)
{
  /* Without --pool nothing is exported, so the services keep their pools. */
  if (a->options.program == PROGRAM_MOVE && a->facts.n_pools == 0)
    return TL_RESULT_DONE;
  services_note (a, RECORD_STARTED, false);
  if (!machine_has_services () || !announce (a, "stopping the services"))
    return TL_RESULT_DONE;
  if (a->options.program == PROGRAM_MOVE && !a->options.force &&
      !machine_set_services (SERVICES_STOP_ADDED))
    return fail (a, TL_FAILED,
                 "an added service may still run, and keep the pool busy; "
                 "--force pauses the clients and tries anyway");
  machine_set_services (wait ? SERVICES_STOP : SERVICES_BEGIN_STOP);
  /* The watcher holds no lock, so an attempt may have started them meanwhile.
   * This stop would then pass for an administrator's.
   */
  if (!wait)
    services_note (a, RECORD_STARTED, false);
  return TL_RESULT_DONE;
}
