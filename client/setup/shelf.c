/* A place for the disk arbiter.  Setup chooses only partition 9 of ZFS, because
 * any other blank device may be someone's.
 */
#include "setup/setup.h"
#include "lib/block.h"
#include "machine/zfs/listing.h"

#include "arbiter/rules/format.h"
#include "file/file.h"

#include <ctype.h>
#include <fcntl.h>
#include <glob.h>

/* Partition 9 of ZFS has 16,384 sectors, of 512 or 4096 bytes. */
#define RESERVED (8 << 20)
#define RESERVED_4K (64 << 20)

#define MIB (1 << 20)

/* ---- Devices ---- */

/* ARGV[1] is a device.  0, with its size as the output, if the arbiter would
 * overwrite only zeroes and the entries of an erased arbiter.
 */
static int
peek_unused (const char *const *argv)
{
  static _Alignas (4096) unsigned char bytes[1 << 16];
  int fd = open_unless_piled_up (argv[1]);
  struct tl_ballot_entry entry;

  if (fd == -1)
    return 1;
  for (off_t at = 0; at < TL_BALLOT_SPACE; at += TL_BALLOT_BLOCK) {
    const unsigned char *block = bytes + (size_t)at % sizeof bytes;

    if (block == bytes && pread (fd, bytes, sizeof bytes, at) != sizeof bytes)
      return 1;
    if ((block[0] || memcmp (block, block + 1, TL_BALLOT_BLOCK - 1) != 0) &&
        !tl_ballot_decode_entry (&entry, (unsigned)(at / TL_BALLOT_BLOCK),
                                 block))
      return 1;
  }
  dprintf (STDOUT_FILENO, "%lld", (long long)lseek (fd, 0, SEEK_END));
  return 0;
}

/* 0 unless PATH is unused. */
static uint64_t
unused_size (const char *path)
{
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("peek", path),
                    .function = peek_unused,
                    .limit = SETUP_LIMIT};

  return run_one (&run) == 0 ? strtoull (run.output, NULL, 10) : 0;
}

/* By the rules of udev and of kpartx. */
static void
name_partition (const char *whole, unsigned number, char path[PATH_MAX])
{
  const char *map = strstr (whole, "/dm-uuid-");

  if (map)
    snprintf (path, PATH_MAX, "%.*s/dm-uuid-part%u-%s", (int)(map - whole),
              whole, number, map + strlen ("/dm-uuid-"));
  else
    snprintf (path, PATH_MAX, "%s-part%u", whole, number);
}

/* A disk counts once, however many leaves it has. */
static bool
is_usable (const struct labelled *pool, unsigned i)
{
  for (unsigned k = 0; k < i; k++)
    if (strcmp (pool->disks[k].whole, pool->disks[i].whole) == 0)
      return false;
  return pool->leaves[i].found && !pool->leaves[i].offline &&
         !pool->leaves[i].log;
}

/* The names that are equal on all machines come first. */
static void
list_names (const char *search, glob_t *names)
{
  char *copy = allocated (strdup (search)), pattern[PATH_MAX];

  for (char *rest = copy, *place; (place = strsep (&rest, " "));) {
    snprintf (pattern, sizeof pattern, "%s/{wwn-,dm-uuid-,nvme-eui.,}*", place);
    if (place[0])
      glob (pattern, GLOB_BRACE | GLOB_APPEND, NULL, names);
  }
  free (copy);
}

/* The first of NAMES for the device PATH, or NULL. */
static const char *
best_name (const glob_t *names, const char *path)
{
  for (size_t i = 0; i < names->gl_pathc; i++)
    if (tl_file_same (names->gl_pathv[i], path))
      return names->gl_pathv[i];
  return NULL;
}

/* ---- The offers: each function returns their number ---- */

static void
print_parameter (const char *paths)
{
  setup_print_word ("  Add to the command: arbiter-disks=", paths);
  puts ("\n");
}

/* ZFS also has labels at the end of a device. */
static bool
has_label (const struct scan *scan, const char *path)
{
  for (unsigned p = 0; p < scan->n; p++)
    for (unsigned i = 0; i < scan->pools[p].n; i++)
      if (tl_file_same (scan->pools[p].disks[i].path, path))
        return true;
  return false;
}

static unsigned
offer_blank (const struct scan *scan, const glob_t *names)
{
  unsigned n = 0;

  for (size_t i = 0; i < names->gl_pathc; i++) {
    const char *path = names->gl_pathv[i];
    struct block block;
    uint64_t size;

    if (best_name (names, path) != path || has_label (scan, path) ||
        (block_find (path, &block) &&
         (block_is_unsafe (block) || block_is_claimed (block))))
      continue;
    size = unused_size (path);
    if (size == 0)
      continue;
    printf ("A blank device of %" PRIu64 " MiB, if the peer has it too and "
            "nobody else uses it.\n",
            size / MIB);
    print_parameter (path);
    n++;
  }
  return n;
}

/* A spare is listed a second time while it is in use, or if pools share it.  A
 * side of a mirror cannot be removed.
 */
static bool
is_removable (const struct listing *all, const struct listed_leaf *leaf)
{
  for (unsigned i = 0; i < all->n; i++)
    if (&all->leaves[i] != leaf &&
        strcmp (all->leaves[i].path, leaf->path) == 0)
      return false;
  return leaf->class != VDEV_DATA && leaf->needed <= 1 && !leaf->faulted;
}

static unsigned
offer_auxiliary (const char *pool, const glob_t *names)
{
  static const char *const kinds[] = {[VDEV_LOG] = "The old log device",
                                      [VDEV_CACHE] = "A cache device",
                                      [VDEV_SPARE] = "A spare"};
  AUTO (listing_clear) struct listing all = {};
  unsigned n = 0;

  listing_with_guids (SETUP_LIMIT, &all);
  for (unsigned i = 0; i < all.n; i++) {
    const struct listed_leaf *leaf = &all.leaves[i];
    const char *path = best_name (names, leaf->path);

    if (!path || strcmp (leaf->pool, pool) != 0 || !is_removable (&all, leaf))
      continue;
    printf ("%s, if the peer has it too.  The pool serves meanwhile:\n",
            kinds[leaf->class]);
    setup_print_word ("    zpool remove ", pool);
    printf (" %" PRIu64 " &&", leaf->guid);
    setup_print_words (" ", WORDS ("wipefs", "-a", path));
    print_parameter (path);
    n++;
  }
  return n;
}

struct gap {
  const char *disk;
  json_int_t start; /* a sector */
  unsigned number;  /* for the new partition */
};

/* Room at the end of a GPT, so that the other partitions can still grow. */
static bool
find_gap (const char *disk, struct gap *gap)
{
  struct run run = {.argv = WORDS ("sfdisk", "--json", disk),
                    .limit = SETUP_LIMIT,
                    .stderr_apart = true};
  json_t *all = run_one (&run) == 0 ? json_loads (run.output, 0, NULL) : NULL;
  const json_t *table = json_object_get (all, "partitiontable"), *part;
  json_int_t mib = MIB / (number_in (table, "sectorsize") ?: MIB);
  bool found = status_says (table, "label", "gpt");
  size_t i;

  *gap = (struct gap){
      disk, (number_in (table, "lastlba") / mib - TL_BALLOT_SPACE / MIB) * mib,
      1};
  json_array_foreach (json_object_get (table, "partitions"), i, part) {
    const char *name = command_word (part, "node"), *end = strchr (name, '\0');

    while (end > name && isdigit ((unsigned char)end[-1]))
      end--;
    gap->number = (unsigned)strtoul (end, NULL, 10) + 1; /* they are in order */
    found &= number_in (part, "start") + number_in (part, "size") <= gap->start;
  }
  json_decref (all);
  run_clear (&run);
  return found;
}

/* A disk that ZFS uses as a whole may still have an old partition table. */
static unsigned
offer_gaps (const struct labelled *pool)
{
  char list[TL_BALLOT_DISKS * (PATH_MAX + 1)], *end = list;
  struct gap gaps[TL_BALLOT_DISKS];
  unsigned n = 0;

  for (unsigned i = 0; i < pool->n && n < TL_BALLOT_DISKS; i++)
    n += is_usable (pool, i) &&
         !tl_file_same (pool->disks[i].path, pool->disks[i].whole) &&
         find_gap (pool->disks[i].whole, &gaps[n]);
  if (n == 0)
    return 0;
  n = n == TL_BALLOT_DISKS ? n : 1;
  puts ("Free space beside the pool's partitions.  Run here:");
  for (unsigned i = 0; i < n; i++) {
    printf ("    echo %" JSON_INTEGER_FORMAT ",3MiB | sfdisk -N %u --no-reread "
            "--no-tell-kernel -w never",
            gaps[i].start, gaps[i].number);
    setup_print_words (" ", WORDS (gaps[i].disk));
  }
  puts ("  Then run on both machines:");
  for (unsigned i = 0; i < n; i++) {
    struct block block;
    bool map = block_find (gaps[i].disk, &block) && block_is_multipath (block);

    setup_print_word ("    blockdev --flushbufs ", gaps[i].disk);
    setup_print_words (map ? " && kpartx -u -p -part " : " && partx -u ",
                       WORDS (gaps[i].disk));
    *end++ = ',';
    name_partition (gaps[i].disk, gaps[i].number, end);
    end += strlen (end);
  }
  print_parameter (list + 1);
  return 1;
}

static void
refuse_with_offers (const struct setup_job *job)
{
  AUTO (globfree) glob_t names = {0};
  unsigned n;

  list_names (job->search ?: "/dev/disk/by-id", &names);
  puts ("The arbiter needs 3 MiB on one or three shared devices.  With one, "
        "nothing is\ntaken over while that device has failed.\n");
  n = offer_blank (&job->scan, &names);
  n += offer_auxiliary (job->pool, &names);
  if (host_has_program ("sfdisk"))
    n += offer_gaps (job->disks);
  else
    puts ("To look for free space on the pool's disks, install fdisk.\n");
  GIVE_UP (
      TL_FAILED,
      "no disk of %s has a blank partition 9 for the arbiter; %s, or add "
      "arbiter=COMMAND for a third machine; see twinlog-arbiter(7)",
      job->pool,
      n ? "choose a place above"
        : "give both machines one more small disk or LUN and run this again");
}

/* ---- The proposal ---- */

void
setup_propose_arbiter (struct setup_job *job)
{
  const struct labelled *pool = job->disks;
  char paths[TL_BALLOT_DISKS][PATH_MAX];
  unsigned n = 0;

  for (unsigned i = 0; i < pool->n && n < TL_BALLOT_DISKS; i++) {
    uint64_t size;

    name_partition (pool->disks[i].whole, 9, paths[n]);
    size = is_usable (pool, i) ? unused_size (paths[n]) : 0;
    n += size == RESERVED || size == RESERVED_4K;
  }
  if (n == 0)
    refuse_with_offers (job);
  if (n < TL_BALLOT_DISKS) {
    n = 1;
    puts ("Fewer than three disks have a blank partition 9, so the arbiter "
          "gets one.\n"
          "While that disk has failed, the pair cannot survive the loss of a "
          "machine.\n"
          "To name three partitions yourself, add "
          "arbiter-disks=PATH,PATH,PATH.\n");
  }
  for (unsigned i = 0; i < n; i++)
    lines_add (&job->lines, "arbiter-disks", NULL, paths[i]);
}
