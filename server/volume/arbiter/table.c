/* The offsets are those of the UEFI specification, chapter 5.  libblkid does
 * not fit: it reads through the page cache, and rejects a GPT that is larger
 * than the size which the kernel knows, in favour of the outdated backup.
 */
#include "arbiter/table.h"
#include "lib/block.h"

#include "arbiter/rules/format.h"
#include "file/little.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define SECTOR_MAX 65536
#define ENTRIES_MAX (4 << 20) /* bytes */
#define MBR_SLOTS 4
#define PROTECTIVE 0xee

/* Bytes. */
struct extent {
  uint64_t start, size;
};

struct disk {
  int fd;
  unsigned sector; /* bytes */
  int error;
  bool gpt;
};

/* ---- The table on the disk ---- */

/* Valid until the next call.  Zeroes after an error. */
static const unsigned char *
read_sector (struct disk *disk, uint64_t number)
{
  static _Alignas (4096) unsigned char buffer[SECTOR_MAX];
  ssize_t n =
      pread (disk->fd, buffer, disk->sector, (off_t)(number * disk->sector));

  if (n == -1)
    disk->error = errno;
  if (n != (ssize_t)disk->sector)
    memset (buffer, 0, disk->sector);
  return buffer;
}

static uint32_t
crc32_add (uint32_t crc, const unsigned char *at, uint64_t bytes)
{
  for (crc = ~crc; bytes > 0; bytes--) {
    crc ^= *at++;
    for (unsigned bit = 0; bit < 8; bit++)
      crc = crc >> 1 ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc;
}

/* Do the checksums of the header and of the entries match? */
static bool
gpt_is_intact (struct disk *disk)
{
  const unsigned char *at = read_sector (disk, 1), zeroes[4] = {0};
  uint64_t size = little (at + 12, 4), sector = little (at + 72, 8),
           left = little (at + 80, 4) * little (at + 84, 4),
           expected = little (at + 88, 4);
  uint32_t crc = crc32_add (crc32_add (0, at, 16), zeroes, 4);

  if (size < 92 || size > disk->sector || left > ENTRIES_MAX ||
      crc32_add (crc, at + 20, size - 20) != little (at + 16, 4))
    return false;
  for (crc = 0; left > 0 && disk->error == 0; left -= size) {
    size = left < disk->sector ? left : disk->sector;
    crc = crc32_add (crc, read_sector (disk, sector++), size);
  }
  return crc == expected;
}

/* Only the primary table counts, as in the kernel. */
static struct extent
in_gpt (struct disk *disk, unsigned number)
{
  const unsigned char *at = read_sector (disk, 1);
  uint64_t size = little (at + 84, 4), offset = (number - 1) * size, first,
           last;

  disk->gpt = true;
  if (memcmp (at, "EFI PART", 8) != 0 || size % 128 != 0)
    disk->error = disk->error ?: TABLE_DAMAGED;
  if (disk->error != 0 || number > little (at + 80, 4))
    return (struct extent){0};
  at = read_sector (disk, little (at + 72, 8) + offset / disk->sector) +
       offset % disk->sector;
  first = little (at + 32, 8);
  last = little (at + 40, 8);
  if ((little (at, 8) | little (at + 8, 8)) == 0 || last < first)
    return (struct extent){0};
  return (struct extent){first * disk->sector,
                         (last + 1 - first) * disk->sector};
}

struct slot {
  unsigned type;
  uint64_t first, count; /* sectors */
};

static void
read_slots (struct disk *disk, uint64_t sector, struct slot slots[MBR_SLOTS])
{
  const unsigned char *at = read_sector (disk, sector);
  bool valid = little (at + 510, 2) == 0xaa55;

  at += 446;
  for (unsigned i = 0; i < MBR_SLOTS; i++, at += 16)
    slots[i] =
        valid ? (struct slot){at[4], little (at + 8, 4), little (at + 12, 4)}
              : (struct slot){0};
}

static bool
is_extended (struct slot slot)
{
  return slot.count != 0 &&
         (slot.type == 0x05 || slot.type == 0x0f || slot.type == 0x85);
}

static struct extent
extent_of (const struct disk *disk, uint64_t base, struct slot slot)
{
  return (struct extent){(base + slot.first) * disk->sector,
                         is_extended (slot) ? 0 : slot.count * disk->sector};
}

/* Logical partitions are a chain from the sector BASE, which may be a loop. */
static struct extent
in_chain (struct disk *disk, uint64_t base, unsigned number)
{
  struct slot slots[MBR_SLOTS];
  unsigned counted = MBR_SLOTS;

  for (uint64_t at = base, links = 0; at != 0 && links < 256; links++) {
    uint64_t next = 0;

    read_slots (disk, at, slots);
    for (unsigned i = 0; i < 2; i++)
      if (is_extended (slots[i]))
        next = base + slots[i].first;
      else if (slots[i].count != 0 && ++counted == number)
        return extent_of (disk, at, slots[i]);
    at = next;
  }
  return (struct extent){0};
}

static struct extent
in_table (struct disk *disk, unsigned number)
{
  struct slot slots[MBR_SLOTS];
  uint64_t extended = 0;

  read_slots (disk, 0, slots);
  for (unsigned i = 0; i < MBR_SLOTS; i++) {
    if (slots[i].type == PROTECTIVE)
      return in_gpt (disk, number);
    if (is_extended (slots[i]))
      extended = slots[i].first;
  }
  return number <= MBR_SLOTS ? extent_of (disk, 0, slots[number - 1])
                             : in_chain (disk, extended, number);
}

/* ---- The kernel's table ---- */

int
table_compare (dev_t partition)
{
  struct disk disk = {0};
  struct extent found = {0};
  uint64_t start; /* the kernel counts in 512 bytes */
  char path[PATH_MAX], uuid[32];
  struct block block;
  unsigned number;

  if (!block_numbered (partition, &block))
    return TABLE_UNCHECKED;
  number = (unsigned)block_number (block, "partition");
  if (block_text (block, "dm/uuid", uuid, sizeof uuid))
    sscanf (uuid, "part%u-", &number);
  if (!block_start (block, &start))
    return TABLE_UNCHECKED;
  if (number == 0)
    return 0;
  block_node (block_whole (block), path, sizeof path);
  disk.fd = open (path, O_RDONLY | O_DIRECT | O_NONBLOCK | O_CLOEXEC);
  if (disk.fd == -1)
    return errno == EPERM || errno == ENOENT ? TABLE_UNCHECKED : errno;
  if (ioctl (disk.fd, BLKSSZGET, &disk.sector) == -1 || disk.sector < 512 ||
      disk.sector > SECTOR_MAX)
    disk.error = ENOTBLK;
  else
    found = in_table (&disk, number);
  if (disk.error == 0 && (found.start != start * 512 ||
                          (found.size < TL_BALLOT_SPACE &&
                           found.size != block_number (block, "size") * 512))) {
    bool damaged = disk.gpt && !gpt_is_intact (&disk);

    disk.error = disk.error ?: damaged ? TABLE_DAMAGED : TABLE_MOVED;
  }
  close (disk.fd);
  return disk.error;
}

/* ---- For a user who can open only the partition ---- */

int
table_connect (const char *path)
{
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  int fd = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), error;

  snprintf (address.sun_path, sizeof address.sun_path, "%.107s", path);
  if (fd == -1 ||
      connect (fd, (struct sockaddr *)&address, sizeof address) == 0)
    return fd;
  error = errno;
  close (fd);
  errno = error;
  return -1;
}

int
table_check (int fd, const char *volume)
{
  char path[PATH_MAX];
  struct stat file;
  int result, helper;

  if (fstat (fd, &file) == -1)
    return errno;
  result = S_ISBLK (file.st_mode) ? table_compare (file.st_rdev) : 0;
  if (result != TABLE_UNCHECKED)
    return result;
  snprintf (path, sizeof path, TABLE_SOCKET, volume);
  helper = table_connect (path);
  if (helper == -1)
    return errno == ENOENT ? TABLE_UNCHECKED : TABLE_NO_HELPER;
  if (send (helper, &file.st_rdev, sizeof file.st_rdev, MSG_NOSIGNAL) == -1 ||
      recv (helper, &result, sizeof result, 0) != sizeof result)
    result = TABLE_NO_HELPER;
  close (helper);
  return result;
}
