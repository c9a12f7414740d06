/* What would keep a pool busy after a move has stopped the services.  A false
 * alarm refuses a good move, so any doubt means no.  A file on the pool or on
 * NFS may hang, so only the kernel's names and numbers for it are used.
 */
#include "machine/here.h"
#include "attach/device.h"
#include "file/mounts.h"
#include "serve/units.h"
#include "lib/cleanup.h"

#include <fts.h>
#include <glob.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

/* Milliseconds. */
#define LASTS 3000 /* a holder must be there at each look in this time */
#define PAUSE 500

#define WHO 256

struct mounts {
  struct mounted {
    unsigned id, parent;
    dev_t device;
    bool ours;
    char *point, *source;
  } *at;
  unsigned n;
};

struct search {
  const char *pool;
  struct mounts mounts;
  json_t *devices; /* what each /dev/zdN or device of the log is */
  json_t *found;   /* a clause for each holder */
  struct stopped_units stopped;
};

static bool
is_dataset (const struct search *s, const char *name)
{
  size_t length = strlen (s->pool);

  return strncmp (name, s->pool, length) == 0 && strchr ("/@", name[length]);
}

/* Empty if PATH is no link. */
static const char *
link_of (const char *path, char target[PATH_MAX])
{
  ssize_t n = readlink (path, target, PATH_MAX - 1);

  target[n < 0 ? 0 : n] = '\0';
  return target;
}

static glob_t
matches (const char *pattern)
{
  glob_t paths = {0};

  glob (pattern, GLOB_NOSORT, NULL, &paths);
  return paths;
}

/* Always true, to end a search. */
static bool __attribute__ ((format (printf, 2, 3)))
say (char clause[WHO], const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (clause, WHO, format, arguments);
  va_end (arguments);
  return true;
}

/* ---- What belongs to the pool ---- */

static struct mounts
read_mounts (const struct search *s, const char *pid)
{
  struct tl_mount_table t =
      tl_mounts_open (host_path ("/proc/%s/mountinfo", pid));
  struct mounts all = {0};

  while (tl_mounts_next (&t))
    *APPEND (all.at, all.n) =
        (struct mounted){.id = t.id,
                         .parent = t.parent,
                         .device = t.device,
                         .ours = is (t.type, "zfs") && is_dataset (s, t.source),
                         .point = allocated (strdup (t.point)),
                         .source = allocated (strdup (t.source))};
  tl_mounts_close (&t);
  return all;
}

static void
clear_mounts (struct mounts all)
{
  for (unsigned i = 0; i < all.n; i++) {
    free (all.at[i].point);
    free (all.at[i].source);
  }
  free (all.at);
}

/* By its name.  Of stacked mounts, the last is on top. */
static bool
is_on_pool (struct mounts all, const char *path)
{
  const struct mounted *best = NULL;

  for (unsigned i = 0; i < all.n && path[0] == '/'; i++)
    if ((is (path, all.at[i].point) || host_is_below (path, all.at[i].point)) &&
        (!best || strlen (all.at[i].point) >= strlen (best->point)))
      best = &all.at[i];
  return best && best->ours;
}

static bool
is_pool_mount (struct mounts all, unsigned long id)
{
  for (unsigned i = 0; i < all.n; i++)
    if (all.at[i].id == id)
      return all.at[i].ours;
  return false;
}

/* Only udev's links tell the pool of a zvol without opening the zvol. */
static void
find_zvols (struct search *s)
{
  char top[PATH_MAX], target[PATH_MAX], node[WHO], what[WHO];
  const FTSENT *entry;
  FTS *tree;

  snprintf (top, sizeof top, "%s", host_path ("/dev/zvol/%s", s->pool));
  tree = fts_open ((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
  while (tree && (entry = fts_read (tree)))
    if (link_of (entry->fts_path, target)[0]) {
      const char *name = entry->fts_path + strlen (top) - strlen (s->pool);

      say (node, "/dev/%s", basename (target));
      say (what, "the zvol %s", name);
      json_object_set_new_nocheck (s->devices, node,
                                   json_string_nocheck (what));
    }
  if (tree)
    fts_close (tree);
}

/* A user of the log's device lets the export succeed, but not the detach. */
static void
find_log_device (struct search *s)
{
  char target[PATH_MAX], node[WHO];
  const char *disk = basename (
      here.plain_device ? here.log_device : link_of (here.log_device, target));
  AUTO (globfree) glob_t nodes = {0};

  if (disk[0])
    glob (host_path ("/dev/%s{,p*}", disk), GLOB_BRACE, NULL, &nodes);
  for (size_t i = 0; i < nodes.gl_pathc; i++) {
    say (node, "/dev/%s", basename (nodes.gl_pathv[i]));
    json_object_set_new (s->devices, node,
                         json_sprintf ("the log device %s", node));
  }
}

static const char *
device_at (const struct search *s, const char *path)
{
  return string_in (s->devices, path);
}

/* ---- Processes: after true, USE or PATH has the evidence ---- */

static bool
replicates (const struct search *s, const char *pid, char use[WHO])
{
  char line[4096], call[16];
  ssize_t n =
      host_text (host_path ("/proc/%s/cmdline", pid), line, sizeof line);
  const char *verb = line + strlen (line) + 1, *dataset = NULL;

  if (verb >= line + n ||
      !(is (verb, "send") || is (verb, "recv") || is (verb, "receive")))
    return false;
  for (const char *word = verb; (word += strlen (word) + 1) < line + n;)
    dataset = is_dataset (s, word) ? word : dataset;
  /* A receive holds nothing while it waits for the start of its stream. */
  host_line (host_path ("/proc/%s/syscall", pid), call, sizeof call);
  say (use, "%d ", SYS_read);
  return dataset && strncmp (call, use, strlen (use)) != 0 &&
         say (use, "(zfs %s) %s %s", verb,
              is (verb, "send") ? "reads" : "writes", dataset);
}

/* The mount's ID exposes a file that a dataset merely hides. */
static bool
has_open (const struct search *s, struct mounts view, const char *pid,
          char path[PATH_MAX])
{
  AUTO (globfree) glob_t fds = matches (host_path ("/proc/%s/fd/*", pid));
  bool has = false;

  for (size_t i = 0; i < fds.gl_pathc && !has; i++) {
    char info[256];
    const char *id;

    if (device_at (s, link_of (fds.gl_pathv[i], path)))
      has = say (path, "%s", device_at (s, path));
    else if (is_on_pool (view, path)) {
      host_text (
          host_path ("/proc/%s/fdinfo/%s", pid, basename (fds.gl_pathv[i])),
          info, sizeof info);
      id = strstr (info, "mnt_id:");
      has =
          id && is_pool_mount (view, strtoul (strchr (id, ':') + 1, NULL, 10));
    }
  }
  return has;
}

/* This includes the process's program. */
static bool
has_mapped (struct mounts view, const char *pid, char path[PATH_MAX])
{
  AUTO_FCLOSE FILE *maps = fopen (host_path ("/proc/%s/maps", pid), "re");
  char line[PATH_MAX];
  unsigned high, low;
  bool has = false;

  while (maps && !has && fgets (line, sizeof line, maps))
    if (sscanf (line, "%*s %*s %*s %x:%x %*s %255[^\n]", &high, &low, path) ==
        3)
      for (unsigned i = 0; i < view.n; i++)
        has |= view.at[i].ours && view.at[i].device == makedev (high, low);
  return has;
}

static void
search_process (struct search *s, const char *pid, const char *own_space)
{
  char comm[32], path[PATH_MAX], groups[4096], use[WHO], who[WHO];
  struct mounts view = s->mounts, other = {0};
  bool holds;

  if (!link_of (host_path ("/proc/%s/root", pid), path)[0])
    return;
  /* In another namespace, the mounts of a chroot do not match its paths. */
  if (!is (link_of (host_path ("/proc/%s/ns/mnt", pid), groups), own_space))
    view = other = is (path, "/") ? read_mounts (s, pid) : other;
  host_line (host_path ("/proc/%s/comm", pid), comm, sizeof comm);
  holds = is (comm, "zfs") && replicates (s, pid, use);
  if (!holds &&
      (is_on_pool (view, path) ||
       is_on_pool (view, link_of (host_path ("/proc/%s/cwd", pid), path)) ||
       has_open (s, view, pid, path) || has_mapped (view, pid, path)))
    holds = say (use, "(%s) uses %s", comm, path);
  clear_mounts (other);
  if (!holds || device_user_is_udev (comm) ||
      host_text (host_path ("/proc/%s/cgroup", pid), groups, sizeof groups) <
          0 ||
      units_may_stop (&s->stopped, comm, groups))
    return;
  say (who, "process %s %s", pid, use);
  json_object_set_new_nocheck (s->found, pid, json_string_nocheck (who));
}

/* ---- Holders in the kernel ---- */

/* An export unmounts only the pool's own datasets, with their bind mounts and
 * snapshots.  Linux refuses to unmount the parent of any other mount.
 */
static bool
has_mount (const struct search *s, char who[WHO])
{
  for (unsigned i = 0; i < s->mounts.n; i++) {
    const struct mounted *m = &s->mounts.at[i];

    if (device_at (s, m->source))
      return say (who, "%s is mounted from %s", m->point,
                  device_at (s, m->source));
    if (!m->ours && is_pool_mount (s->mounts, m->parent))
      return say (who, "%s is mounted from %s inside a dataset", m->point,
                  m->source);
  }
  return false;
}

static bool
has_stacked (const struct search *s, char who[WHO])
{
  char swaps[4096], word[WHO];
  const char *node;
  json_t *name;
  bool has = false;

  host_text (host_path ("/proc/swaps"), swaps, sizeof swaps);
  json_object_foreach (s->devices, node, name) {
    AUTO (globfree)
    glob_t above =
        matches (host_path ("/sys/class/block/%s/holders/*", basename (node)));

    say (word, "\n%s ", node);
    if (above.gl_pathc || strstr (swaps, word))
      has = say (who, "%s uses %s",
                 above.gl_pathc ? basename (above.gl_pathv[0]) : "swap",
                 json_string_value (name));
  }
  return has;
}

static bool
has_loop (const struct search *s, char who[WHO])
{
  AUTO (globfree) glob_t loops = matches (host_path ("/sys/block/loop*"));
  char file[PATH_MAX];
  bool has = false;

  for (size_t i = 0; i < loops.gl_pathc && !has; i++) {
    const char *name = basename (loops.gl_pathv[i]);

    host_line (host_path ("/sys/block/%s/loop/backing_file", name), file,
               sizeof file);
    if (device_at (s, file) || is_on_pool (s->mounts, file))
      has = say (who, "%s uses %s", name, device_at (s, file) ?: file);
  }
  return has;
}

/* ---- The search ---- */

static json_t *
search (struct search *s)
{
  AUTO (globfree) glob_t processes = matches (host_path ("/proc/[1-9]*"));
  char space[PATH_MAX], who[WHO];

  s->found = json_object ();
  s->devices = json_object ();
  s->mounts = read_mounts (s, "self");
  find_zvols (s);
  find_log_device (s);
  link_of (host_path ("/proc/self/ns/mnt"), space);
  for (size_t i = 0; i < processes.gl_pathc; i++)
    search_process (s, basename (processes.gl_pathv[i]), space);
  if ((has_mount (s, who) || has_stacked (s, who) || has_loop (s, who)) &&
      !units_may_release (&s->stopped))
    json_object_set_new_nocheck (s->found, who, json_string_nocheck (who));
  clear_mounts (s->mounts);
  json_decref (s->devices);
  return s->found;
}

bool
machine_pool_holder (const char *pool, char who[256])
{
  int64_t end = machine_now () + LASTS;
  struct search s = {.pool = pool, .stopped.volume = here.options.volume};
  json_auto_t *lasting = search (&s);
  json_t *clause, *now;
  const char *key;
  void *next;

  for (unsigned i = 0; i < LASTS / PAUSE && json_object_size (lasting) &&
                       (i == 0 || machine_now () < end);
       i++) {
    machine_sleep (PAUSE);
    now = search (&s);
    json_object_foreach_safe (now, next, key,
                              clause) if (!json_object_get (lasting, key))
        json_object_del (now, key);
    json_decref (lasting);
    lasting = now;
  }
  clause = json_object_iter_value (json_object_iter (lasting));
  say (who, "%s", json_string_value (clause) ?: "");
  free (s.stopped.names);
  return clause != NULL;
}
