/* The changes, and the words of the refusals.  Except for the files, each
 * change is a command that an administrator could type, with all its guards.
 */
#include "setup/setup.h"
#include "serve/exports.h"
#include "serve/serve.h"

#include <errno.h>
#include <sys/stat.h>

void
setup_refuse (const struct setup_job *job, enum tl_setup_step refusal)
{
  const char *pool = job->pool, *volume = job->volume;
  char clean[SETUP_LINE];

  switch (refusal) {
  case TL_SETUP_LOG_LOST:
    GIVE_UP (TL_REFUSED,
             "%s has its log on %s, but this node has no record of that "
             "volume; a new volume would be blank, so see twinlog-recovery(7)",
             pool, volume);
  case TL_SETUP_FILE_LOST:
    GIVE_UP (TL_REFUSED,
             "the volume %s exists, but %s is missing; restore the file from "
             "the peer or a backup",
             volume, job->file);
  case TL_SETUP_OTHER_LOG:
    GIVE_UP (TL_REFUSED,
             "%s has the log %s, and ZFS would spread its writes over both "
             "logs; remove that log first, with zpool remove",
             pool, job->other_log);
  case TL_SETUP_TAKEN:
    GIVE_UP (TL_REFUSED,
             "the volume %s belongs to a pool already; give another name=, or "
             "for NFS see " SERVE_SEVERAL_POOLS,
             volume);
  case TL_SETUP_BAD_ARBITER:
    GIVE_UP (TL_REFUSED, "the arbiter is not usable: %s",
             control_clean (job->arbiter_problem, clean, sizeof clean));
  case TL_SETUP_OLD_ARBITER:
    GIVE_UP (TL_REFUSED,
             "the arbiter has the record of a volume %s that this node does "
             "not know; use another arbiter, or see twinlog-recovery(7)",
             volume);
  case TL_SETUP_NOT_FIRST:
    GIVE_UP (TL_FAILED,
             "the arbiter disks are blank; run twinlog setup first on the "
             "machine that has imported %s",
             pool);
  case TL_SETUP_NOT_PRIMARY:
    GIVE_UP (TL_FAILED,
             "the peer is Primary, but %s is imported here; run systemctl "
             "restart twinlog-pools@%s on the peer, and then this again",
             pool, volume);
  case TL_SETUP_SAME_HOST_ID:
    GIVE_UP (
        TL_REFUSED,
        "the machine that has %s has the same host id, so ZFS would not "
        "refuse a second import; run zgenhostid -f here, and then this again "
        "(with a root on ZFS, first read \"Root on ZFS\" in twinlog-guide(7))",
        pool);
  default:
    GIVE_UP (TL_FAILED,
             "zpool status fails, or the state file is unreadable; see twinlog "
             "check %s",
             volume);
  }
}

enum tl_setup_step
setup_next (const struct setup_job *job)
{
  enum tl_setup_step step = tl_setup_next (&job->facts);

  if (step > TL_SETUP_DONE)
    setup_refuse (job, step);
  return step;
}

/* ---- The files ---- */

static void
write_name (struct setup_job *job)
{
  char line[TL_NAME_SIZE + 1];

  snprintf (line, sizeof line, "%s\n", job->name);
  setup_write (host_path (TL_NODE_FILE), line, false);
  job->facts.named = true;
}

static void
write_lines (struct setup_job *job)
{
  char *text = NULL;
  size_t length;
  FILE *stream = allocated (open_memstream (&text, &length));

  fputs (lines_head (job), stream);
  lines_print (job, "", stream);
  fclose (stream);
  if (lines_have_command (&job->lines))
    umask (077); /* a command may hold a password */
  setup_write (job->file, allocated (text), job->corrects);
  umask (022);
  free (text);
  job->facts.file = true;
  job->corrects = false;
}

static void
require_no_volume (struct setup_job *job)
{
  setup_look_at_state (job);
  if (!tl_setup_may_correct (&job->facts))
    GIVE_UP (TL_REFUSED,
             "the volume has been created meanwhile, so %s stays; run twinlog "
             "setup %s",
             job->file, SHELL_WORD (job->pool));
}

/* The peer's setup can create the volume for as long as the node runs. */
static void
stop_for_correction (struct setup_job *job)
{
  require_no_volume (job);
  setup_do (job, WORDS ("systemctl", "stop", job->pools_unit, job->node_unit));
  require_no_volume (job);
}

/* With the pool, the agent replaces the NFS server in one go. */
static void
hand_over (struct setup_job *job)
{
  if (!serve_end_pending (job->volume))
    GIVE_UP (TL_FAILED, "cannot remove " SERVE_PENDING ": %m", job->volume);
  job->facts.pending = false;
  if (job->facts.imported != TL_YES && job->parameters.config.serve_nfs)
    setup_do (job, WORDS ("twinlog-serve", "prepare-nfs", job->file));
}

/* ---- The commands ---- */

struct step_words {
  const char *argv[9];
};

/* Valid until the next call. */
static struct step_words
words_of (const struct setup_job *job, enum tl_setup_step step)
{
  static char device[PATH_MAX];

  snprintf (device, sizeof device, "%s", host_path (SETUP_DEVICE, job->volume));
  switch (step) {
  case TL_SETUP_INIT:
    return (struct step_words){{"twinlog", "arbiter", "init", job->volume}};
  case TL_SETUP_UNITS:
    return (struct step_words){
        {"systemctl", "enable", "--now", job->node_unit, job->pools_unit}};
  case TL_SETUP_CREATE:
    return (struct step_words){{"twinlog", "create", job->volume}};
  case TL_SETUP_RENEW:
    return (struct step_words){{"twinlog", "promote", job->volume, "--force"}};
  default:
    /* The sectors of a log need not match those of the pool's disks. */
    if (job->compares_sectors)
      return (struct step_words){{"zpool", "add", "--allow-ashift-mismatch",
                                  "-o", "ashift=12", job->pool, "log", device}};
    return (struct step_words){
        {"zpool", "add", "-o", "ashift=12", job->pool, "log", device}};
  }
}

/* systemd would unmount a dataset whose key its generated unit has not loaded.
 */
static void
show_mount_list (const struct setup_job *job, const char *indent)
{
  if (setup_exists (host_path (ZFS_MOUNT_LIST, job->pool)))
    printf ("%smove " ZFS_MOUNT_LIST " out of zfs-mount-generator's way\n",
            indent, job->pool);
}

void
setup_move_mount_list (const struct setup_job *job, bool back)
{
  char list[PATH_MAX], aside[PATH_MAX];

  snprintf (list, sizeof list, "%s", host_path (ZFS_MOUNT_LIST, job->pool));
  snprintf (aside, sizeof aside, "%s",
            host_path (ZFS_MOUNT_LIST_ASIDE, job->pool));
  if ((back ? rename (aside, list) : rename (list, aside)) == -1 &&
      errno != ENOENT)
    GIVE_UP (TL_FAILED, "cannot move %s: %m", back ? aside : list);
}

void
setup_show_step (const struct setup_job *job, const char *indent,
                 enum tl_setup_step step)
{
  struct step_words words = words_of (job, step);

  if (step == TL_SETUP_UNITS)
    show_mount_list (job, indent);
  if (step == TL_SETUP_NAME)
    printf ("%swrite \"%s\" into %s\n", indent, job->name,
            host_path (TL_NODE_FILE));
  else if (step == TL_SETUP_FILE)
    printf ("%s%s %s\n", indent, job->corrects ? "replace" : "write",
            job->file);
  else if (step == TL_SETUP_HANDOVER)
    printf ("%shand %s over to twinlog\n", indent,
            job->parameters.config.serve_nfs ? "NFS" : "the pool");
  else
    setup_print_words (indent, words.argv);
}

static void
run_step (const struct setup_job *job, enum tl_setup_step step)
{
  struct step_words words = words_of (job, step);
  int status = setup_run (job, words.argv);

  if (status == 0)
    return;
  if (step == TL_SETUP_UNITS)
    GIVE_UP (TL_FAILED, "the units did not start; see journalctl -u "
                        "'twinlog*', and run this again");
  if (step == TL_SETUP_ADD)
    GIVE_UP (TL_FAILED,
             "zpool did not add the log; correct the cause (for sector sizes, "
             "see twinlog-guide(7)), and run this again");
  GIVE_UP (status == TL_REFUSED ? TL_REFUSED : TL_FAILED,
           "this step did not finish; correct the cause, and run this again");
}

void
setup_take_step (struct setup_job *job, enum tl_setup_step step)
{
  if (job->corrects)
    stop_for_correction (job);
  else if (!job->facts.file && !job->facts.pending)
    setup_write_pending (job);
  if (step == TL_SETUP_UNITS)
    setup_pin (job);
  if (step == TL_SETUP_ADD)
    setup_create_nfs_dataset (job, false);
  setup_show_step (job, "+ ", step);
  if (step == TL_SETUP_UNITS)
    setup_move_mount_list (job, false);
  if (step == TL_SETUP_NAME)
    write_name (job);
  else if (step == TL_SETUP_FILE)
    write_lines (job);
  else if (step == TL_SETUP_HANDOVER)
    hand_over (job);
  else {
    run_step (job, step);
    setup_look (job);
  }
}
