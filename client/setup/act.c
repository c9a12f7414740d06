/* The question, and the means of a change: files and commands. */
#include "setup/setup.h"
#include "serve/serve.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>

void
setup_ask (void)
{
  char line[64] = "", answer[8] = "";

  fputs ("Make these changes? [y/N] ", stdout);
  fflush (stdout);
  if (fgets (line, sizeof line, stdin))
    sscanf (line, "%7s", answer);
  if (!line[0] || !isatty (STDIN_FILENO))
    putchar ('\n');
  if (strcasecmp (answer, "y") != 0 && strcasecmp (answer, "yes") != 0)
    GIVE_UP (TL_FAILED, "nothing was changed%s",
             line[0] ? "" : "; in a script, add --yes");
}

/* ---- Files ---- */

bool
setup_exists (const char *path)
{
  struct stat file;

  return lstat (path, &file) == 0 || errno != ENOENT;
}

static void
flush_directory (const char *path, int (*flush) (int fd))
{
  char why[TL_WHY];
  AUTO_CLOSE int directory = tl_file_directory (path, why);

  if (directory == -1 && errno == ENOENT)
    return;
  if (directory == -1 || flush (directory) == -1)
    GIVE_UP (TL_FAILED, "cannot flush the directory of %s: %m", path);
}

void
setup_write (const char *path, const char *text, bool replaces)
{
  char fresh[PATH_MAX + 8];
  FILE *stream;

  snprintf (fresh, sizeof fresh, "%s.setup", path);
  unlink (fresh); /* of an interrupted run */
  stream = fopen (fresh, "wxe");
  if (!stream)
    GIVE_UP (TL_FAILED, "cannot create %s: %m", fresh);
  if (fputs (text, stream) == EOF || fflush (stream) != 0 ||
      fsync (fileno (stream)) == -1 ||
      (replaces ? rename : link) (fresh, path) == -1) {
    command_complain (TL_FAILED, "cannot create %s: %m", path);
    unlink (fresh);
    exit (TL_FAILED);
  }
  fclose (stream);
  unlink (fresh);
  flush_directory (path, fsync);
}

void
setup_write_pending (struct setup_job *job)
{
  mkdir (host_path (TL_CONFIG_DIRECTORY), 0755);
  setup_write (host_path (SERVE_PENDING, job->volume), lines_head (job), true);
  job->facts.pending = true;
}

void
setup_delete (const char *stem, const char *pattern)
{
  char whole[3 * PATH_MAX], *end = whole;
  AUTO (globfree) glob_t found = {0};

  for (size_t i = 0; stem[i] && i < PATH_MAX; i++) {
    if (strchr ("*?[]{},\\", stem[i]))
      *end++ = '\\';
    *end++ = stem[i];
  }
  snprintf (end, PATH_MAX, "%s", pattern);
  glob (whole, GLOB_BRACE | GLOB_NOSORT, NULL, &found);
  for (size_t i = 0; i < found.gl_pathc; i++) {
    const char *path = found.gl_pathv[i];

    if (tl_file_remove (path, 0) == 0)
      flush_directory (path, fsync);
    else if (errno == EISDIR)
      tl_file_remove (path, AT_REMOVEDIR);
    else if (errno != ENOENT)
      GIVE_UP (TL_FAILED, "cannot delete %s: %m", path);
  }
}

/* ---- Commands ---- */

void
setup_print_words (const char *indent, const char *const *argv)
{
  for (unsigned i = 0; argv[i]; i++)
    setup_print_word (i ? " " : indent, argv[i]);
  putchar ('\n');
}

/* systemctl flushes none of its links. */
int
setup_run (const struct setup_job *job, const char *const *argv)
{
  struct run run = {.argv = argv,
                    .limit = 10 * (int64_t)SETUP_LIMIT,
                    .patient = true,
                    .keep_fd = job->lock};

  if (run_one (&run) != 0)
    fputs (run.output, stderr);
  run_clear (&run);
  if (strcmp (argv[1], "enable") == 0 || strcmp (argv[1], "disable") == 0)
    flush_directory (host_path ("/etc/systemd/system"), syncfs);
  return run.status;
}

void
setup_do (const struct setup_job *job, const char *const *argv)
{
  setup_print_words ("+ ", argv);
  if (setup_run (job, argv) != 0)
    GIVE_UP (TL_FAILED,
             "this step did not finish; correct the cause, and run this again");
}

bool
setup_unit_is (const char *question, const char *unit)
{
  return run_succeeds (SETUP_LIMIT, WORDS ("systemctl", question, unit));
}
