/* The changes, and the words of the refusals.  Except for the two files, each
 * change is a command that an administrator could type, with all its guards.
 */
#include "setup/setup.h"

#include "file/file.h"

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
    GIVE_UP (
        TL_REFUSED,
        "the volume %s belongs to a pool already; give another name=", volume);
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
        "(with a root on ZFS, first read \"Root on ZFS\" in twinlog-zfs(7))",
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

/* The file appears whole or not at all, and replaces nothing. */
static void
write_file (const struct setup_job *job, const char *path,
            enum tl_setup_step step)
{
  char fresh[PATH_MAX + 8], why[TL_WHY];
  FILE *stream;
  int directory;

  snprintf (fresh, sizeof fresh, "%s.setup", path);
  unlink (fresh); /* of an interrupted run */
  stream = fopen (fresh, "wxe");
  if (!stream)
    GIVE_UP (TL_FAILED, "cannot create %s: %m", fresh);
  if (step == TL_SETUP_NAME)
    fprintf (stream, "%s\n", job->name);
  else
    lines_print (job, "", stream);
  if (fflush (stream) != 0 || ferror (stream) ||
      fsync (fileno (stream)) == -1 || link (fresh, path) == -1) {
    command_complain (TL_FAILED, "cannot create %s: %m", path);
    unlink (fresh);
    exit (TL_FAILED);
  }
  fclose (stream);
  unlink (fresh);
  directory = tl_file_directory (path, why);
  if (directory == -1 || fsync (directory) == -1)
    GIVE_UP (TL_FAILED, "cannot flush the directory of %s: %m", path);
  close (directory);
}

/* ---- The commands ---- */

struct step_words {
  const char *argv[9];
};

/* Valid until the next call. */
static struct step_words
words_of (const struct setup_job *job, enum tl_setup_step step)
{
  static char node[128], pools[128], device[PATH_MAX];

  snprintf (node, sizeof node, "twinlog@%s", job->volume);
  snprintf (pools, sizeof pools, "twinlog-pools@%s", job->volume);
  snprintf (device, sizeof device, "%s", host_path (SETUP_DEVICE, job->volume));
  switch (step) {
  case TL_SETUP_INIT:
    return (struct step_words){{"twinlog", "arbiter", "init", job->volume}};
  case TL_SETUP_UNITS:
    return (struct step_words){{"systemctl", "enable", "--now", node, pools}};
  case TL_SETUP_CREATE:
    return (struct step_words){{"twinlog", "create", job->volume}};
  default:
    /* The sectors of a log need not match those of the pool's disks. */
    if (job->compares_sectors)
      return (struct step_words){{"zpool", "add", "--allow-ashift-mismatch",
                                  "-o", "ashift=12", job->pool, "log", device}};
    return (struct step_words){
        {"zpool", "add", "-o", "ashift=12", job->pool, "log", device}};
  }
}

void
setup_show_step (const struct setup_job *job, const char *indent,
                 enum tl_setup_step step)
{
  struct step_words words = words_of (job, step);

  if (step == TL_SETUP_NAME)
    printf ("%swrite \"%s\" into %s", indent, job->name,
            host_path (TL_NODE_FILE));
  else if (step == TL_SETUP_FILE)
    printf ("%swrite %s", indent, job->file);
  else
    for (unsigned i = 0; words.argv[i]; i++)
      setup_print_word (i ? " " : indent, words.argv[i]);
  putchar ('\n');
}

/* The command outlives an interruption: half an init could not be resumed. */
static void
run_step (const struct setup_job *job, enum tl_setup_step step)
{
  struct step_words words = words_of (job, step);
  struct run run = {.argv = words.argv,
                    .limit = 10 * (int64_t)SETUP_LIMIT,
                    .patient = true,
                    .keep_fd = job->lock};
  int status = run_one (&run);

  if (status != 0)
    fputs (run.output, stderr);
  run_clear (&run);
  if (status == 0)
    return;
  if (step == TL_SETUP_UNITS)
    GIVE_UP (TL_FAILED, "the units did not start; see journalctl -u "
                        "'twinlog*', and run this again");
  if (step == TL_SETUP_ADD)
    GIVE_UP (TL_FAILED,
             "zpool did not add the log; correct the cause (for sector sizes, "
             "see twinlog-zfs(7)), and run this again");
  GIVE_UP (status == TL_REFUSED ? TL_REFUSED : TL_FAILED,
           "this step did not finish; correct the cause, and run this again");
}

void
setup_take_step (struct setup_job *job, enum tl_setup_step step)
{
  setup_show_step (job, "+ ", step);
  if (step == TL_SETUP_NAME) {
    write_file (job, host_path (TL_NODE_FILE), step);
    job->facts.named = true;
  } else if (step == TL_SETUP_FILE) {
    mkdir (host_path (TL_CONFIG_DIRECTORY), 0755);
    if (lines_have_command (&job->lines))
      umask (077); /* a command may hold a password */
    write_file (job, job->file, step);
    umask (022);
    job->facts.file = true;
  } else {
    run_step (job, step);
    setup_look (job);
  }
}
