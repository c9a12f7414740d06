/* The steps of one round: rules P2 and P3 of twinlog-agent(7). */
#include "agent/watcher.h"

#include <string.h>

/* Send COMMAND to DISK alone, which gets its WHY. */
static struct tl_proof_seen
send_command (const struct agent *a, struct disk *disk,
              enum reservation_command command)
{
  struct tl_leaf leaf = {.found = true};
  struct labelled alone = {.disks = disk, .leaves = &leaf, .n = 1};
  enum tl_result result = TL_RESULT_FAILED;

  machine_reserve (command, a->keys, &alone, &leaf.found, false, PROOF_LIMIT,
                   &result);
  return (struct tl_proof_seen){.result = result, .keys = leaf.keys};
}

static enum tl_result
find (const struct agent *a, struct prover *prover)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const struct labelled *pool = &a->pools[p].is;

    for (unsigned i = 0; i < pool->n; i++)
      if (pool->disks[i].guid == prover->round.is.disk &&
          pool->leaves[i].found) {
        prover->disk = pool->disks[i];
        return TL_RESULT_DONE;
      }
  }
  return TL_RESULT_FAILED;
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
  struct trial_paths paths =
      machine_try_paths (TRIAL_WRITE, &p->disk, 0, PROOF_LIMIT);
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
check_paths (const struct agent *a, struct disk *disk)
{
  struct trial_paths paths =
      machine_try_paths (TRIAL_CHECK_KEY, disk, a->keys.own, PROOF_LIMIT);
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

static struct tl_proof_seen
take_step (struct watcher *w)
{
  const struct agent *a = w->a;
  struct prover *p = &w->prover;
  struct round *round = &p->round;

  switch (round->is.step) {
  case TL_PROOF_FIND:
    return (struct tl_proof_seen){.result = find (a, p)};
  case TL_PROOF_CONTROL:
    return (struct tl_proof_seen){.result = write_paths (p)};
  case TL_PROOF_TRY:
    return write_paths (p) == TL_RESULT_DONE
               ? send_command (a, &p->disk, RESERVATION_READ)
               : (struct tl_proof_seen){.result = TL_RESULT_FAILED};
  case TL_PROOF_JOIN:
    return send_command (a, &p->disk, RESERVATION_REGISTER);
  case TL_PROOF_PREEMPT:
    return send_command (a, &p->disk, RESERVATION_PREEMPT);
  case TL_PROOF_CHECK_PATHS:
    return (struct tl_proof_seen){.result = check_paths (a, &p->disk)};
  case TL_PROOF_RECORD:
    round->unrecorded =
        !proof_record (p, round->is.disk, tl_proof_fences (round->is.outcome));
    return (struct tl_proof_seen){.result = TL_RESULT_DONE};
  default:
    return send_command (a, &p->disk, RESERVATION_READ);
  }
}

void
proof_steps (struct watcher *w, bool serves)
{
  static const char *const commands[TL_PROOF_END] = {
      [TL_PROOF_JOIN] = ", register",
      [TL_PROOF_READ_BOTH] = ", the standby's registration",
      [TL_PROOF_PREEMPT] = ", preempt",
      [TL_PROOF_READ_ALONE] = ", preempt"};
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
    if (step == TL_PROOF_PREEMPT && p->disk.no_abort)
      snprintf (round->why, DISK_WHY, "but the disk lacks PREEMPT AND ABORT");
    if (round->is.step == TL_PROOF_RECORD && (step != TL_PROOF_TRY || why[0]))
      snprintf (round->why, DISK_WHY, "on %.63s%s%s%.150s",
                command_word (w->a->node.json, "node"), commands[step] ?: "",
                why[0] ? ": " : "", why);
  }
}
