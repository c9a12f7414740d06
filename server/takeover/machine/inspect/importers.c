/* Who else would import a pool, without a fence. */
#include "machine/inspect/inspect.h"
#include "lib/cleanup.h"
#include "serve/exports.h"

#include <ctype.h>
#include <glob.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

/* The file is a packed nvlist, which has each pool's GUID as 8 bytes.  It may
 * list a pool that is not imported here, so zpool cannot tell.
 */
static bool
is_cached (uint64_t guid)
{
  AUTO_FCLOSE FILE *file = fopen (host_path ("/etc/zfs/zpool.cache"), "re");
  uint64_t last = 0;

  if (!file)
    return false;
  for (int c; (c = getc (file)) != EOF;) {
    last = last << 8 | (unsigned)c;
    if (last == guid || __builtin_bswap64 (last) == guid)
      return true;
  }
  return false;
}

/* Is the instance of UNIT, with systemd's escapes or without, POOL? */
static bool
is_instance (const char *unit, const char *pool)
{
  for (unit = strchr (unit, '@') + 1; *pool; pool++) {
    char escape[8];

    snprintf (escape, sizeof escape, "\\x%02x", (unsigned char)*pool);
    if (strncmp (unit, escape, strlen (escape)) == 0)
      unit += strlen (escape);
    else if (*unit++ != *pool)
      return false;
  }
  return strcmp (unit, ".service") == 0;
}

static void
inspect_units (const char *pool, struct inspection *into)
{
  AUTO (globfree) glob_t links = {0};

  glob (host_path ("/etc/systemd/system/*/zfs-import@*.service"), 0, NULL,
        &links);
  for (size_t i = 0; i < links.gl_pathc; i++)
    if (is_instance (basename (links.gl_pathv[i]), pool))
      inspect_found (into, TL_FINDING_IMPORTER,
                     "systemd, pool %s; run systemctl disable '%s'", pool,
                     basename (links.gl_pathv[i]));
}

static bool
names_this_host (char *nodes)
{
  struct utsname host;

  uname (&host);
  *strchrnul (host.nodename, '.') = '\0';
  for (const char *node; (node = strsep (&nodes, ",; "));)
    if (strcmp (node, host.nodename) == 0)
      return true;
  return false;
}

/* Proxmox VE imports the pool of a zfspool storage whenever it uses that
 * storage.  A section is "TYPE: ID", followed by indented properties.
 */
static void
inspect_proxmox (const char *pool, struct inspection *into)
{
  AUTO_FCLOSE FILE *file = fopen (host_path ("/etc/pve/storage.cfg"), "re");
  bool on_pool = false, active = false;
  char line[1024], id[128] = "";

  while (file && fgets (line, sizeof line, file)) {
    char key[32] = "", value[512] = "";

    sscanf (line, "%31s %511[^\r\n]", key, value);
    if (isalpha ((unsigned char)line[0])) {
      if (on_pool && active)
        break;
      active = sscanf (line, "zfspool: %127s", id) == 1;
      on_pool = false;
    } else if (strcmp (key, "pool") == 0) {
      value[strcspn (value, "/ \t")] = '\0';
      on_pool = strcmp (value, pool) == 0;
    } else if ((strcmp (key, "disable") == 0 && value[0] != '0') ||
               (strcmp (key, "nodes") == 0 && !names_this_host (value)))
      active = false;
  }
  if (on_pool && active)
    inspect_found (
        into, TL_FINDING_IMPORTER,
        "Proxmox VE, pool %s; move the guests of storage %s to an NFS "
        "storage, and run pvesm set %s --disable 1",
        pool, id, id);
}

/* zfs-initramfs then imports each pool that it sees, to look for a bootfs. */
static void
inspect_initrd (struct inspection *into)
{
  char line[4096];

  host_line (host_path ("/proc/cmdline"), line, sizeof line);
  if (strstr (line, "root=zfs:AUTO"))
    inspect_found (into, TL_FINDING_IMPORTER,
                   "the initrd; replace the kernel's root=zfs:AUTO with "
                   "root=ZFS= and the dataset of /");
}

void
inspect_importers (const struct labelled *pool, struct inspection *into)
{
  if (pool->guid && is_cached (pool->guid))
    inspect_found (into, TL_FINDING_CACHEFILE, "%s", pool->name);
  if (access (host_path (ZFS_MOUNT_LIST, pool->name), F_OK) == 0)
    inspect_found (into, TL_FINDING_MOUNT_GENERATOR, ZFS_MOUNT_LIST,
                   pool->name);
  inspect_units (pool->name, into);
  inspect_proxmox (pool->name, into);
  inspect_initrd (into);
}
