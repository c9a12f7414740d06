/* The end of the arbiter.  Its last record is usually a drained view, in which
 * a peer that returns without any data could take over, and fence this machine.
 */
#include "setup/undo.h"
#include "arbiter/check.h"
#include "query/in_force.h"

#include "resources/arbiter_call.h"
#include "state/state.h"

#define STOPPED "the services stay stopped: "

bool
undo_arbiter_fails (const struct undo *u)
{
  struct setup_job *job = u->job;
  const struct tl_node_config *config = &job->parameters.config;
  AUTO (run_clear) struct run run = {};

  if (!config->arbiter_disks)
    return check_arbiter_record (config, job->arbiter_problem) == TL_UNKNOWN;
  if (job->fenced && (u->facts.primary || u->facts.logged != TL_YES))
    return false;
  run = setup_ask_disks (job, "status", "--json");
  return run.status > 1; /* 1: one of three disks has failed */
}

void
undo_refuse_arbiter (const struct setup_job *job, const char *prefix)
{
  char clean[SETUP_LINE];

  GIVE_UP (TL_REFUSED,
           "%sthe arbiter is not usable (%s); repair it and run this again, or "
           "see \"Removing twinlog\" in twinlog-guide(7)",
           prefix, control_clean (job->arbiter_problem, clean, sizeof clean));
}

static void
require_no_successor (const struct undo *u, const struct tl_view *view)
{
  if (tl_undo_part (&u->facts) == TL_UNDO_SERVER && !u->facts.fenced &&
      strcmp (view->primary, u->job->state.node) != 0)
    GIVE_UP (
        TL_REFUSED,
        STOPPED
        "%s has become Primary meanwhile; switch it off or run this command "
        "there, and then add --fenced here",
        view->primary);
}

/* ---- Disks lose their headers ---- */

/* Another pair may use the same names, so only the record's UUID is proof. */
static bool
is_own (const struct undo *u, const char *record)
{
  struct tl_uuid uuid;
  struct tl_view view;

  if (!record)
    return u->facts.pending || u->facts.created == TL_YES;
  if (tl_view_parse (record, &uuid, &view) != 0 ||
      !tl_uuid_equal (&uuid, &u->job->state.uuid))
    return false;
  require_no_successor (u, &view);
  return true;
}

static void
erase_disks (const struct undo *u)
{
  struct setup_job *job = u->job;
  AUTO (run_clear) struct run run = setup_ask_disks (job, "status", "--json");
  json_auto_t *status = json_loads (run.output, 0, NULL);
  json_t *disks = json_object_get (status, "disks"), *disk;
  bool own = is_own (u, string_in (status, "record"));
  size_t i, left = 0;

  if (!status)
    undo_refuse_arbiter (job, STOPPED);
  json_array_foreach (disks, i, disk) {
    const char *path = command_word (disk, "path");

    if (own && status_says (disk, "state", "ok"))
      setup_do (job, WORDS ("twinlog", "arbiter", "erase", job->volume, path,
                            "--force"));
    else if (!status_says (disk, "state", "blank")) {
      printf ("%s is not erased: it has failed, or may be another pair's.\n",
              path);
      left += own;
    }
  }
  if (left > json_array_size (disks) / 2 && u->facts.created == TL_YES &&
      !job->fenced)
    GIVE_UP (TL_FAILED, STOPPED
             "with those disks the peer could still take over; repair "
             "them, or add --fenced if they or the peer will never return");
}

/* ---- A command gets a last view, of this node alone and without a mark ----
 */

static const struct undo *retiring; /* for the child below */

static int
swap_record (const char *const *argv)
{
  const struct setup_job *job = retiring->job;
  const struct tl_node_config *config = &job->parameters.config;
  struct tl_arbiter arbiter = {.reading = true,
                               .node = config->node,
                               .child_lock = PTHREAD_MUTEX_INITIALIZER};
  uint64_t limit = (uint64_t)SETUP_LIMIT * 1000;
  struct tl_ask *ask = &arbiter.asking;

  tl_arbiter_run (&arbiter, config->arbiter, job->volume, limit);
  if (arbiter.result != TL_ANSWER_UNKNOWN) {
    if (!arbiter.known || !tl_uuid_equal (&arbiter.uuid, &job->state.uuid))
      return TL_DONE;
    require_no_successor (retiring, &arbiter.view);
    *ask = (struct tl_ask){.uuid = arbiter.uuid, .before = arbiter.view};
    tl_view_next (&ask->after, &ask->before, ~ask->before.id | 1, config->node,
                  NULL);
    ask->after.mark = (struct tl_mark){0};
    arbiter.reading = false;
    tl_arbiter_run (&arbiter, config->arbiter, job->volume, limit);
    if (arbiter.result == TL_ANSWER_DONE)
      return TL_DONE;
  }
  return command_complain (
      TL_FAILED,
      STOPPED "the arbiter fails (%s); mount or repair it, or if it is gone "
              "for good name an empty one in %s, and run this again",
      arbiter.reason, job->file);
}

static void
write_last_view (const struct undo *u)
{
  struct run run = {.argv = WORDS ("arbiter"), .function = swap_record};
  char error[1024];
  struct ucred who;

  puts ("+ give the arbiter a last view, without the peer");
  if (!in_force_user (&u->job->parameters.config, &who, error))
    GIVE_UP (TL_FAILED, STOPPED "%s; then run this again", error);
  retiring = u;
  run.user = who.uid;
  run.group = who.gid;
  run_one (&run);
  retiring = NULL;
  fputs (run.output, stderr);
  run_clear (&run);
  if (run.status != TL_DONE)
    exit (run.status == TL_REFUSED ? TL_REFUSED : TL_FAILED);
}

void
undo_retire_arbiter (const struct undo *u)
{
  if (u->job->parameters.config.arbiter_disks)
    erase_disks (u);
  else if (u->facts.created == TL_YES)
    write_last_view (u);
}
