/* How much memory each cgroup that this process lives in lets through.
 *
 * The kernel does not fail an allocation beyond memory.max, it kills the
 * process; beyond memory.high it slows the process down until it stands still.
 * So the figures are compared before anything is allocated.
 */
#include "claims.h"
#include "limit.h"
#include "file/mounts.h"
#include "lib/cleanup.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Where one version of cgroups keeps what. */
struct dialect {
  const char *limits[2]; /* the second may be NULL */
  const char *usage;
  const char *active, *inactive; /* page cache, in memory.stat */
};

static const struct dialect version_2 = {{"memory.max", "memory.high"},
                                         "memory.current",
                                         "active_file",
                                         "inactive_file"};
static const struct dialect version_1 = {{"memory.limit_in_bytes", NULL},
                                         "memory.usage_in_bytes",
                                         "total_active_file",
                                         "total_inactive_file"};

/* Version 1 has no word for "none" but the largest number of whole pages. */
#define NO_LIMIT (UINT64_C (1) << 60)

/* Read the one number that a file holds.  False where it holds a word. */
static bool
read_number (const char *dir, const char *name, uint64_t *number)
{
  AUTO_FCLOSE FILE *file = tl_limit_open (dir, name);

  return file && fscanf (file, "%" SCNu64, number) == 1;
}

/* What of a cgroup's usage the kernel would give up first. */
static uint64_t
page_cache (const char *dir, const struct dialect *dialect)
{
  AUTO_FCLOSE FILE *file = tl_limit_open (dir, "memory.stat");
  char line[256], key[128];
  uint64_t value, sum = 0;

  if (file == NULL)
    return 0;
  while (fgets (line, sizeof line, file))
    if (sscanf (line, "%127s %" SCNu64, key, &value) == 2 &&
        (strcmp (key, dialect->active) == 0 ||
         strcmp (key, dialect->inactive) == 0))
      sum += value;
  return sum;
}

/* Its limits, of which the lower one is in LIMIT.  NULL: there is none. */
static const char *
find_limit (const char *dir, const struct dialect *dialect, uint64_t *limit)
{
  const char *name = NULL;
  uint64_t number;

  *limit = NO_LIMIT;
  for (unsigned i = 0; i < 2 && dialect->limits[i]; i++)
    if (read_number (dir, dialect->limits[i], &number) && number < *limit) {
      *limit = number;
      name = dialect->limits[i];
    }
  return name;
}

static int
check_cgroup (const char *dir, const struct dialect *dialect,
              const struct tl_demand *demand, char *error, size_t error_size)
{
  const uint64_t needed = demand->bytes + demand->spare;
  uint64_t limit, usage, cache, available;
  char a[TL_AMOUNT_TEXT], b[TL_AMOUNT_TEXT];
  const char *name = find_limit (dir, dialect, &limit);

  if (name == NULL || !read_number (dir, dialect->usage, &usage))
    return 0;
  cache = page_cache (dir, dialect);
  usage -= cache < usage ? cache : usage;
  usage += tl_claims_add (demand->claims, dir, dialect->usage);
  available = usage < limit ? limit - usage : 0;
  if (needed <= available)
    return 0;
  snprintf (error, error_size,
            "not enough memory: %s are needed, %s are left of the limit "
            "%s/%s; raise it or choose a smaller size=",
            tl_amount (needed, a), tl_amount (available, b), dir, name);
  return -1;
}

/* Check the cgroup PATH, as /proc/self/cgroup names it, and all above it that
 * can be seen below MOUNT.  ROOT is the cgroup that is mounted there.
 */
static int
check_up_the_tree (const char *mount, const char *root, const char *path,
                   const struct dialect *dialect,
                   const struct tl_demand *demand, char *error,
                   size_t error_size)
{
  char dir[PATH_MAX];
  size_t top = strlen (mount), below = strlen (root);
  char *slash;

  if (strcmp (root, "/") == 0)
    below = 0;
  if (strncmp (path, root, below) == 0 &&
      (path[below] == '/' || path[below] == '\0'))
    path += below;
  else
    path = "";
  if (strcmp (path, "/") == 0 || strncmp (path, "/..", 3) == 0)
    path = "";
  if ((size_t)snprintf (dir, sizeof dir, "%s%s", mount, path) >= sizeof dir)
    return 0;
  for (;;) {
    if (check_cgroup (dir, dialect, demand, error, error_size) == -1)
      return -1;
    slash = strrchr (dir, '/');
    if (slash == NULL || (size_t)(slash - dir) < top)
      return 0;
    *slash = '\0';
  }
}

/* The path of this process's cgroup, in the unified hierarchy or in the one of
 * the memory controller; empty where there is none.
 */
static void
own_cgroup (const char *proc, bool unified, char path[PATH_MAX])
{
  AUTO_FCLOSE FILE *file = tl_limit_open (proc, "self/cgroup");
  AUTO_FREE char *line = NULL;
  char *controllers, *name;
  size_t space = 0;

  path[0] = '\0';
  if (file == NULL)
    return;
  while (getline (&line, &space, file) != -1) {
    line[strcspn (line, "\n")] = '\0';
    controllers = strchr (line, ':');
    name = controllers ? strchr (controllers + 1, ':') : NULL;
    if (name == NULL)
      continue;
    controllers++;
    *name++ = '\0';
    if (unified ? *controllers == '\0'
                : tl_mounts_has_option (controllers, "memory")) {
      snprintf (path, PATH_MAX, "%s", name);
      break;
    }
  }
}

/* Check one line of mountinfo: is it of a hierarchy with a memory controller,
 * and what does that leave?
 */
static int
check_mount (const char *proc, const struct tl_mount_table *mount,
             const struct tl_demand *demand, char *error, size_t error_size)
{
  bool unified = strcmp (mount->type, "cgroup2") == 0;
  char path[PATH_MAX];

  if (!unified && (strcmp (mount->type, "cgroup") != 0 ||
                   !tl_mounts_has_option (mount->options, "memory")))
    return 0;
  own_cgroup (proc, unified, path);
  if (path[0] == '\0')
    return 0;
  return check_up_the_tree (mount->point, mount->root, path,
                            unified ? &version_2 : &version_1, demand, error,
                            error_size);
}

int
tl_limit_cgroups (const char *proc, const struct tl_demand *demand, char *error,
                  size_t error_size)
{
  struct tl_mount_table mounts;
  char path[PATH_MAX];
  int r = 0;

  snprintf (path, sizeof path, "%s/self/mountinfo", proc);
  mounts = tl_mounts_open (path);
  while (r == 0 && tl_mounts_next (&mounts))
    r = check_mount (proc, &mounts, demand, error, error_size);
  tl_mounts_close (&mounts);
  return r;
}
