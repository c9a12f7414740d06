/* Mounts and shares the datasets of a pool: rule Z3 of twinlog-agent(7). */
#include "machine/here.h"
#include "machine/zfs/file_systems.h"
#include "serve/exports.h"

#include <errno.h>
#include <ftw.h>

#define AT_ONCE 8 /* commands */

/* ---- The plan ---- */

/* Replace ALL, and return the status of zfs.  FRESH is left only where it calls
 * for a look at the mountpoint.  The first call sets *MOUNTED, whether the pool
 * has mounts.
 */
static int
plan (const struct mount_order *order, struct file_systems *all,
      enum tl_fact *mounted)
{
  bool unnoted;
  int status;

  file_systems_clear (all);
  status = file_systems_list (order->pool, here.options.timeout, all);
  unnoted = order->follows_notes && all->known == 0 && !order->only;
  if (*mounted == TL_UNKNOWN) {
    *mounted = tl_fact_of (all->any);
    /* Otherwise the next attempt would take these mounts for the site's. */
    if (status == 0 && unnoted && !all->any && all->newest)
      machine_note_known (order->pool, all->newest, -1);
  }
  FOR_FILE_SYSTEMS (one, all) {
    enum tl_mount_plan plan = TL_PLAN_MOUNT;

    one->facts.fresh &= order->follows_notes && all->known && !order->only;
    if (!order->follows_notes)
      one->facts.note = TL_MOUNT_UNNOTED;
    if (!dataset_is_in (order->before, one->name)) {
      plan = tl_mount_plan (&one->facts, unnoted && *mounted == TL_YES);
      /* Clients may have written into its bare mountpoint. */
      one->late = order->only || *mounted == TL_YES;
    }
    one->facts.fresh = plan == TL_PLAN_IF_EMPTY;
    one->wanted = plan != TL_PLAN_LEAVE && !one->facts.mounted &&
                  one->mountable &&
                  (!order->only || dataset_is_in (order->only, one->name));
  }
  return status;
}

/* A dataset below UPPER that is mounted, or with SOON is wanted; or NULL. */
static const char *
find_lower (const struct file_systems *all, const struct file_system *upper,
            bool soon)
{
  FOR_FILE_SYSTEMS (one, all)
    if ((one->facts.mounted || (soon && one->wanted)) &&
        host_is_below (one->point, upper->point))
      return one->name;
  return NULL;
}

/* A dataset above LOWER that is still to be mounted, or NULL.  It could not be
 * mounted later without hiding LOWER, unless a mount lies between them already.
 */
static const char *
find_upper (const struct file_systems *all, const struct file_system *lower,
            bool only_locked)
{
  const char *upper = NULL;

  for (const struct file_system *one = all->at; one->depth < lower->depth;
       one++)
    if (one->wanted && (one->locked || !only_locked) &&
        host_is_below (lower->point, one->point))
      upper = one->name;
    else if (upper && one->facts.mounted &&
             host_is_below (lower->point, one->point))
      upper = NULL;
  return upper;
}

/* Whether zfs mount -a, and then zfs share -a, would do only what is wanted.
 * Both cover every pool, and the second also mounts.
 */
struct shortcuts {
  bool mounts, shares;
};

static void
judge_shortcuts (const struct file_system *one, struct shortcuts *may)
{
  if (one->facts.automatic && one->mountable && !one->facts.mounted &&
      !one->locked && (!one->wanted || one->facts.fresh || one->late)) {
    may->mounts = false;
    may->shares &= !one->nfs && !one->smb;
  }
}

static struct shortcuts
find_shortcuts (const char *pool, const struct file_systems *all)
{
  struct shortcuts may = {true, true};
  AUTO (file_systems_clear) struct file_systems others = {0};
  json_auto_t *shared = json_object ();

  FOR_FILE_SYSTEMS (one, all) {
    judge_shortcuts (one, &may);
    if (one->wanted && (one->facts.manual || all->any) &&
        find_lower (all, one, one->facts.manual))
      may.mounts = false;
    if (one->wanted && !one->locked && find_upper (all, one, true))
      may.mounts = false;
  }
  if (may.shares && machine_kernel_pools ().n > 1 &&
      file_systems_list (NULL, SCAN_LIMIT, &others) != 0)
    may.mounts = may.shares = false;
  exports_read (host_path (ZFS_EXPORTS), shared);
  FOR_FILE_SYSTEMS (one, &others)
    if (!is (one->name, pool) && !host_is_below (one->name, pool)) {
      judge_shortcuts (one, &may);
      may.shares &= !one->facts.mounted || !one->nfs ||
                    json_object_get (shared, one->point);
    }
  return may;
}

/* ---- The commands ---- */

static int
run_for_all (const char *verb)
{
  struct run run = patient (WORDS ("zfs", verb, "-a"));

  run.without_dns = services_export_later ();
  run_aloud (&run);
  return outcome_of (&run).status;
}

/* Mount or SHARE those of the N at FIRST that are DUE, side by side.  One that
 * succeeds is no longer WANTED.  A repair has no MISSING, and logs no failure.
 */
static void
run_for_due (struct file_system *first, unsigned n, bool share, char *missing)
{
  const char *doing = share ? "sharing" : "mounting";
  const char *(*words)[5] = allocate (n + 1, sizeof *words);
  AUTO_FREE struct run *runs = allocate (n + 1, sizeof *runs);
  bool without_dns = share && services_export_later ();

  for (unsigned i = 0; i < n; i++) {
    const char **word = words[i];
    bool legacy = is (first[i].point, "legacy");

    if (!first[i].due)
      continue;
    *word++ = legacy ? "mount" : "zfs";
    *word++ = legacy ? "--source" : share ? "share" : "mount";
    if (!share && first[i].facts.note == TL_MOUNT_READONLY)
      *word++ = "-oro";
    *word = first[i].name;
    runs[i] = missing ? patient (words[i])
                      : (struct run){.argv = words[i], .limit = REPAIR_LIMIT};
    runs[i].without_dns = without_dns;
  }
  run_some (runs, n, AT_ONCE);
  for (unsigned i = 0; i < n; run_clear (&runs[i++]))
    if (first[i].due && runs[i].status == 0) {
      first[i].wanted = false;
      first[i].facts.mounted = true;
      if (!missing)
        inform ("%s %s has succeeded", doing, first[i].name);
    } else if (first[i].due && missing)
      lack (missing, "%s %s failed: %s", doing, first[i].name, runs[i].output);
  free (words);
}

static int
is_file (const char *path, const struct stat *st, int type, struct FTW *at)
{
  return type != FTW_D;
}

bool
mounts_would_hide (const char *point)
{
  int found = nftw (host_path ("%s/", point), is_file, 8, FTW_PHYS);

  return found > 0 || (found == -1 && errno != ENOENT && errno != ENOTDIR);
}

/* Set DUE, and clear WANTED unless it stays owed.  No boot would mount a
 * dataset that has both canmount=noauto and a passphrase.
 */
static void
judge (const struct file_systems *all, struct file_system *one,
       bool keys_failed, char *missing)
{
  const char *lower = all->any ? find_lower (all, one, false) : NULL;
  const char *upper = find_upper (all, one, false);

  if (one->facts.fresh && (mounts_count_at (one->point) > 0 ||
                           host_has_entries (one->point) != TL_NO)) {
    one->wanted = false;
    tl_log (TL_WARNING,
            "the new dataset %s stays unmounted, since it would hide what is "
            "in %s",
            one->name, one->point);
  } else if (one->locked && one->facts.manual && !keys_failed) {
    one->wanted = false;
    tl_log (TL_WARNING, "%s stays unmounted, since its key is not loaded",
            one->name);
  } else if (one->locked)
    lack (missing,
          "%s is not mounted, since its key is not loaded: run zfs load-key",
          one->name);
  else if (upper)
    lack (missing, "%s is not mounted, since %s above it is not", one->name,
          upper);
  else if (lower)
    lack (missing,
          "%s is not mounted, since it would hide %s: unmount that, and then "
          "mount both",
          one->name, lower);
  else if (one->late && mounts_would_hide (one->point))
    lack (missing, "%s is not mounted, since it would hide the files in %s",
          one->name, one->point);
  else
    one->due = true;
}

/* The mountpoints of one depth do not depend on each other, unless they are
 * equal.
 */
static void
mount_singly (const struct mount_order *order, const struct file_systems *all,
              bool keys_failed, char *missing)
{
  struct file_system *first = all->at, *end = all->at + all->n;

  FOR_FILE_SYSTEMS (one, all) {
    if (one->wanted)
      judge (all, one, keys_failed, missing);
    if (one + 1 < end && one[1].depth == one->depth &&
        !is (one[1].point, one->point))
      continue;
    run_for_due (first, (unsigned)(one + 1 - first), false,
                 order->only ? NULL : missing);
    first = one + 1;
  }
}

/* After false, it is not known what is mounted. */
static bool
mount_at_once (const struct file_systems *all)
{
  bool any = false;

  FOR_FILE_SYSTEMS (one, all)
    if (one->wanted && one->facts.automatic && !one->locked) {
      one->wanted = false;
      one->facts.mounted = any = true;
    }
  return !any || run_for_all ("mount") == 0;
}

/* A dataset that was locked may have a stale header, which a mount would keep.
 */
static bool
may_repair (const struct mount_order *order, const struct file_systems *all)
{
  FOR_FILE_SYSTEMS (one, all)
    if (one->wanted && !one->locked)
      return datasets_reset_stale (order->pool, order->only);
  return true;
}

struct mount_result
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  struct mount_result result = {0};
  struct shortcuts may = {0};
  AUTO (file_systems_clear) struct file_systems all = {0};
  enum tl_fact mounted = TL_UNKNOWN;
  int status = plan (order, &all, &mounted);
  bool locked = false;
  size_t size;
  FILE *failed = allocated (open_memstream (&result.unmounted, &size));

  if (status == 0)
    mounts_detach_remote (&all);
  if (status == 0 && !order->only && !exports_drop_stale ())
    tl_log (TL_WARNING, "cannot remove old shares from " ZFS_EXPORTS ": %m");
  FOR_FILE_SYSTEMS (one, &all)
    locked |= one->locked;
  if (locked && order->loads_keys) {
    if (!keys_load (order, &all, order->only ? KEYS_ONCE : KEYS_FIRST, failed,
                    missing)) {
      /* A key file can lie behind a link, or in another encrypted dataset. */
      if (plan (order, &all, &mounted) == 0)
        mount_singly (order, &all, true, (char[MISSING_SIZE]){});
      keys_load (order, &all, KEYS_SECOND, failed, missing);
    }
    status = plan (order, &all, &mounted);
  }
  if (status == 0 && !order->only)
    may = find_shortcuts (order->pool, &all);
  if (may.mounts && !mount_at_once (&all))
    status = plan (order, &all, &mounted);
  /* Without all its notes, the plan has datasets that must stay unmounted. */
  if (status == 0 && (!order->only || may_repair (order, &all)))
    mount_singly (order, &all, ftell (failed) > 0, missing);
  FOR_FILE_SYSTEMS (one, &all)
    if (one->wanted) {
      fprintf (failed, "\n%s\n", one->name);
      may.shares &= one->locked;
    }
  fclose (failed);
  result.shared = may.shares && status == 0 && run_for_all ("share") == 0;
  if (status != 0 && status != RUN_MISSING) {
    lack (missing, "zfs does not list the datasets of pool %s", order->pool);
    free (result.unmounted);
    result.unmounted = NULL;
  }
  return result;
}

/* zfs share refuses a dataset that is shared, and only the NFS shares are in a
 * file.  Each zfs share also applies /etc/exports.  The kernel may have cached
 * the directory below a late mount.
 */
bool
machine_share_mounted (const char *pool, const char *only,
                       char missing[MISSING_SIZE])
{
  AUTO (file_systems_clear) struct file_systems all = {};
  int status = file_systems_list (pool, here.options.timeout, &all);
  bool shared = status == 0 || status == RUN_MISSING, any = false;
  json_auto_t *exports = json_object ();

  if (!shared)
    lack (missing, "zfs does not list the datasets of pool %s", pool);
  exports_read (host_path (ZFS_EXPORTS), exports);
  for (int nfs = 0; nfs < 2; nfs++) {
    FOR_FILE_SYSTEMS (one, &all)
      any |= one->wanted = one->due =
          one->facts.mounted && (nfs ? one->nfs : one->smb && !one->nfs) &&
          (!only || dataset_is_in (only, one->name)) &&
          !json_object_get (exports, one->point);
    run_for_due (all.at, all.n, true, nfs ? missing : NULL);
  }
  FOR_FILE_SYSTEMS (one, &all)
    shared &= !one->wanted;
  if (only || (!any && !services_export_later ()))
    run_succeeds (REPAIR_LIMIT, WORDS ("exportfs", only ? "-f" : "-r"));
  return shared;
}

/* Each name is between newlines. */
char *
machine_mounted (const char *pool)
{
  struct zfs_query query = {.dataset = pool,
                            .columns = "mounted,name",
                            .patient = true,
                            .limit = here.options.timeout};
  AUTO (zfs_table_clear) struct zfs_table table = zfs_table_read (&query, 2);
  char *text = NULL;
  size_t size;
  FILE *names = allocated (open_memstream (&text, &size));

  for (unsigned i = 0; i < table.n; i++)
    if (is (table.rows[i][0], "yes"))
      fprintf (names, "\n%s\n", table.rows[i][1]);
  fclose (names);
  return text;
}
