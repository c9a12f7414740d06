/* `init`, `add` and `erase`: only they write a header.  Rules A1 and A9. */
#include "arbiter.h"
#include "lib/line.h"

#include <blkid.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SPOOL_MAGIC "tl-spool" /* libblkid does not know it */

static void
refuse_signature (const char *volume, const char *disk, int fd)
{
  const unsigned char *block = device_read (fd, 0, 1);
  const char *type = "unknown", *owner;
  struct tl_ballot_header header;
  blkid_probe probe;
  int found;

  if (!block)
    arbiter_fail ("cannot read %s: %m; check the disk", disk);
  /* In these two cases, "Starting over" would destroy a working arbiter. */
  owner = tl_ballot_decode_header (&header, block) ? header.volume : NULL;
  if (owner && strcmp (owner, ARBITER_SCRATCH) == 0)
    arbiter_fail (
        "%s belongs to a test already; if that has ended, run twinlog "
        "arbiter erase VOLUME %s --disks %s --force",
        disk, SHELL_WORD (disk), SHELL_WORD (disk));
  if (owner && strcmp (owner, volume) != 0)
    arbiter_fail (
        "%s is an arbiter disk already, of %s; name a spare partition %s", disk,
        header.volume,
        strcmp (volume, ARBITER_SCRATCH) == 0 ? "with --disks"
                                              : "in arbiter-disks=");
  if (tl_ballot_has_magic (block))
    arbiter_fail ("%s is an arbiter disk already, so nothing was written; "
                  "to erase the disk, see \"Starting over\" in "
                  "twinlog-arbiter(7)",
                  disk);
  if (memcmp (block, SPOOL_MAGIC, strlen (SPOOL_MAGIC)) == 0)
    arbiter_fail ("%s holds a twinlog spool; use another partition", disk);
  /* libblkid reads through the page cache, which may be out of date. */
  posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED);
  probe = blkid_new_probe_from_filename (disk);
  if (!probe)
    arbiter_fail ("cannot probe %s: %m; check the disk", disk);
  blkid_probe_enable_superblocks (probe, 1);
  blkid_probe_set_superblocks_flags (probe,
                                     BLKID_SUBLKS_TYPE | BLKID_SUBLKS_BADCSUM);
  blkid_probe_enable_partitions (probe, 1);
  found = blkid_do_fullprobe (probe);
  if (found < 0)
    arbiter_fail ("cannot probe %s for signatures; check the disk", disk);
  if (blkid_probe_lookup_value (probe, "TYPE", &type, NULL) == 0 ||
      blkid_probe_lookup_value (probe, "PTTYPE", &type, NULL) == 0)
    arbiter_fail ("%s has a signature of type %s; use another partition, or "
                  "erase an unused one with wipefs -a",
                  disk, type);
  blkid_free_probe (probe);
}

/* O_EXCL fails on a block device that this machine uses. */
static int
open_unused (const char *volume, const char *disk)
{
  int fd = device_open (disk, O_RDWR | O_EXCL);

  if (fd == -1 && errno == ENOENT)
    arbiter_fail ("%s does not exist; check the path; for a new partition, run "
                  "blockdev --rereadpt on its disk",
                  disk);
  if (fd == -1)
    arbiter_fail ("cannot open %s: %m; name an unused partition, and run this "
                  "as root",
                  disk);
  errno = table_check (fd, volume);
  if (errno == TABLE_MOVED)
    arbiter_fail ("%s has " ARBITER_MOVED, disk);
  if (errno == TABLE_DAMAGED)
    arbiter_fail ("%s: " ARBITER_DAMAGED, disk);
  if (errno != 0 && errno != TABLE_UNCHECKED)
    arbiter_fail ("cannot read the partition table for %s: %m; check the disk, "
                  "and run this as root",
                  disk);
  return fd;
}

static void
require_blank (const char *volume, const char *disk, int fd)
{
  if (lseek (fd, 0, SEEK_END) < TL_BALLOT_SPACE)
    arbiter_fail ("%s is smaller than 3 MiB; use a larger partition", disk);
  refuse_signature (volume, disk, fd);
}

static bool
has_header (int fd, const struct tl_ballot_header *header, unsigned index)
{
  const unsigned char *block = device_read (fd, 0, 1);
  struct tl_ballot_header found;

  return block && tl_ballot_decode_header (&found, block) &&
         found.set == header->set && found.index == index;
}

static void
undo (const struct setup *setup, const int fds[],
      const struct tl_ballot_header *header)
{
  for (unsigned i = 0; i < setup->count; i++)
    for (unsigned index = 0; index < setup->count; index++)
      if (has_header (fds[i], header, index))
        (void)device_write_header (fds[i], NULL); /* the caller fails anyway */
}

/* Has an init like that of WANTED written this header, and nobody an entry? */
static bool
is_only_initialized (int fd, const struct tl_ballot_header *wanted,
                     unsigned index)
{
  const unsigned char *block = device_read (fd, 0, 1);
  struct tl_ballot_header found;
  struct tl_ballot_entry entry;

  if (!block || !tl_ballot_decode_header (&found, block) ||
      found.index != index || found.count != wanted->count ||
      strcmp (found.volume, wanted->volume) != 0 ||
      strcmp (found.node, wanted->node) != 0)
    return false;
  for (unsigned place = 1; place <= 2 * TL_BALLOT_RING; place++) {
    block = place % TL_BALLOT_RING == 1
                ? device_read (fd, place, TL_BALLOT_RING)
                : block + TL_BALLOT_BLOCK;
    if (!block || (tl_ballot_decode_entry (&entry, place, block) &&
                   entry.set == found.set))
      return false;
  }
  return true;
}

/* An init that was interrupted has not reached the last disk. */
static int
open_for_init (const struct setup *setup, const struct tl_ballot_header *header,
               unsigned index)
{
  int fd = open_unused (setup->volume, setup->disks[index]);

  if (index + 1 == setup->count || !is_only_initialized (fd, header, index))
    require_blank (setup->volume, setup->disks[index], fd);
  return fd;
}

/* The rings stay as they are: no leftover has the new set's id. */
void
prepare_init (const struct setup *setup, bool dry_run)
{
  struct tl_ballot_header header = {.set = arbiter_random (),
                                    .count = setup->count};
  int fds[TL_BALLOT_DISKS] = {0};

  snprintf (header.volume, sizeof header.volume, "%s", setup->volume);
  snprintf (header.node, sizeof header.node, "%s", setup->node);
  for (unsigned i = 0; i < setup->count; i++)
    fds[i] = open_for_init (setup, &header, i);
  if (dry_run) {
    puts ("Each partition is suitable; nothing was written.");
    return;
  }
  for (; header.index < setup->count; header.index++)
    if (device_write_header (fds[header.index], &header) == -1) {
      int error = errno;

      undo (setup, fds, &header);
      arbiter_fail ("cannot write %s: %s; check the disk, and run init again",
                    setup->disks[header.index], strerror (error));
    }
  /* Only this shows that two paths lead to one disk. */
  for (unsigned i = 0; i < setup->count; i++)
    if (!has_header (fds[i], &header, i)) {
      undo (setup, fds, &header);
      arbiter_fail ("%s did not keep its header; name three different disks, "
                    "and run init on one machine only",
                    setup->disks[i]);
    }
  printf ("The arbiter of %s is ready on %u disk%s, without a record.\n",
          setup->volume, setup->count, setup->count == 1 ? "" : "s");
}

static const char *
find_listed (const struct setup *setup, const char *disk)
{
  for (unsigned i = 0; i < setup->count; i++)
    if (strcmp (setup->disks[i], disk) == 0)
      return setup->disks[i];
  return NULL;
}

void
prepare_add (const struct setup *setup, const char *disk)
{
  struct tl_ballot_entry bid, value;
  const char *listed = find_listed (setup, disk);
  char line[ARBITER_LINE];
  enum tl_ballot_next end;
  struct disk_run run;
  int fd;

  if (setup->count == 1)
    arbiter_fail ("add needs an arbiter of three disks; see \"Starting over\" "
                  "in twinlog-arbiter(7)");
  if (!listed)
    arbiter_fail ("%s is not one of the arbiter disks; first put it into "
                  "arbiter-disks= in place of the failed disk",
                  disk);
  fd = open_unused (setup->volume, disk);
  require_blank (setup->volume, disk, fd);
  end = run_task (&run, setup, (struct tl_ballot_task){.verb = TL_BALLOT_ADD},
                  listed);
  if (end != TL_BALLOT_DONE) {
    report_failure (&run, end, line);
    arbiter_fail ("add needs both other disks: %s", line);
  }
  tl_ballot_copies (&run.ballot, &bid, &value);
  if (device_write_entry (fd, &bid) == -1 ||
      device_write_entry (fd, &value) == -1 ||
      device_write_header (fd, &run.ballot.header) == -1)
    arbiter_fail ("cannot write %s: %m; check the disk, and run add again",
                  disk);
  printf ("%s is now an arbiter disk of %s.\nIf this path is new in "
          "arbiter-disks=, reload the primary, and then the secondary.\n",
          disk, setup->volume);
}

/* The id of their set. */
static uint64_t
require_others (const struct setup *setup, const char *listed)
{
  char line[ARBITER_LINE];
  enum tl_ballot_next end;
  struct disk_run run;

  if (setup->count == 1)
    arbiter_fail ("%s is the only arbiter disk; to start over, use --force",
                  listed);
  end = run_task (&run, setup, (struct tl_ballot_task){.verb = TL_BALLOT_READ},
                  listed);
  if (end != TL_BALLOT_DONE) {
    report_failure (&run, end, line);
    arbiter_fail ("erase needs both other disks, or --force to start over: %s",
                  line);
  }
  return run.ballot.header.set;
}

void
prepare_erase (const struct setup *setup, const char *disk, bool forced)
{
  const char *listed = find_listed (setup, disk);
  struct tl_ballot_header header;
  const unsigned char *block;
  uint64_t set = 0;
  bool owned;
  int fd;

  /* Another pair on the same storage may have a volume of the same name. */
  if (!listed)
    arbiter_fail ("%s is not one of the arbiter disks; give its path as in "
                  "arbiter-disks=",
                  disk);
  /* This may take long, so the place and the header are checked afterwards. */
  if (!forced)
    set = require_others (setup, listed);
  fd = open_unused (setup->volume, disk);
  block = device_read (fd, 0, 1);
  if (!block)
    arbiter_fail ("cannot read %s: %m; check the disk", disk);
  if (!tl_ballot_has_magic (block))
    arbiter_fail ("%s has no arbiter header, so nothing was written; it is "
                  "erased already, or the path is wrong",
                  disk);
  owned = tl_ballot_decode_header (&header, block) &&
          strcmp (header.volume, ARBITER_SCRATCH) != 0;
  if (owned && strcmp (header.volume, setup->volume) != 0)
    arbiter_fail ("%s belongs to the volume %s, so nothing was written; check "
                  "arbiter-disks=",
                  disk, header.volume);
  if (owned && !forced && header.set != set)
    arbiter_fail ("%s belongs to another arbiter, which the node %s prepared; "
                  "check arbiter-disks=, or use --force if no pair uses it",
                  disk, header.node);
  if (device_write_header (fd, NULL) == -1)
    arbiter_fail ("cannot write %s: %m; check the disk", disk);
  printf ("The arbiter header of %s is erased.\n", disk);
}
