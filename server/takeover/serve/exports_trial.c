/* Has exportfs read the files of exports(5), without any effect.
 *
 * At a line that it cannot parse, it drops the rest of that file.  Its exit
 * status is the same for a directory that the standby lacks.  So it gets copies
 * that end in a marker, and its table shows which markers it has reached.
 */
#include "serve/serve.h"
#include "lib/allocate.h"
#include "serve/exports.h"
#include "lib/host.h"
#include "lib/run.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIMIT 10000 /* milliseconds */
#define MARKED "/proc"
#define MARKER "*.%zu.invalid"

/* Hide nfs.conf, the table in force and the kernel's caches. */
static bool
isolate (void)
{
  const char *const *hidden = WORDS ("/etc", "/var/lib/nfs", "/proc");
  FILE *names;

  if (unshare (CLONE_NEWNS) == -1 ||
      mount (NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == -1)
    return false;
  for (; *hidden; hidden++)
    if (mount ("none", *hidden, "tmpfs", 0, "mode=700") == -1)
      return false;
  names = fopen ("/etc/nsswitch.conf", "we");
  if (!names)
    return false;
  fputs ("hosts: files\n", names);
  return fclose (names) == 0 && mkdir ("/etc/exports.d", 0700) == 0;
}

/* FROM may be NULL. */
static bool
copy_marked (FILE *from, const char *path, size_t number)
{
  FILE *to = fopen (path, "we");

  if (!to)
    return false;
  for (int c; from && (c = getc (from)) != EOF;)
    putc (c, to);
  fprintf (to, "\n\n" MARKED " " MARKER "(ro,no_subtree_check)\n", number);
  return fclose (to) == 0;
}

static bool
is_reached (const json_t *table, size_t number)
{
  char client[48];

  snprintf (client, sizeof client, MARKER, number);
  return json_object_get (json_object_get (table, MARKED), client);
}

/* The line of exportfs is only quoted. */
static void
describe (const char *path, const char *output)
{
  char place[PATH_MAX];
  const char *line;

  snprintf (place, sizeof place, "%s:", path);
  line = strstr (output, place) ?: path;
  dprintf (STDOUT_FILENO,
           "exportfs stops at a bad line, and drops the exports after it; "
           "correct %.*s",
           (int)strcspn (line, "\n"), line);
}

/* In a child.  TL_REFUSED needs evidence that exportfs has worked: the marker
 * of an empty file.
 */
static int
try_files (const char *const *argv)
{
  struct run run = {.argv = argv, .limit = LIMIT};
  size_t root = strlen (host_root ());
  json_t *table = json_object ();
  glob_t files = {0};
  FILE **streams;

  exports_find_files (&files);
  streams = allocate (files.gl_pathc, sizeof (FILE *));
  for (size_t i = 0; i < files.gl_pathc; i++)
    streams[i] = fopen (files.gl_pathv[i], "re");
  if (!isolate () || !copy_marked (NULL, ZFS_EXPORTS, files.gl_pathc))
    _exit (TL_FAILED);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (streams[i] && !copy_marked (streams[i], files.gl_pathv[i] + root, i))
      _exit (TL_FAILED);
  run_one (&run);
  exports_read (EXPORTS_IN_FORCE, table);
  if (!is_reached (table, files.gl_pathc))
    _exit (TL_FAILED);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (streams[i] && !is_reached (table, i)) {
      describe (files.gl_pathv[i] + root, run.output);
      _exit (TL_REFUSED);
    }
  _exit (TL_DONE);
}

enum tl_fact
serve_exports_parse (char *why, size_t size)
{
  json_t *exports = exports_configured (false);
  bool any = json_object_size (exports) > 0;
  char file[PATH_MAX];
  struct run run = {
      .argv = WORDS (file, "-r"), .function = try_files, .limit = 2 * LIMIT};

  json_decref (exports);
  if (!any)
    return TL_YES;
  if (!serve_find_program ("exportfs", file))
    return TL_UNKNOWN;
  run_one (&run);
  snprintf (why, size, "%s", run.output);
  run_clear (&run);
  if (run.status == TL_REFUSED)
    return TL_NO;
  return run.status == TL_DONE ? TL_YES : TL_UNKNOWN;
}
