/* The clauses for jobs, locks, requests, records, the node and services. */
#include "contract.h"

#include <errno.h>

struct bytes
linger (struct state *state)
{
  int *result = allocate (1, sizeof *result);

  for (*state->shared = 1; *state->shared;)
    machine_sleep (100);
  *result = state->copied++;
  return (struct bytes){result, sizeof *result};
}

struct job
start_job (job_function *function)
{
  struct state state = {0, machine_shared_memory (sizeof (int))};
  struct job job = {0};

  EXPECT (machine_start_job (&job, function, &state, false));
  EVENTUALLY (*state.shared);
  return job;
}

void
kill_job (struct job job)
{
  void *result = NULL;

  machine_cancel_job (&job);
  EVENTUALLY (machine_job_has_ended (&job, &result));
  EXPECT (!result && job.id == 0);
}

static struct bytes
hold_lock (void *state)
{
  (void)machine_lock (LOGS_LOCK, LIMIT); /* the parent checks the lock */
  return linger (state);
}

void
job_has_copy_and_result (void)
{
  struct state state = {7, machine_shared_memory (sizeof (int))};
  void *result = NULL;
  struct job job;

  EXPECT (!*state.shared);
  EXPECT (machine_start_job (&job, hold_lock, &state, false));
  state.copied = 1;
  EVENTUALLY (*state.shared);
  EXPECT (!machine_job_has_ended (&job, &result));
  *state.shared = 0;
  EVENTUALLY (machine_job_has_ended (&job, &result));
  EXPECT (result && *(int *)result == 7 && state.copied == 1);
}

/* A job inherits the locks of its parent. */
void
lock_ends_with_last_holder (void)
{
  int lock = machine_lock (VOLUME_LOCK, 0);
  struct job job = start_job (hold_lock);

  EXPECT (machine_lock (LOGS_LOCK, 50) == -1 && errno == EWOULDBLOCK);
  machine_unlock (lock);
  EXPECT (machine_is_locked (VOLUME_LOCK) && !machine_is_importing ());
  kill_job (job);
  EXPECT (!machine_is_locked (VOLUME_LOCK) && !machine_is_locked (LOGS_LOCK));
  start_job (hold_lock); /* for the next clause */
}

void
job_ended_with_parent (void)
{
  EXPECT (machine_lock (LOGS_LOCK, LIMIT) != -1);
}

static struct bytes
request (void *state)
{
  machine_request (REQUEST_RESIZE, 0);
  machine_withdraw (REQUEST_RESIZE);
  machine_request (REQUEST_FORGET_POOL, UINT64_MAX);
  machine_request (REQUEST_FORGET_POOL, UINT64_MAX);
  return linger (state);
}

static unsigned
standing (struct requests *requests)
{
  machine_requests (requests);
  return requests->n;
}

void
request_ends_with_either_side (void)
{
  struct requests r = {0};
  struct job job;
  uint64_t id;

  EXPECT (standing (&r) == 0);
  job = start_job (request);
  EXPECT (standing (&r) == 1 && r.all[0].kind == REQUEST_FORGET_POOL &&
          r.all[0].pool == UINT64_MAX);
  id = r.all[0].id;
  EXPECT (machine_reply (id, json_object (), false) && standing (&r) == 1);
  kill_job (job);
  EXPECT (standing (&r) == 0 && !machine_reply (id, json_object (), true));
  start_job (request);
  EXPECT (standing (&r) == 1 && r.all[0].id != id);
  EXPECT (machine_reply (r.all[0].id, json_object (), true) && !standing (&r));
}

/* RECORD_REGISTERING keeps no text. */
void
records_are_stored (void)
{
  int lock = machine_lock (VOLUME_LOCK, 0);

  for (enum record r = 0; r < RECORDS; r++) {
    EXPECT (machine_store (r, 0, NULL) && !machine_load (r, 0));
    EXPECT (machine_store (r, 0, "older") && machine_store (r, 0, "new"));
    EXPECT (machine_has_record (r, 0));
    EXPECT (r >= RECORD_REGISTERING || same (machine_load (r, 0), "new"));
  }
  EXPECT (machine_store (RECORD_TXG, 1, "1") &&
          machine_store (RECORD_TXG, 1, NULL));
  EXPECT (machine_store_power_off (lock, 5, 6));
  EXPECT (machine_load_power_off (lock, 5) == 6 &&
          machine_load_power_off (lock, 4) == 0);
  EXPECT (machine_count_inspections (true) == 1 &&
          machine_request_inspection () == 2);
}

void
only_durable_records_survive (void)
{
  for (enum record r = 0; r < RECORDS; r++)
    EXPECT (r < RECORD_HELD ? same (machine_load (r, 0), "new")
                            : !machine_has_record (r, 0));
  EXPECT (!machine_has_record (RECORD_TXG, 1));
  EXPECT (machine_load_power_off (machine_lock (VOLUME_LOCK, 0), 5) == 0);
  EXPECT (machine_count_inspections (false) == 0);
  EXPECT (machine_pool_state (POOL).named == TL_NO && !node_now ().own.json);
}

struct node_status
node_now (void)
{
  struct node_status status = {0};

  EVENTUALLY ((machine_node (&status), status.answers));
  return status;
}

static bool
is_our_report (struct tl_agent_report held)
{
  return held.current && held.quiet == TL_YES;
}

void
node_agrees_with_arbiter (void)
{
  struct node_status node = node_now ();
  struct tl_view view = {0};
  struct tl_uuid uuid;
  char why[1024];

  EXPECT (node.facts.role == TL_PRIMARY && node.facts.copies == 2);
  EXPECT (node.config && node.fence == TL_FENCE_RESERVATION && !node.sealed);
  EXPECT (node.keys.own && node.keys.peer && node.keys.own != node.keys.peer);
  EVENTUALLY (machine_read_arbiter (&uuid, &view, why));
  EXPECT (view.number == node.facts.view && view.id == node.view_id);
  EXPECT (memcmp (&uuid, &node.uuid, sizeof uuid) == 0);
  EXPECT (!node.own.json && !node.peer.json);
  machine_report (&(struct tl_agent_report){.quiet = TL_YES});
  EVENTUALLY (is_our_report (node_now ().own));
}

static int
promote (void)
{
  struct tl_operation operation = {.command = TL_CMD_PROMOTE};

  return machine_command (&operation, false).status;
}

void
report_reaches_peer (void)
{
  EVENTUALLY (is_our_report (node_now ().peer));
  EXPECT (promote () == TL_REFUSED && node_now ().facts.role == TL_SECONDARY);
}

/* The node may promote itself first. */
void
survivor_is_promoted (void)
{
  EVENTUALLY (node_now ().facts.role == TL_PRIMARY || promote () == TL_DONE);
  EVENTUALLY (node_now ().facts.copies == 2);
  EXPECT (!node_now ().peer.current);
}

void
services_start_and_stop (void)
{
  EXPECT (machine_has_services () && !machine_is_stopping ());
  EXPECT (machine_set_services (SERVICES_START));
  EVENTUALLY (machine_health (SERVICE_NFS, true).is.state == TL_SERVICE_UP);
  EXPECT (machine_set_services (SERVICES_STOP));
  EXPECT (machine_health (SERVICE_NFS, true).is.state == TL_SERVICE_STOPPED);
  EXPECT (machine_health (SERVICE_NFS, false).is.state == TL_SERVICE_OFF);
}
