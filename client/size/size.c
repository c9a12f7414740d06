/* `twinlog size`: the rules, and the text.
 *
 * ZFS frees the blocks of a transaction group when it has written that group to
 * the disks, and uses them again two groups later.  So five groups have a part
 * of the log at a time: three that are open or being written, and two that are
 * done.  zfs_wrlog_data_max bounds the data of any three in a row; of five that
 * leaves twice as much at most (dsl_pool_wrlog_count, zil_sync and
 * metaslab_sync_done in OpenZFS).
 */
#include "size/size.h"
#include "arguments.h"
#include "names.h"
#include "lib/clock.h"
#include "commands.h"

#include "lib/exit.h"
#include "config/config.h"
#include "store/limit.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MIB (UINT64_C (1) << 20)
#define GROUPS 2.0        /* what five groups have, in zfs_wrlog_data_max */
#define GROUPS_UNSEEN 2.5 /* five groups, in those two that zpool counts */
#define UNWRITTEN                                                              \
  (8192 * MIB)              /* zfs_wrlog_data_max at most, unless it is set */
#define BLOCKS_ENOUGH 10000 /* to tell what the machine writes */
#define RATIO_MOST 8.0      /* 512 bytes in a block of 4 KiB */

/* ---- The rules ---- */

/* Four labels and the boot block go first.  The rest is cut into equal parts,
 * whose size is a power of two, and what is left over is not used
 * (vdev_metaslab_set_size).
 */
uint64_t
size_room (uint64_t size)
{
  const uint64_t lost = 9 * MIB / 2;
  uint64_t part = 512 * MIB, space;

  if (size < SIZE_LEAST)
    return 0;
  space = size - lost;
  if (space / part < 16)
    for (part = 16 * MIB; part <= space / 16;)
      part *= 2;
  else if (space / part > 200)
    while (part <= space / 200)
      part *= 2;
  return space / part * part;
}

uint64_t
size_for_room (uint64_t room)
{
  uint64_t size = SIZE_LEAST + room / SIZE_LEAST * SIZE_LEAST;

  while (size_room (size) < room)
    size += SIZE_LEAST;
  return size;
}

/* ZFS chooses the size of a block of the log before it knows what comes into
 * it, by those before.  Until 2.2.3 it takes the largest of 16, and small
 * writes between large ones take about 6.5 times their size.  Since then it
 * takes what 7 of 8 commits need: 4 KiB with their header take twice their
 * size, and 3 leaves room for what several writers make of that.
 */
double
size_ratio (const struct size_zfs *zfs, bool *measured)
{
  double most = strverscmp (zfs->version, "2.2.4") < 0 ? 6.5 : 3, ratio;

  *measured =
      zfs->scope != SIZE_MIXED && zfs->blocks >= BLOCKS_ENOUGH && zfs->data > 0;
  if (!*measured)
    return most;
  ratio = (double)zfs->allocated / (double)zfs->data;
  if (!zfs->allocated) { /* a block has 4 KiB at least, and 128 at most */
    double least = (double)zfs->blocks * 4096 / (double)zfs->data;

    ratio = least > most ? least : 32 * least;
    if (least <= most && ratio > most) {
      *measured = false;
      return most;
    }
  }
  /* Beyond that, most blocks had no data in them: names, attributes, or where
   * in a pool without a log the data is.  No limit of ZFS counts these, and one
   * that is made smaller for them only stalls the writers.
   */
  if (ratio > RATIO_MOST) {
    *measured = false;
    return RATIO_MOST;
  }
  return ratio < 1.1 ? 1.1 : ratio;
}

uint64_t
size_never_full (const struct size_zfs *zfs)
{
  bool measured;

  return size_for_room ((uint64_t)((double)(zfs->unwritten ?: UNWRITTEN) *
                                   GROUPS * size_ratio (zfs, &measured)));
}

/* ---- The answer ---- */

/* What was seen of a pool's log. */
struct watched {
  uint64_t room;
  uint64_t most;   /* bytes in use */
  uint64_t fallen; /* blocks that went to the disks of a pool */
  bool mixed;      /* ... and some of them may be of other pools */
  bool idle;       /* ... or a log device was not in use, as in write-through */
};

static int
watch (const char *root, const struct size_wanted *wanted,
       struct watched *watched, char *error, size_t error_size)
{
  int64_t now = clock_milliseconds ();
  int64_t end = now + (int64_t)(wanted->seconds * 1000);
  struct size_zfs before, after;
  struct size_log log;
  int status;

  size_read_zfs (root, wanted->pool, &before);
  for (;;) {
    uint64_t used;

    status = size_read_log (wanted->pool, &log, error, error_size);
    if (status != TL_DONE)
      return status;
    used = (uint64_t)((double)log.used * GROUPS_UNSEEN);
    watched->room = log.room;
    watched->idle |= log.idle;
    if (watched->most < used)
      watched->most = used < log.room ? used : log.room;
    /* The sum falls when a dataset is unmounted. */
    size_read_zfs (root, wanted->pool, &after);
    if (after.beside_logs > before.beside_logs &&
        (after.scope == SIZE_POOL) == (before.scope == SIZE_POOL)) {
      watched->fallen += after.beside_logs - before.beside_logs;
      watched->mixed |= before.scope == SIZE_MIXED || after.scope == SIZE_MIXED;
    }
    before = after;
    now = clock_milliseconds ();
    if (log.room == 0 || now >= end)
      break;
    poll (NULL, 0, end - now < 500 ? (int)(end - now) : 500);
  }
  return TL_DONE;
}

static void
show_zfs (const struct size_zfs *zfs, double ratio, bool measured, FILE *stream)
{
  uint64_t unwritten = zfs->unwritten ? zfs->unwritten : UNWRITTEN;
  char one[TL_AMOUNT_TEXT], two[TL_AMOUNT_TEXT];

  if (zfs->version[0])
    fprintf (stream, "OpenZFS %s", zfs->version);
  else
    fprintf (stream, "ZFS is not loaded here; its defaults");
  if (zfs->unlimited)
    fprintf (stream,
             ": no limit on the writes that wait for the disks\n"
             "  a log of any size can fill; a newer OpenZFS prevents that\n");
  else
    fprintf (stream,
             ": up to %s of writes wait for the disks\n"
             "  a log that never fills then: %s\n",
             tl_amount (unwritten, one),
             tl_amount (size_never_full (zfs), two));
  fprintf (stream, "  a written byte takes %.1f bytes of the log (%s)\n", ratio,
           !measured                 ? "the most that is to be expected"
           : zfs->scope == SIZE_POOL ? "as counted for the pool's datasets"
                                     : "as counted since ZFS was loaded");
}

static void
show_watched (const struct size_wanted *wanted, const struct watched *watched,
              FILE *stream)
{
  char one[TL_AMOUNT_TEXT], two[TL_AMOUNT_TEXT];

  fprintf (stream,
           "%s: a log with room for %s\n"
           "  in use within %g s: at most %s\n"
           "  blocks that found no room in a log: ",
           wanted->pool, tl_amount (watched->room, one), wanted->seconds,
           tl_amount (watched->most, two));
  if (watched->idle)
    fputs ("unknown\n    a log device is offline or has failed\n", stream);
  else if (watched->mixed)
    fprintf (stream,
             "unknown\n    this ZFS counts all pools together: %" PRIu64 "\n",
             watched->fallen);
  else
    fprintf (stream, "%" PRIu64 "\n", watched->fallen);
}

/* Half of the lines would do harm: ZFS writes to the disks with all its might
 * only where zfs_dirty_data_max is nearly reached.
 */
static void
show_lines (const struct size_zfs *zfs, uint64_t room, double ratio,
            FILE *stream)
{
  uint64_t unwritten = (uint64_t)((double)room / GROUPS / ratio) / MIB * MIB;
  uint64_t dirty = unwritten;

  /* More than ZFS itself takes of the memory would do harm elsewhere. */
  if (zfs->memory && dirty > zfs->memory / 10)
    dirty = zfs->memory / 10 / MIB * MIB;
  if (dirty > UNWRITTEN / 2)
    dirty = UNWRITTEN / 2;
  if (unwritten > 2 * dirty)
    unwritten = 2 * dirty;
  fputs (
      "The limits also throttle asynchronous writes, and every other pool.\n",
      stream);
  fprintf (stream, "\noptions zfs zfs_dirty_data_max=%" PRIu64 "\n", dirty);
  if (!zfs->unlimited)
    fprintf (stream, "options zfs zfs_wrlog_data_max=%" PRIu64 "\n", unwritten);
}

/* A full log loses nothing, so lower limits need a reason. */
static void
advise (const struct size_wanted *wanted, const struct watched *watched,
        const struct size_zfs *zfs, double ratio, FILE *stream)
{
  char size[TL_AMOUNT_TEXT];

  if (wanted->size)
    fprintf (stream,
             "\nOnly if a log of %s overflows under your usual load, and\n"
             "cannot be enlarged,",
             tl_amount (wanted->size, size));
  else if (watched->room && watched->fallen && !watched->mixed &&
           !watched->idle)
    fputs ("\nThe log has overflowed, which loses nothing but slows commits.\n"
           "If you cannot enlarge it,",
           stream);
  else {
    fputs (
        "\nNo overflow was seen, so leave the ZFS options as they are.\n"
        "To find one, run twinlog size POOL --seconds 10m under peak load.\n",
        stream);
    return;
  }
  fputs (" lower these limits in /etc/modprobe.d/zfs.conf\non both machines.\n",
         stream);
  show_lines (zfs, wanted->size ? size_room (wanted->size) : watched->room,
              ratio, stream);
}

int
size_report (const char *root, const struct size_wanted *wanted, FILE *stream)
{
  struct watched watched = {0};
  char error[1024];
  struct size_zfs zfs;
  bool measured;
  double ratio;
  int status;

  if (wanted->pool[0]) {
    status = watch (root, wanted, &watched, error, sizeof error);
    if (status != TL_DONE)
      return command_complain (status, "%s", error);
  }
  size_read_zfs (root, wanted->pool, &zfs);
  ratio = size_ratio (&zfs, &measured);
  show_zfs (&zfs, ratio, measured, stream);
  if (watched.room)
    show_watched (wanted, &watched, stream);
  else if (wanted->pool[0])
    fprintf (stream, "%s: no log device\n", wanted->pool);
  advise (wanted, &watched, &zfs, ratio, stream);
  return TL_DONE;
}

/* A volume stands for its pools, unless a pool has the same name. */
static int
report_named (struct size_wanted *wanted)
{
  json_auto_t *pools = names_pools (wanted->pool);
  json_t *pool;
  int status = TL_DONE;
  size_t i;

  if (json_array_size (pools) == 0 ||
      size_read_log (wanted->pool, &(struct size_log){0}, NULL, 0) != TL_FAILED)
    status = size_report ("", wanted, stdout);
  else
    json_array_foreach (pools, i, pool) {
      snprintf (wanted->pool, sizeof wanted->pool, "%s",
                json_string_value (pool));
      fputs (i > 0 ? "\n" : "", stdout);
      status = size_report ("", wanted, stdout) ?: status;
    }
  return status;
}

int
command_size (const struct arguments *arguments)
{
  struct size_wanted wanted;
  char error[1024];
  int status;

  if (size_parse (arguments, &wanted, error, sizeof error) == -1)
    return command_complain (TL_USAGE, "%s", error);
  signal (SIGCHLD, SIG_DFL); /* else the exit status of zpool may be lost */
  status = report_named (&wanted);
  return command_written () == TL_DONE ? status : TL_FAILED;
}
