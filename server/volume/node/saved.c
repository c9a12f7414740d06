#include "node/shared.h"
#include "lib/manager.h"
#include "file/file.h"
#include "spool/spool.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MIB (1u << 20)
#define PIECE (2 * MIB) /* bytes of one write to the disk */
#define TELL 5000000    /* microseconds between two messages to systemd */
#define WHY 900

static struct tl_spool_config
spool_config (const struct tl_node *node, const struct tl_record *record)
{
  return (struct tl_spool_config){.path = node->saved.path,
                                  .size = node->config.size,
                                  .volume = node->config.volume,
                                  .node = node->config.node,
                                  .uuid = record->uuid,
                                  .sparse = true};
}

static void
log_line (struct tl_node *node, enum tl_level level, const char *text,
          const char *more)
{
  tl_lock (node);
  tl_log_add (node, level, "%s%s", text, more);
  tl_unlock (node);
}

/* ---- At the start ---- */

void
tl_saved_unreadable (struct tl_node *node, const char *why)
{
  tl_trouble (node, TL_AT_SAVED, "the saved copy cannot be read: %s", why);
}

/* A copy that cannot be opened may be current. */
static bool
open_copy (struct tl_node *node, const struct tl_record *record,
           const struct tl_kept *kept)
{
  struct tl_spool_config config = spool_config (node, record);
  struct tl_saved_copy *saved = &node->saved;
  struct tl_spool_moment moment;
  char why[WHY];

  if (!tl_saved_is_current (record->incarnation, record, kept))
    return false;
  config.existing = true;
  if (tl_spool_open (&saved->spool, &config, why, sizeof why) != 0) {
    tl_saved_unreadable (node, why);
    saved->read = !node->config.spool;
    return true;
  }
  saved->read = tl_spool_moment (saved->spool, &moment) &&
                tl_saved_is_current (moment.id, record, kept);
  if (!saved->read) {
    tl_spool_close (saved->spool);
    saved->spool = NULL;
  }
  return saved->read;
}

int
tl_saved_open (struct tl_node *node, const struct tl_record *record,
               const struct tl_kept *kept, char *error, size_t error_size)
{
  struct tl_saved_copy *saved = &node->saved;
  struct stat file;

  tl_saved_name (&node->config, saved->path);
  if (lstat (saved->path, &file) == -1)
    return 0;
  /* A missing state file may be put back, also over one with only a pin. */
  saved->unread = !record || tl_record_blank (record);
  saved->lingers = saved->unread || open_copy (node, record, kept);
  if (saved->lingers)
    return 0;
  log_line (node, TL_INFO,
            "removing the saved copy, which is not current: ", saved->path);
  return tl_saved_remove (&node->config, error, error_size);
}

bool
tl_saved_tidy (struct tl_node *node)
{
  struct tl_status status;
  char why[WHY];

  if (!node->saved.lingers)
    return false;
  tl_core_status (node->core, tl_now (), &status);
  if (status.disk != TL_DISK_UPTODATE)
    return false;
  node->saved.lingers = false;
  tl_unlock (node);
  if (tl_saved_remove (&node->config, why, sizeof why) == -1)
    tl_trouble (node, TL_AT_SAVED, "%s", why);
  else
    tl_trouble_over (node, TL_AT_SAVED, "the saved copy is not needed");
  tl_lock (node);
  return true;
}

/* ---- At the end ---- */

/* TimeoutStopSec= is for a disk that hangs, not for a large volume. */
static void
tell_manager (uint64_t done, uint64_t total)
{
  char text[100];

  snprintf (text, sizeof text,
            "STATUS=saving the volume: %" PRIu64 " of %" PRIu64
            " MiB\nEXTEND_TIMEOUT_USEC=%u000000",
            done * TL_BLOCK / MIB, total * TL_BLOCK / MIB, TL_LAST_CHECKPOINT);
  tl_manager_tell (text);
}

/* Copy runs of content from *BLOCK on into BUFFER; their number. */
static unsigned
collect (struct tl_node *node, uint64_t *block, struct tl_blocks *runs,
         unsigned char *buffer, uint64_t *done)
{
  const struct tl_map *content = tl_store_allocated (node->store);
  uint64_t room = PIECE / TL_BLOCK;
  unsigned n = 0;

  tl_lock (node);
  while (room > 0 &&
         (*block = tl_map_next (content, *block, true)) < content->blocks) {
    uint64_t count = tl_map_run (content, *block, room);

    tl_store_read (node->store, *block * TL_BLOCK, count * TL_BLOCK, buffer);
    runs[n++] =
        (struct tl_blocks){.block = *block, .count = count, .content = true};
    buffer += count * TL_BLOCK;
    *block += count;
    *done += count;
    room -= count;
  }
  tl_unlock (node);
  return n;
}

static int
put_content (struct tl_node *node, struct tl_spool *spool, char why[WHY])
{
  uint64_t total = tl_store_allocated (node->store)->count;
  unsigned char *buffer = aligned_alloc (PIECE, PIECE);
  struct tl_blocks runs[PIECE / TL_BLOCK];
  uint64_t block = 0, done = 0, tell_at = 0;
  int r = buffer ? 0 : -1;

  snprintf (why, WHY, "no memory is left");
  while (r == 0 && done < total) {
    unsigned n = collect (node, &block, runs, buffer, &done);

    r = tl_spool_put (spool, runs, n, buffer, why, WHY);
    if (tl_now () >= tell_at) {
      tell_manager (done, total);
      tell_at = tl_now () + TELL;
    }
  }
  free (buffer);
  return r;
}

static int
write_copy (struct tl_node *node, const struct tl_record *record,
            const struct tl_moment *moment, char why[WHY])
{
  const struct tl_spool_config config = spool_config (node, record);
  const struct tl_spool_moment last = {.id = moment->id,
                                       .view = moment->view,
                                       .position = moment->position,
                                       .closed = moment->closed,
                                       .time = (uint64_t)time (NULL)};
  uint64_t bytes = tl_store_allocated (node->store)->count * TL_BLOCK;
  struct tl_spool *spool = NULL;
  int r;

  if (tl_saved_remove (&node->config, why, WHY) == -1 ||
      tl_saved_lacks_room (&node->config, bytes, why, WHY))
    return -1;
  r = tl_spool_open (&spool, &config, why, WHY);
  if (r == 0) {
    tl_spool_label (spool, &record->uuid);
    r = put_content (node, spool, why);
  }
  if (r == 0)
    r = tl_spool_commit (spool, &last, why, WHY);
  tl_spool_close (spool);
  if (r != 0)
    tl_file_remove (config.path, 0);
  return r == 0 ? 0 : -1;
}

/* The state file may have a record of which the core has not heard. */
static bool
is_needed (struct tl_node *node, struct tl_record *stored,
           struct tl_moment *moment)
{
  char why[WHY];
  bool needed;

  tl_lock (node);
  needed = tl_core_may_save (node->core);
  tl_unlock (node);
  if (!needed)
    return false;
  tl_persist_await (node);
  if (tl_state_load (node->config.state, stored, why, sizeof why) != 0)
    *stored = node->persist.last_saved; /* it may be put back */
  tl_lock (node);
  needed = tl_core_saves (node->core, stored, moment);
  tl_unlock (node);
  return needed;
}

bool
tl_saved_write (struct tl_node *node)
{
  struct tl_record stored;
  struct tl_moment moment;
  char why[WHY];
  bool due, ok = true;

  tl_lock (node);
  due = !node->saved.over && (!node->config.spool || node->follow.unclean);
  tl_unlock (node);
  if (due && is_needed (node, &stored, &moment)) {
    ok = write_copy (node, &stored, &moment, why) == 0;
    log_line (node, ok ? TL_INFO : TL_ERROR,
              ok ? "the volume was saved to "
                 : "the volume is not saved, so the last writes are lost "
                   "unless the peer has them; keep the peer running: ",
              ok ? node->saved.path : why);
    tl_log_flush_unless_stuck (node);
  }
  tl_lock (node);
  node->saved.over = true;
  tl_unlock (node);
  return ok;
}

bool
tl_node_may_save (struct tl_node *node)
{
  bool may;

  tl_lock (node);
  may = !node->saved.over;
  tl_unlock (node);
  return may;
}
