/* Which pools have their log on the volume, and where they are (T8). */
#include "agent/agent.h"
#include "attach/device.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int
pools_find (const struct machine *m, uint64_t guid)
{
  for (unsigned p = 0; p < m->facts.n_pools && guid != 0; p++)
    if (m->pools[p].is.guid == guid)
      return (int)p;
  return -1;
}

int
pools_add (struct machine *m, uint64_t guid, const char *name)
{
  unsigned p = 0, *n = &m->facts.n_pools;

  while (p < *n && (guid && m->pools[p].is.guid
                        ? m->pools[p].is.guid != guid
                        : strcmp (m->pools[p].is.name, name) != 0))
    p++;
  if (p == POOLS_MAX)
    return -1;
  if (p == *n) {
    m->pools[p] = (struct pool){0};
    m->pool_facts[(*n)++] = (struct tl_pool_facts){0};
  }
  if (guid)
    m->pool_facts[p].guid = m->pools[p].is.guid = guid;
  if (!isdigit ((unsigned char)name[0]) || !m->pools[p].is.name[0])
    snprintf (m->pools[p].is.name, POOL_NAME_SIZE, "%s", name);
  m->facts.pools = m->pool_facts;
  return (int)p;
}

void
pools_remove (struct machine *m, unsigned p)
{
  unsigned after = --m->facts.n_pools - p;

  free (m->pools[p].is.disks);
  free (m->pools[p].is.leaves);
  free (m->pools[p].mounted);
  free (m->pool_facts[p].layout.entries);
  memmove (&m->pools[p], &m->pools[p + 1], after * sizeof *m->pools);
  memmove (&m->pool_facts[p], &m->pool_facts[p + 1],
           after * sizeof *m->pool_facts);
}

static void
remove_all (struct machine *m)
{
  while (m->facts.n_pools > 0)
    pools_remove (m, 0);
}

/* zpool list -H -o PROPERTY NAME, into VALUE; its exit status. */
static int
ask (const struct machine *m, const char *property, const char *name,
     char value[32])
{
  struct run run = {.argv = (const char *[]){"zpool", "list", "-H", "-o",
                                             property, name, NULL},
                    .limit = m->options.timeout,
                    .patient = true,
                    .stderr_apart = true};

  run_one (&run);
  snprintf (value, 32, "%.*s",
            run.status == 0 ? (int)strcspn (run.output, "\n") : 0, run.output);
  run_clear (&run);
  return run.status;
}

uint64_t
pool_guid (const struct machine *m, const char *name)
{
  char value[32];

  ask (m, "guid", name, value);
  return strtoull (value, NULL, 10);
}

static bool
is_named (const struct scan *scan, const char *name)
{
  for (unsigned i = 0; scan && i < scan->n; i++)
    if (strcmp (scan->pools[i].name, name) == 0)
      return true;
  return false;
}

/* Blanks separate names, unless the whole value is the name of a pool that is
 * imported, or that the labels of the LOG name.
 */
static void
add_typed (struct machine *m, const struct scan *log)
{
  char name[POOL_NAME_SIZE], value[32];

  for (unsigned i = 0; i < m->options.n_pools; i++) {
    const char *text = m->options.pools[i];

    if (strchr (text, ' ') && isalpha ((unsigned char)text[0]) &&
        (is_named (log, text) || ask (m, "health", text, value) == 0))
      pools_add (m, 0, text);
    else
      while (options_next_pool (&text, name))
        pools_add (m, 0, name);
  }
}

void
pools_add_typed (struct machine *m)
{
  add_typed (m, NULL);
}

/* Does LINE name DEVICE, or a partition: DEVICE, then PART and a number? */
static bool
names_device (const char *line, const char *device, const char *part)
{
  const char *end = strstr (line, device);

  if (!end)
    return false;
  end += strlen (device);
  if (strncmp (end, part, strlen (part)) == 0)
    end += strlen (part) + strspn (end + strlen (part), "0123456789");
  return !*end || isspace ((unsigned char)*end);
}

/* A disconnected device loses its link, but stays while a pool has it open. */
static bool
find_device (const struct machine *m, char path[PATH_MAX])
{
  int index;

  if (realpath (m->log_device, path))
    return true;
  index = device_find (m->options.volume);
  if (index >= 0)
    snprintf (path, PATH_MAX, "/dev/%s", device_word (index).text);
  return index >= 0;
}

bool
pools_is_log (const struct machine *m, const char *path)
{
  char device[PATH_MAX], real[PATH_MAX];

  return names_device (path, m->log_device, "-part") ||
         (find_device (m, device) &&
          names_device (realpath (path, real) ?: path, device, "p"));
}

/* The kernel knows the pools even if the device is dead. */
bool
pools_add_imported (struct machine *m, struct listing *listing)
{
  char real[PATH_MAX];
  struct listing all;
  bool found = find_device (m, real);
  bool told = listing_read (m->options.timeout, &all);

  for (unsigned i = 0; i < all.n; i++)
    if (names_device (all.leaves[i].path, m->log_device, "-part") ||
        (found && names_device (all.leaves[i].path, real, "p")))
      pools_add (m, 0, all.leaves[i].pool);
  if (listing)
    *listing = all;
  else
    listing_clear (&all);
  return told;
}

void
pools_keep_labelled (struct machine *m, const struct scan *log)
{
  for (unsigned p = m->facts.n_pools; p-- > 0;) {
    struct tl_pool_facts *pool = &m->pool_facts[p];
    unsigned i = 0;

    while (i < log->n && log->pools[i].guid != m->pools[p].is.guid)
      i++;
    pool->unlabelled = i == log->n || m->facts.node.mark.kind != TL_MARK_NONE;
    if (!pool->unlabelled || pool->place != TL_POOL_AWAY || pool->marked ||
        tl_takeover_remembers (&m->facts, pool))
      continue;
    inform ("forgetting pool %s: the volume does not name it",
            m->pools[p].is.name);
    pools_remove (m, p);
  }
}

/* With --pool the labels only tell two pools of one name apart.  A mark names
 * all pools.
 */
enum tl_result
pools_read_log (struct machine *m)
{
  enum tl_mark_kind mark = m->facts.node.mark.kind;
  struct scan log = {0};
  char why[DISK_WHY];

  if (m->facts.named && m->facts.n_pools == 0)
    return TL_RESULT_DONE;
  if (m->options.dry_run && m->facts.accepts_loss)
    return TL_RESULT_DONE;
  if (mark != TL_MARK_LOST &&
      !scan_log (m->log_device, m->options.timeout, &log, why) &&
      !m->facts.named)
    return fail (m, TL_FAILED, "cannot read the ZFS labels of the volume: %s",
                 why);
  if (!m->facts.named) {
    if (!m->options.follow)
      claims_recall (m);
    pools_add_marked (m);
    pools_keep_labelled (m, &log);
  } else {
    remove_all (m);
    add_typed (m, &log);
  }
  for (unsigned i = 0; i < log.n; i++) {
    bool wanted = !m->facts.named && mark == TL_MARK_NONE;
    int p;

    for (unsigned k = 0; k < m->facts.n_pools && m->facts.named; k++)
      wanted = wanted || strcmp (m->pools[k].is.name, log.pools[i].name) == 0;
    p = pools_find (m, log.pools[i].guid);
    if (wanted && (p == -1 || !m->pool_facts[p].marked))
      p = pools_add (m, log.pools[i].guid, log.pools[i].name);
    if (p != -1) {
      m->pools[p].is.log_label = log.pools[i].log_label;
      m->pool_facts[p].log = log.pools[i].log;
      m->pools[p].is.txg = log.pools[i].txg;
      memcpy (m->pools[p].is.hostname, log.pools[i].hostname, POOL_NAME_SIZE);
      /* As in pool_take_disks, if the scan came first. */
      if (m->pool_facts[p].scanned &&
          m->pool_facts[p].layout.txg < log.pools[i].txg)
        m->pool_facts[p].label = log.pools[i].log_label;
    }
  }
  scan_clear (&log);
  return TL_RESULT_DONE;
}

const char *
pool_import_lock (const struct machine *m, unsigned p)
{
  static char suffix[POOL_NAME_SIZE];

  snprintf (suffix, sizeof suffix, "import.%.128s", m->pools[p].is.name);
  for (char *c = suffix; *c; c++)
    if (*c == '/')
      *c = '_';
  return suffix;
}

/* Without the kernel's statistics. */
static struct tl_pool_seen
ask_zpool (const struct machine *m, struct pool *pool, bool quick)
{
  const char *name = pool->is.name;
  int status = quick ? !pool->listed : ask (m, "health", name, pool->health);

  if (status == 1 || status == RUN_MISSING)
    return (struct tl_pool_seen){.named = TL_NO};
  return (struct tl_pool_seen){
      .named = status == 0 ? TL_YES : TL_UNKNOWN,
      .guid = quick || !pool->is.guid ? pool->is.guid : pool_guid (m, name)};
}

/* The kernel's statistics answer while zpool hangs, but have no GUID. */
static struct tl_pool_seen
look_for (const struct machine *m, struct pool *pool, bool quick)
{
  const char *name = pool->is.name;
  struct stat st;

  if (access (host_path (KSTAT), F_OK) == -1)
    return ask_zpool (m, pool, quick);
  if (stat (host_path (KSTAT "/%s", name), &st) == -1) {
    pool->checked = 0;
    pool->health[0] = '\0';
    return (struct tl_pool_seen){.named = errno == ENOENT ? TL_NO : TL_UNKNOWN};
  }
  if (!quick && pool->is.guid && pool->checked != st.st_ino) {
    pool->checked_guid = pool_guid (m, name);
    pool->checked = st.st_ino;
  }
  host_line (host_path (KSTAT "/%s/state", name), pool->health,
             sizeof pool->health);
  return (struct tl_pool_seen){
      .named = TL_YES,
      .guid = pool->checked == st.st_ino ? pool->checked_guid : 0};
}

void
pool_look (struct machine *m, unsigned p, bool quick)
{
  struct tl_pool_facts *facts = &m->pool_facts[p];
  struct pool *pool = &m->pools[p];
  /* First: an import that ends in between is then seen as imported. */
  bool importing = host_is_locked (m->options.volume, pool_import_lock (m, p));
  struct tl_pool_seen seen = look_for (m, pool, quick);

  seen.importing = importing;
  seen.ailing = strcmp (pool->health, "SUSPENDED") == 0 ||
                strcmp (pool->health, "FAULTED") == 0 ||
                strcmp (pool->health, "UNAVAIL") == 0;
  tl_takeover_place (facts, seen, quick);
  facts->claim = tl_takeover_claim (&m->facts.node, facts);
  if (m->facts.fence != TL_FENCE_OFF)
    facts->imported_txg = pool_load_txg (m, p);
}
