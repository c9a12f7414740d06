/* The syntax is that of xgettok and getexportent in nfs-utils. */
#include "serve/exports.h"

#include "lib/allocate.h"
#include "lib/host.h"
#include "file/replace.h"
#include "file/mounts.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define WORD 4096

/* An option that restores a default, and the option that it undoes. */
static const char *const defaults[][2] = {
    {"ro", "rw"},
    {"sync", "async"},
    {"secure", "insecure"},
    {"wdelay", "no_wdelay"},
    {"hide", "nohide"},
    {"nocrossmnt", "crossmnt"},
    {"root_squash", "no_root_squash"},
    {"no_all_squash", "all_squash"},
    {"no_subtree_check", "subtree_check"},
    {"sec=sys", ""},
    {"mountpoint", ""}, /* these two change nothing while the pool is here */
    {"mp", ""},
    {"", ""},
};

static bool
is_break (const char *at)
{
  return at[0] == '\\' && at[1] == '\n';
}

/* The next word of the line at *TEXT; false at the end of that line. */
static bool
next_word (const char **text, char word[WORD])
{
  const char *at = *text;
  bool quoted = false;
  size_t n = 0;

  while (is_break (at) || (isspace ((unsigned char)*at) && *at != '\n'))
    at += 1 + is_break (at);
  if (*at == '#')
    at = strchrnul (at, '\n');
  for (*text = at; *at && *at != '\n' && !is_break (at) &&
                   (quoted || !isspace ((unsigned char)*at));
       at++) {
    char c = *at;

    quoted ^= c == '"';
    if (c == '"')
      continue;
    if (c == '\\' && strspn (at + 1, "01234567") >= 3) {
      c = (char)((at[1] - '0') << 6 | (at[2] - '0') << 3 | (at[3] - '0'));
      at += 3;
    }
    if (n < WORD - 1)
      word[n++] = c;
  }
  word[n] = '\0';
  n = (size_t)(at - *text);
  *text = at;
  return n > 0;
}

static int
compare (const void *a, const void *b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

static json_t *
normalize (char *options)
{
  const char **kept = allocate (strlen (options) + 1, sizeof *kept);
  char *text = allocate (strlen (options) + 3, 1), *end = stpcpy (text, ",");
  json_t *result;
  unsigned n = 0;

  for (const char *option; (option = strsep (&options, ",)"));) {
    const char *undone = option;

    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
      if (strcmp (option, defaults[i][0]) == 0)
        undone = defaults[i][1];
    for (unsigned i = n; i-- > 0;)
      if (strcmp (kept[i], undone) == 0)
        kept[i] = kept[--n];
    if (undone == option)
      kept[n++] = option;
  }
  qsort (kept, n, sizeof *kept, compare);
  for (unsigned i = 0; i < n; i++)
    end = stpcpy (stpcpy (end, kept[i]), ",");
  result = json_string_nocheck (text);
  free (kept);
  free (text);
  return result;
}

/* Of two entries for one client, exportfs takes the first. */
static void
add_client (json_t *clients, const char *common, char *word)
{
  char options[2 * WORD];
  const char *client = strsep (&word, "(");

  snprintf (options, sizeof options, "%s,%s", common, word ?: "");
  client = client[0] ? client : "*";
  if (!json_object_get (clients, client))
    json_object_set_new_nocheck (clients, client, normalize (options));
}

static void
add_line (const char **text, json_t *exports)
{
  char word[WORD], common[WORD] = "";
  bool named = false;
  json_t *clients;

  if (!next_word (text, word))
    return;
  for (size_t n = strlen (word); n > 1 && word[n - 1] == '/';)
    word[--n] = '\0';
  if (!json_object_get (exports, word))
    json_object_set_new_nocheck (exports, word, json_object ());
  clients = json_object_get (exports, word);
  while (next_word (text, word))
    if (word[0] == '-')
      snprintf (common, sizeof common, "%s", word + 1);
    else {
      add_client (clients, common, word);
      named = true;
    }
  if (!named)
    add_client (clients, common, word);
}

void
exports_find_files (glob_t *files)
{
  glob (host_path ("/etc/exports"), GLOB_NOCHECK, NULL, files);
  glob (host_path ("/etc/exports.d/*.exports"), GLOB_APPEND, NULL, files);
  for (size_t i = 0; i < files->gl_pathc; i++)
    if (strcmp (files->gl_pathv[i], host_path (ZFS_EXPORTS)) == 0)
      files->gl_pathv[i][0] = '\0';
}

void
exports_read (const char *file, json_t *exports)
{
  FILE *stream = fopen (file, "re");
  char *text = NULL;
  size_t size;

  if (!stream)
    return;
  if (getdelim (&text, &size, '\0', stream) > 0)
    for (const char *at = text; *at; at += *at == '\n')
      add_line (&at, exports);
  free (text);
  fclose (stream);
}

json_t *
exports_configured (bool of_zfs)
{
  json_t *exports = json_object ();
  glob_t files = {0};

  exports_find_files (&files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    exports_read (files.gl_pathv[i], exports);
  globfree (&files);
  if (of_zfs)
    exports_read (host_path (ZFS_EXPORTS), exports);
  return exports;
}

/* See client_gettype in nfs-utils.  A name from the peer may be forged. */
bool
exports_is_name (const char *client)
{
  struct in_addr ip;

  return strlen (client) < 256 && inet_pton (AF_INET, client, &ip) != 1 &&
         fnmatch ("?(@)[A-Za-z0-9_]*([A-Za-z0-9_.-])", client, FNM_EXTMATCH) ==
             0;
}

static bool
is_mounted (const json_t *points, const char *line)
{
  char word[WORD], real[PATH_MAX];

  return !next_word (&line, word) || json_object_get (points, word) ||
         (realpath (word, real) && json_object_get (points, real));
}

static bool
copy_mounted (FILE *from, FILE *to)
{
  struct tl_mount_table mounts =
      tl_mounts_open (host_path (TL_MOUNT_TABLE), TL_PROC_MOUNTS);
  json_t *points = json_object ();
  char *line = NULL;
  size_t size;
  bool known;

  while (tl_mounts_next (&mounts))
    json_object_set_new_nocheck (points, mounts.point, json_true ());
  known = tl_mounts_close (&mounts);
  while (known && getline (&line, &size, from) > 0)
    if (is_mounted (points, line))
      fputs (line, to);
  free (line);
  json_decref (points);
  return known && !ferror (from) && !ferror (to);
}

static bool
rewrite (void)
{
  FILE *from = fopen (host_path (ZFS_EXPORTS), "re"), *to;
  struct tl_replacement with = {.mode = 0666};
  char *text = NULL;
  size_t size;
  bool done;

  if (!from)
    return errno == ENOENT;
  to = allocated (open_memstream (&text, &size));
  done = copy_mounted (from, to);
  fclose (from);
  fclose (to);
  with.text = allocated (text);
  done = done && tl_file_replace (AT_FDCWD, host_path (ZFS_EXPORTS), &with) ==
                     TL_REPLACE_DONE;
  free (text);
  return done;
}

/* The lock is that of libshare.  A takeover does not wait for it. */
bool
exports_drop_stale (void)
{
  int lock = open (host_path (ZFS_EXPORTS ".lock"),
                   O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  bool done;

  if (lock == -1)
    return errno == ENOENT;
  done = flock (lock, LOCK_EX | LOCK_NB) == 0 && rewrite ();
  close (lock);
  return done;
}
