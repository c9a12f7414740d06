/* The syntax is that of xgettok and getexportent in nfs-utils. */
#include "serve/exports.h"

#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "file/replace.h"
#include "file/mounts.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdcountof.h>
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

static bool
is_by_flavor (const char *option)
{
  return strncmp (option, "sec=", 4) == 0 || strcmp (option, "ro") == 0 ||
         strcmp (option, "rw") == 0 || strstr (option, "_squash");
}

static json_t *
normalize (const char *typed)
{
  size_t length = strlen (typed);
  AUTO_FREE const char **kept = allocate (length + 1, sizeof *kept);
  AUTO_FREE char *copy = allocated (strdup (typed));
  char *rest = copy;
  AUTO_FREE char *text = allocate (2 * length + 5, 1);
  char *end = stpcpy (text, ",");
  AUTO_FREE char *rights = allocate (length + 2, 1);
  char *last = rights;
  unsigned n = 0, flavors = 0;

  for (const char *option; (option = strsep (&rest, ",)"));) {
    const char *undone = option;

    flavors += strncmp (option, "sec=", 4) == 0;
    if (is_by_flavor (option))
      last = stpcpy (stpcpy (last, " "), option);
    for (size_t i = 0; i < countof (defaults); i++)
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
  stpcpy (end, flavors > 1 ? rights : "");
  return json_string_nocheck (text);
}

/* Of two entries for one client, exportfs takes the first. */
static void
add_client (json_t *clients, const char *common, char *word)
{
  char options[2 * WORD];
  const char *client = strsep (&word, "("), *own = strsep (&word, ")") ?: "";

  snprintf (options, sizeof options, "%s%s%s", common,
            common[0] && own[0] ? "," : "", own);
  client = client[0] ? client : "*";
  if (!json_object_get (clients, client))
    json_object_set_new_nocheck (clients, client,
                                 json_string_nocheck (options));
}

static struct export_line
parse_line (const char **text)
{
  const char *start = *text;
  char word[WORD], common[WORD] = "";
  bool named = !next_word (text, word);
  struct export_line line = {.clients = json_object ()};

  for (size_t n = strlen (word); n > 1 && word[n - 1] == '/';)
    word[--n] = '\0';
  line.directory = allocated (strdup (word));
  while (next_word (text, word))
    if (word[0] == '-')
      snprintf (common + strlen (common), sizeof common - strlen (common),
                "%s%s", common[0] ? "," : "", word + 1);
    else {
      add_client (line.clients, common, word);
      named = true;
    }
  if (!named)
    add_client (line.clients, common, word);
  line.text = allocated (strndup (start, (size_t)(*text - start)));
  return line;
}

/* A link into a pool leads nowhere until its dataset is mounted. */
static void
read_lines (const char *path, const char *file, struct export_lines *all)
{
  AUTO_FCLOSE FILE *stream = fopen (path, "re");
  AUTO_FREE char *text = NULL;
  unsigned number = 1;
  size_t size;

  if (!stream && faccessat (AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
    struct export_line *line = APPEND (all->at, all->n);

    *line = parse_line (&(const char *){""});
    line->file = allocated (strdup (file));
  }
  if (stream && getdelim (&text, &size, '\0', stream) > 0)
    for (const char *at = text, *start; *(start = at); at += *at == '\n') {
      if (strchr ("#\n", at[strspn (at, " \t")]))
        at = strchrnul (at, '\n');
      else {
        struct export_line *line = APPEND (all->at, all->n);

        *line = parse_line (&at);
        line->file = allocated (strdup (file));
        line->number = number;
      }
      for (; start <= at; start++)
        number += *start == '\n';
    }
}

static int
by_version (const void *a, const void *b)
{
  return strverscmp (*(const char *const *)a, *(const char *const *)b);
}

struct export_lines
exports_lines (bool of_zfs)
{
  struct export_lines all = {0};
  AUTO (globfree) glob_t files = {0};

  glob (host_path ("/etc/exports"), GLOB_NOCHECK, NULL, &files);
  glob (host_path ("/etc/exports.d/*.exports"), GLOB_APPEND, NULL, &files);
  qsort (files.gl_pathv, files.gl_pathc, sizeof *files.gl_pathv, by_version);
  for (size_t i = 0; i < files.gl_pathc; i++) {
    const char *file = files.gl_pathv[i] + strlen (host_root ());

    if (strcmp (file, OWN_EXPORTS) != 0 &&
        (of_zfs || strcmp (file, ZFS_EXPORTS) != 0))
      read_lines (files.gl_pathv[i], file, &all);
  }
  return all;
}

void
exports_clear (struct export_lines *all)
{
  FOR_EXPORT_LINES (line, all) {
    free (line->file);
    free (line->text);
    free (line->directory);
    json_decref (line->clients);
  }
  free (all->at);
}

void
exports_add (json_t *exports, const struct export_line *line)
{
  const char *client;
  json_t *options;

  json_object_foreach (line->clients, client, options) {
    json_t *clients = json_object_get (exports, line->directory);

    if (!clients)
      json_object_set_new_nocheck (exports, line->directory,
                                   clients = json_object ());
    if (!json_object_get (clients, client))
      json_object_set_new_nocheck (clients, client,
                                   normalize (json_string_value (options)));
  }
}

/* Uses ALL up. */
static json_t *
add_all (json_t *exports, struct export_lines all, bool by_real_path)
{
  FOR_EXPORT_LINES (line, &all) {
    struct export_line copy = *line;
    char real[PATH_MAX];

    if (by_real_path && realpath (line->directory, real))
      copy.directory = real;
    exports_add (exports, &copy);
  }
  exports_clear (&all);
  return exports;
}

void
exports_read (const char *file, json_t *exports)
{
  struct export_lines all = {0};

  read_lines (file, file, &all);
  add_all (exports, all, false);
}

json_t *
exports_configured (bool of_zfs)
{
  return add_all (json_object (), exports_lines (of_zfs), false);
}

json_t *
exports_by_real_path (void)
{
  return add_all (json_object (), exports_lines (true), true);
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
  struct tl_mount_table mounts = tl_mounts_open (host_path (TL_MOUNT_TABLE));
  json_auto_t *points = json_object ();
  AUTO_FREE char *line = NULL;
  size_t size;
  bool known;

  while (tl_mounts_next (&mounts))
    if (strcmp (mounts.type, "zfs") == 0)
      json_object_set_new_nocheck (points, mounts.point, json_true ());
  known = tl_mounts_close (&mounts);
  while (known && getline (&line, &size, from) > 0)
    if (is_mounted (points, line))
      fputs (line, to);
  return known && !ferror (from) && !ferror (to);
}

static bool
rewrite (void)
{
  AUTO_FCLOSE FILE *from = fopen (host_path (ZFS_EXPORTS), "re");
  FILE *to;
  struct tl_replacement with = {.mode = 0666};
  AUTO_FREE char *text = NULL;
  size_t size;
  bool done;

  if (!from)
    return errno == ENOENT;
  to = allocated (open_memstream (&text, &size));
  done = copy_mounted (from, to);
  fclose (to);
  with.text = allocated (text);
  return done && tl_file_replace (AT_FDCWD, host_path (ZFS_EXPORTS), &with) ==
                     TL_REPLACE_DONE;
}

/* The lock is that of libshare.  A takeover does not wait for it. */
bool
exports_drop_stale (void)
{
  AUTO_CLOSE int lock = open (host_path (ZFS_EXPORTS ".lock"),
                              O_RDWR | O_CREAT | O_CLOEXEC, 0600);

  if (lock == -1)
    return errno == ENOENT;
  return flock (lock, LOCK_EX | LOCK_NB) == 0 && rewrite ();
}
