#include "node/control/usage.h"

#include "lib/host.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ZFS has a directory of statistics for each pool, from the start of its
 * import.  False: the list is not complete.
 */
static bool
list_pools (char *names, size_t size)
{
  int directory = open (host_path ("/proc/spl/kstat/zfs"),
                        O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct dirent64 entries[16];
  size_t used = 0;
  ssize_t n;

  /* Either ZFS is not loaded, or this /proc shows only processes. */
  if (directory == -1)
    return errno == ENOENT && access ("/proc/uptime", F_OK) == 0;
  while ((n = getdents64 (directory, entries, sizeof entries)) > 0)
    for (ssize_t at = 0; at < n && used < size;) {
      const struct dirent64 *entry = (void *)((char *)entries + at);

      if (entry->d_type == DT_DIR && entry->d_name[0] != '.')
        used +=
            (size_t)snprintf (names + used, size - used, "%s/", entry->d_name);
      at += entry->d_reclen;
    }
  close (directory);
  return n == 0 && used < size;
}

bool
tl_usage_look (struct tl_usage *usage, bool has_clients)
{
  struct tl_usage now = {.zfs = host_zfs_release (),
                         .has_clients = has_clients};
  bool changed;

  now.knows_pools = list_pools (now.pools, sizeof now.pools);
  changed = now.zfs != usage->zfs || now.has_clients != usage->has_clients ||
            now.knows_pools != usage->knows_pools ||
            memcmp (now.pools, usage->pools, sizeof now.pools) != 0;
  *usage = now;
  return changed;
}

json_t *
tl_usage_json (const struct tl_usage *usage)
{
  json_t *pools = usage->knows_pools ? json_array () : json_null ();
  const char *name = usage->pools;

  for (const char *end; (end = strchr (name, '/')); name = end + 1)
    json_array_append_new (pools, json_stringn (name, (size_t)(end - name)));
  return json_pack ("{s:b, s:o, s:i}", "clients", usage->has_clients, "pools",
                    pools, "zfs", (int)usage->zfs);
}

unsigned
tl_usage_writer (const json_t *usage, unsigned before)
{
  const json_t *zfs = json_object_get (usage, "zfs");
  const json_t *pools = json_object_get (usage, "pools");
  unsigned now = zfs ? (uint16_t)json_integer_value (zfs) : TL_ZFS_UNNAMED;

  /* Without ZFS or a pool it has not replaced the log.  A newer release counts
   * at once, because its first writes can precede the report of the pool.
   */
  if (now == 0 || (json_is_array (pools) && json_array_size (pools) == 0))
    return now > before ? now : before;
  return now;
}
