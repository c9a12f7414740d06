#include "lib/block.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include "lib/allocate.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <xxhash.h>

#define CLASS "/sys/class/block"

static bool
begins (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

static struct block
named (const char *name)
{
  struct block block = {""};

  memcpy (block.name, name, strnlen (name, sizeof block.name - 1));
  return block;
}

static bool
has (struct block block, const char *file)
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, CLASS "/%s/%s", block.name, file);
  return access (path, F_OK) == 0;
}

/* The last component of the target of the link PATH, or the one before. */
static bool
follow (const char *path, bool parent, struct block *block)
{
  char target[PATH_MAX], *slash;
  ssize_t n = readlink (path, target, sizeof target - 1);

  target[n < 0 ? 0 : n] = '\0';
  if (parent && (slash = strrchr (target, '/')) != NULL)
    *slash = '\0';
  if ((slash = strrchr (target, '/')) != NULL)
    *block = named (slash + 1);
  return slash != NULL;
}

bool
block_numbered (dev_t device, struct block *block)
{
  char link[64];

  snprintf (link, sizeof link, "/sys/dev/block/%u:%u", major (device),
            minor (device));
  return follow (link, false, block);
}

bool
block_find (const char *path, struct block *block)
{
  struct stat st;

  return stat (path, &st) == 0 && S_ISBLK (st.st_mode) &&
         block_numbered (st.st_rdev, block);
}

void
block_node (struct block block, char *path, size_t size)
{
  snprintf (path, size, "/dev/%s", block.name);
  while ((path = strchr (path, '!')) != NULL) /* sysfs has it for a slash */
    *path = '/';
}

bool
block_text (struct block block, const char *file, char *text, size_t size)
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, CLASS "/%s/%s", block.name, file);
  return host_line (path, text, size);
}

bool
sysfs_put (const char *path, const char *text)
{
  AUTO_CLOSE int fd = open (path, O_WRONLY | O_CLOEXEC);

  return fd != -1 && write (fd, text, strlen (text)) > 0;
}

bool
block_put (struct block block, const char *file, const char *text)
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, CLASS "/%s/%s", block.name, file);
  return sysfs_put (path, text);
}

uint64_t
block_number (struct block block, const char *file)
{
  char text[32];

  block_text (block, file, text, sizeof text);
  return strtoull (text, NULL, 10);
}

struct blocks
block_list (struct block block, const char *directory)
{
  struct blocks list = {0};
  const struct dirent *entry;
  char path[PATH_MAX];
  AUTO_CLOSEDIR DIR *stream = NULL;

  snprintf (path, sizeof path, CLASS "/%s/%s", block.name, directory);
  if ((stream = opendir (path)) == NULL)
    return list;
  while ((entry = readdir (stream)) != NULL)
    if (entry->d_name[0] != '.')
      *APPEND (list.at, list.n) = named (entry->d_name);
  return list;
}

struct blocks
block_paths (const char *disk)
{
  struct block block = {""};
  struct blocks paths = {0};

  if (block_find (disk, &block))
    paths = block_list (block, "slaves");
  if (paths.n == 0)
    *APPEND (paths.at, paths.n) = block;
  return paths;
}

struct block
block_identity (const char *path)
{
  char real[PATH_MAX];
  struct block block;

  if (block_find (path, &block))
    return block_whole (block);
  if (realpath (path, real))
    path = real;
  snprintf (block.name, sizeof block.name, "%" PRIx64,
            (uint64_t)XXH64 (path, strlen (path), 0));
  return block;
}

/* multipathd and kpartx mark their devices by a prefix of the UUID. */
static bool
is_mapped (struct block block, const char *prefix)
{
  char uuid[16];

  return begins (block.name, "dm-") &&
         block_text (block, "dm/uuid", uuid, sizeof uuid) &&
         begins (uuid, prefix);
}

bool
block_is_multipath (struct block block)
{
  return is_mapped (block, "mpath-");
}

static struct block
first_slave (struct block block)
{
  struct blocks slaves = block_list (block, "slaves");

  if (slaves.n > 0)
    block = slaves.at[0];
  free (slaves.at);
  return block;
}

struct blocks
block_partitions (struct block block)
{
  bool mapped = begins (block.name, "dm-");
  struct blocks list = block_list (block, mapped ? "holders" : ".");
  unsigned n = 0;

  for (unsigned i = 0; i < list.n; i++)
    if (mapped ? is_mapped (list.at[i], "part")
               : begins (list.at[i].name, block.name))
      list.at[n++] = list.at[i];
  list.n = n;
  return list;
}

struct block
block_whole (struct block block)
{
  char link[PATH_MAX];

  if (is_mapped (block, "part"))
    return first_slave (block);
  snprintf (link, sizeof link, CLASS "/%s", block.name);
  if (has (block, "partition"))
    follow (link, true, &block);
  return block;
}

/* A partition of kpartx is one linear target: "MAJOR:MINOR START". */
static bool
mapped_start (dev_t partition, uint64_t *sector)
{
  union {
    struct dm_ioctl head;
    char bytes[4096];
  } call = {.bytes = ""};
  AUTO_CLOSE int fd = open ("/dev/mapper/control", O_RDWR | O_CLOEXEC);

  if (fd == -1)
    return false;
  call.head = (struct dm_ioctl){.version = {DM_VERSION_MAJOR},
                                .data_size = sizeof call - 1,
                                .data_start = sizeof call.head,
                                .flags = DM_STATUS_TABLE_FLAG,
                                .dev = partition};
  return ioctl (fd, DM_TABLE_STATUS, &call) == 0 &&
         call.head.target_count == 1 &&
         sscanf (call.bytes + call.head.data_start +
                     sizeof (struct dm_target_spec),
                 "%*u:%*u %" SCNu64, sector) == 1;
}

bool
block_start (struct block block, uint64_t *sector)
{
  unsigned high, low;
  char number[32];

  *sector = block_number (block, "start");
  if (!is_mapped (block, "part"))
    return true;
  block_text (block, "dev", number, sizeof number);
  return sscanf (number, "%u:%u", &high, &low) == 2 &&
         mapped_start (makedev (high, low), sector);
}

bool
block_same (struct block a, struct block b)
{
  return strcmp (a.name, b.name) == 0;
}

static bool
is_held (struct block block)
{
  struct blocks holders = block_list (block, "holders");
  bool held = false;

  for (unsigned i = 0; i < holders.n; i++)
    held |= !is_mapped (holders.at[i], "part");
  free (holders.at);
  return held;
}

bool
block_is_claimed (struct block block)
{
  struct block whole = block_whole (block);

  return is_held (block) || (!block_same (whole, block) && is_held (whole));
}

bool
block_is_unsafe (struct block block) /* NOLINT(*-no-recursion) */
{
  bool unsafe = begins (block.name, "nbd") || begins (block.name, "ublkb") ||
                begins (block.name, "zd") || begins (block.name, "sr") ||
                begins (block.name, "fd");
  struct blocks slaves = block_list (block, "slaves");

  for (unsigned i = 0; i < slaves.n && !unsafe; i++)
    unsafe = block_is_unsafe (slaves.at[i]);
  free (slaves.at);
  return unsafe;
}

enum block_kind
block_kind (const char *path)
{
  struct block block;
  struct stat st;

  if (!block_find (path, &block))
    return stat (path, &st) == 0 && S_ISREG (st.st_mode) ? BLOCK_SCSI
                                                         : BLOCK_OTHER;
  if (block_is_multipath (block))
    return begins (first_slave (block).name, "nvme") ? BLOCK_NVME
                                                     : BLOCK_MULTIPATH;
  if (begins (block.name, "nvme"))
    return BLOCK_NVME;
  return has (block, "device/scsi_disk") ? BLOCK_SCSI : BLOCK_OTHER;
}
