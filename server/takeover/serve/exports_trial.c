/* Has exportfs read the lines of exports(5), without any effect.
 *
 * At a line that it cannot parse, it drops the rest of that file.  Its exit
 * status is the same for a directory that the standby lacks.  So each line gets
 * a file that ends in a marker, and the table shows the markers that were read.
 */
#include "serve/serve.h"
#include "serve/exports.h"
#include "lib/run.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIMIT 10000 /* milliseconds */
#define MARKED "/proc"
#define MARKER "*.%u.invalid"

static const struct export_lines *tried; /* for the child */

/* Hide nfs.conf, the table in force and the kernel's caches, which nfs-utils
 * 2.9.1 and later flush by netlink.
 */
static bool
isolate (void)
{
  const char *const *hidden = WORDS ("/etc", "/var/lib/nfs", "/proc");
  FILE *names;

  if (unshare (CLONE_NEWNS | CLONE_NEWNET) == -1 ||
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

static bool
write_marked (const char *text, unsigned number)
{
  char path[48];

  snprintf (path, sizeof path, "/etc/exports.d/%u.exports", number);
  return serve_write (
      path, "%s\n\n" MARKED " " MARKER "(ro,no_subtree_check)\n", text, number);
}

static bool
is_reached (const json_t *table, unsigned number)
{
  char client[48];

  snprintf (client, sizeof client, MARKER, number);
  return json_object_get (json_object_get (table, MARKED), client);
}

/* In a child, which prints 1 or 0 for each line.  That needs evidence that
 * exportfs has worked: the marker of an empty file.
 */
static int
try_lines (const char *const *argv)
{
  struct run run = {.argv = argv, .limit = LIMIT};
  json_t *table = json_object ();

  if (!isolate () || !write_marked ("", tried->n))
    _exit (TL_FAILED);
  for (unsigned i = 0; i < tried->n; i++)
    if (!write_marked (tried->at[i].text, i))
      _exit (TL_FAILED);
  run_one (&run);
  exports_read ("/var/lib/nfs/etab", table);
  if (!is_reached (table, tried->n))
    _exit (TL_FAILED);
  for (unsigned i = 0; i < tried->n; i++)
    dprintf (STDOUT_FILENO, "%d", is_reached (table, i));
  _exit (TL_DONE);
}

void
exports_try (struct export_lines *all)
{
  char file[PATH_MAX];
  struct run run = {
      .argv = WORDS (file, "-r"), .function = try_lines, .limit = 2 * LIMIT};

  tried = all;
  if (all->n > 0 && serve_find_program ("exportfs", file) &&
      run_one (&run) == TL_DONE && run.length == all->n)
    for (unsigned i = 0; i < all->n; i++)
      all->at[i].bad = run.output[i] == '0';
  run_clear (&run);
}

void
exports_describe (const struct export_line *line, char *text, size_t size)
{
  int length = (int)strcspn (line->text, "\r\n");

  if (strcmp (line->file, ZFS_EXPORTS) == 0)
    snprintf (text, size,
              "exportfs rejects the sharenfs of %.100s; correct it with zfs "
              "set; its line is: %.*s",
              line->directory, length, line->text);
  else
    snprintf (text, size, "exportfs rejects line %u of %s; %s: %.*s",
              line->number, line->file,
              line->text[length] == '\r' ? "remove its carriage return"
                                         : "correct it",
              length, line->text);
}
