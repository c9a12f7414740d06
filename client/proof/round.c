/* The steps of one round: rules P2 to P4 of twinlog-takeover(7). */
#include "takeover/watcher.h"
#include "lib/status.h"
#include "lib/clock.h"

#include <string.h>
#include <sys/stat.h>

const struct disk *
proof_find (const struct machine *m, uint64_t guid, const struct tl_leaf **leaf)
{
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    for (unsigned i = 0; i < m->pools[p].is.n; i++)
      if (m->pools[p].is.disks[i].guid == guid) {
        *leaf = &m->pools[p].is.leaves[i];
        return &m->pools[p].is.disks[i];
      }
  return NULL;
}

struct tl_proof_seen
proof_send (const struct machine *m, struct disk *disk,
            enum reservation_command command)
{
  struct tl_leaf leaf = {.found = true};
  struct labelled alone = {.disks = disk, .leaves = &leaf, .n = 1};
  enum tl_result result = TL_RESULT_FAILED;

  reservation_send (command, m->keys, &alone, &leaf.found, PROOF_LIMIT,
                    &result);
  return (struct tl_proof_seen){.result = result, .keys = leaf.keys};
}

/* ---- The disk and the arbiter ---- */

static enum tl_fact
is_on_disk (const char *path, const struct disk *disk)
{
  struct block part, whole;
  struct stat st;

  if (block_find (path, &part) && block_find (disk->whole, &whole))
    return block_same (block_whole (part), whole) ? TL_YES : TL_NO;
  return stat (path, &st) == 0 && S_ISREG (st.st_mode) ? TL_NO : TL_UNKNOWN;
}

static unsigned
count_answering (const struct tl_node_config *config)
{
  struct ucred who;
  struct run run;
  json_t *status;
  unsigned n;

  if (!config || !config->arbiter_disks ||
      !in_force_node_user (config->control, &who))
    return 0;
  run = fence_ask_arbiter (config, &who, "status", "--json", PROOF_LIMIT);
  status = json_loads (run.output, 0, NULL);
  n = (unsigned)json_integer_value (json_object_get (status, "answering"));
  json_decref (status);
  run_clear (&run);
  return n;
}

static struct tl_proof_seen
find (const struct machine *m, struct prover *p)
{
  const char *arbiter = json_string_value (json_object_get (
      json_object_get (m->status, "parameters"), "arbiter-disks"));
  const struct tl_leaf *leaf;
  const struct disk *disk = proof_find (m, p->round.is.disk, &leaf);
  struct tl_proof_seen seen = {.result = TL_RESULT_DONE};

  if (!disk || !leaf->found)
    return (struct tl_proof_seen){.result = TL_RESULT_FAILED};
  p->disk = *disk;
  if (arbiter) {
    seen.arbiter_disks = strchr (arbiter, ' ') ? 3 : 1;
    seen.arbiter_answering = count_answering (m->config);
    seen.has_arbiter = is_on_disk (arbiter, disk);
  }
  return seen;
}

/* ---- Paths ---- */

static bool
take_control (struct round *round, struct trial_paths paths)
{
  if (paths.n > TL_PROOF_PATHS)
    return false;
  round->is.n_paths = paths.n;
  for (unsigned i = 0; i < paths.n; i++) {
    round->is.paths[i] =
        (struct tl_proof_path){paths.at[i].result, TL_RESULT_FAILED};
    memcpy (round->paths[i].name, paths.at[i].block.name, BLOCK_NAME_SIZE);
    memcpy (round->paths[i].why, paths.at[i].why, TRIAL_WHY);
  }
  return true;
}

static bool
take_trial (struct round *round, struct trial_paths paths)
{
  if (paths.n != round->is.n_paths)
    return false;
  for (unsigned i = 0; i < paths.n; i++) {
    if (strcmp (round->paths[i].name, paths.at[i].block.name) != 0)
      return false;
    round->is.paths[i].trial = paths.at[i].result;
    if (paths.at[i].result == TL_RESULT_FAILED)
      memcpy (round->paths[i].why, paths.at[i].why, TRIAL_WHY);
  }
  return true;
}

static enum tl_result
write_paths (struct prover *p)
{
  struct trial_paths paths = trial_send (TRIAL_WRITE, &p->disk, 0, PROOF_LIMIT);
  bool control = p->round.is.step == TL_PROOF_CONTROL;
  bool taken = (control ? take_control : take_trial) (&p->round, paths);

  free (paths.at);
  if (taken)
    return TL_RESULT_DONE;
  snprintf (p->disk.why, DISK_WHY, "%s",
            control ? "the disk has too many paths" : "the paths have changed");
  return TL_RESULT_FAILED;
}

static enum tl_result
check_paths (const struct machine *m, struct disk *disk)
{
  struct trial_paths paths =
      trial_send (TRIAL_CHECK_KEY, disk, m->keys.own, PROOF_LIMIT);
  enum tl_result result = TL_RESULT_DONE;

  for (unsigned i = 0; i < paths.n && result == TL_RESULT_DONE; i++) {
    result = paths.at[i].result;
    snprintf (disk->why, DISK_WHY, "%s: %s", paths.at[i].block.name,
              paths.at[i].why);
  }
  free (paths.at);
  return result;
}

/* ---- The steps ---- */

static enum tl_result
write_and_admit (struct watcher *w)
{
  enum tl_result result = write_paths (&w->prover);

  if (result != TL_RESULT_DONE || proof_admit (w->m))
    return result;
  snprintf (w->prover.disk.why, DISK_WHY,
            "cannot write to /var/lib/twinlog: %m");
  return TL_RESULT_FAILED;
}

static enum tl_result
register_key (struct watcher *w)
{
  struct prover *p = &w->prover;
  int64_t began = clock_milliseconds ();
  enum tl_result result;

  if (!proof_owe (w, false, true))
    return TL_RESULT_FAILED;
  result = proof_send (w->m, &p->disk, RESERVATION_REGISTER).result;
  if (result == TL_RESULT_FAILED &&
      clock_milliseconds () >= began + PROOF_LIMIT)
    p->pending_until = clock_milliseconds () + PROOF_IN_FLIGHT;
  else
    proof_owe (w, false, false);
  return result;
}

static struct tl_proof_seen
take_step (struct watcher *w)
{
  const struct machine *m = w->m;
  struct prover *p = &w->prover;
  struct round *round = &p->round;

  switch (round->is.step) {
  case TL_PROOF_FIND:
    return find (m, p);
  case TL_PROOF_CONTROL:
    return (struct tl_proof_seen){.result = write_and_admit (w)};
  case TL_PROOF_TRY:
    return (struct tl_proof_seen){.result = write_paths (p)};
  case TL_PROOF_REGISTER:
  case TL_PROOF_JOIN:
    return (struct tl_proof_seen){.result = register_key (w)};
  case TL_PROOF_PREEMPT:
    return proof_send (m, &p->disk, RESERVATION_PREEMPT);
  case TL_PROOF_CHECK_PATHS:
    return (struct tl_proof_seen){.result = check_paths (m, &p->disk)};
  case TL_PROOF_RESERVE:
    return proof_send (m, &p->disk, RESERVATION_RESERVE);
  case TL_PROOF_RECORD:
    round->unclean |=
        !proof_record (m, round->is.disk, tl_proof_fences (round->is.outcome));
    /* fall through */
  case TL_PROOF_CLEAN:
    round->unclean |= !proof_clean (w);
    return (struct tl_proof_seen){.result = TL_RESULT_DONE};
  default:
    return proof_send (m, &p->disk, RESERVATION_READ);
  }
}

void
proof_steps (struct watcher *w, bool serves)
{
  static const char *const commands[TL_PROOF_END] = {
      [TL_PROOF_REGISTER] = ", register",
      [TL_PROOF_READ_ALONE] = ", register",
      [TL_PROOF_JOIN] = ", register",
      [TL_PROOF_PREEMPT] = ", preempt",
      [TL_PROOF_READ_BOTH] = ", the standby's registration",
      [TL_PROOF_RESERVE] = ", reserve",
      [TL_PROOF_READ_HELD] = ", preempt and reserve"};
  struct prover *p = &w->prover;
  struct round *round = &p->round;

  while (tl_proof_is_due (&round->is, serves)) {
    enum tl_proof_step step = round->is.step;
    struct tl_proof_seen seen;
    const char *why;

    p->disk.why[0] = '\0';
    seen = take_step (w);
    why = seen.result == TL_RESULT_DONE ? "" : p->disk.why;
    tl_proof_done (&round->is, seen);
    if (round->is.step == TL_PROOF_JOIN)
      proof_owe (w, true, false);
    if (round->is.step == TL_PROOF_CLEAN && (step != TL_PROOF_TRY || why[0]))
      snprintf (round->why, DISK_WHY, "on %.63s%s%s%.150s",
                command_word (w->m->status, "node"), commands[step] ?: "",
                why[0] ? ": " : "", why);
  }
}
