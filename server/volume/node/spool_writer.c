#include "node/shared.h"
#include "spool/spool.h"
#include "lib/thread.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

/* Bytes between two writes to the disk.  As one huge page, the kernel and the
 * disk handle them in one piece.
 */
#define BUFFER (2u << 20)
#define UNDER_LOCK (16u << 10) /* bytes that are copied while others wait */

/* ---- Open ---- */

/* Lock held, if the node runs. */
static int
allocate (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_follow *f = &node->follow;

  if (f->buffer)
    return 0;
  f->buffer = aligned_alloc (BUFFER, BUFFER);
  if (!f->buffer || tl_store_watch (node->store) == -1) {
    free (f->buffer);
    f->buffer = NULL;
    snprintf (error, error_size, "no memory for the spool");
    return -1;
  }
  madvise (f->buffer, BUFFER, MADV_HUGEPAGE);
  return 0;
}

int
tl_follow_open (struct tl_node *node, const struct tl_record *record,
                char *error, size_t error_size)
{
  node->follow.restores = node->config.spool || node->saved.read;
  if (!node->config.spool)
    return 0;
  node->follow.path = node->config.spool;
  if (allocate (node, error, error_size) == -1)
    return -1;
  return tl_spooling_open (node, record, error, error_size);
}

/* ---- Back into the RAM ---- */

/* One run of it.  The core gives it up where the partner has the data. */
static bool
take (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  struct tl_node *node = opaque;
  const unsigned char *from = bytes;
  bool goes_on = true;

  for (uint64_t at = 0, part; goes_on && at < length; at += part) {
    part = length - at < UNDER_LOCK ? length - at : UNDER_LOCK;
    tl_lock (node);
    if (node->over)
      node->follow.reading = false;
    if (node->follow.reading &&
        tl_store_reserve (node->store, offset + at, part) != 0) {
      tl_log_add (node, TL_ERROR, "no memory is left for the spool's data");
      node->follow.reading = false;
    }
    goes_on = node->follow.reading;
    if (goes_on) {
      tl_store_write (node->store, offset + at, part, from + at);
      node->follow.done += part;
      node->follow.left -= part;
      tl_core_spool_progress (node->core, tl_now ());
    }
    tl_unlock (node);
  }
  return goes_on;
}

/* What is read back, or NULL. */
static struct tl_spool *
source (const struct tl_node *node)
{
  return node->saved.read ? node->saved.spool : node->follow.spool;
}

static void
read_back (struct tl_node *node)
{
  struct tl_event event = {.type = TL_EV_RESTORED};
  struct tl_spool *spool = source (node);
  struct tl_spool_moment found;
  bool any = spool && tl_spool_moment (spool, &found);
  char why[900];

  if (any && tl_spool_read (spool, take, node, why, sizeof why) == -1) {
    any = false;
    if (node->saved.read) {
      tl_saved_unreadable (node, why);
    } else {
      tl_trouble (node, TL_AT_SPOOL, "spool=%s", why);
      tl_spooling_drop (node);
    }
  }
  tl_lock (node);
  any = any && node->follow.reading;
  if (any) {
    tl_store_unchanged (node->store); /* the spool has it all */
    node->follow.time = found.time;
    event.moment = (struct tl_moment){.id = found.id,
                                      .view = found.view,
                                      .position = found.position,
                                      .closed = found.closed,
                                      .lossless = found.lossless};
    event.moment.number = tl_spool_number (spool);
  }
  if (node->saved.read)
    tl_store_changed_all (node->store); /* a spool has none of it */
  node->follow.reading = false;
  tl_step (node, &event);
  tl_send_and_unlock (node);
  tl_spool_close (node->saved.spool);
  node->saved.spool = NULL;
}

/* ---- The next moment ---- */

/* As many as the buffer has blocks. */
#define RUNS (BUFFER / TL_BLOCK)

/* Copy what has changed, as far as the buffer goes.  The number of RUNS; MOMENT
 * is filled in once nothing is left, which is when the store and what was taken
 * are the same.
 *
 * The copies are made without the lock: who releases a mutex and takes it again
 * at once lets nobody in.  Between them the threads that serve get the CPU, so
 * that a write waits for one copy, not for a time slice.
 */
static unsigned
collect (struct tl_node *node, struct tl_blocks runs[RUNS],
         struct tl_moment *moment, bool *all)
{
  unsigned n = 0, blocks = 0;

  while (!*all && n < RUNS && blocks < RUNS) {
    struct tl_changes changes;
    bool has_time;

    tl_lock (node);
    if (node->follow.next.due) {
      tl_unlock (node);
      *all = true; /* of a spool that is no longer wanted */
      break;
    }
    tl_store_take_changes (node->store, RUNS - (n > blocks ? n : blocks),
                           node->follow.buffer + (size_t)blocks * TL_BLOCK,
                           &changes);
    *all = tl_store_changed_bytes (node->store) == 0;
    if (*all && !tl_core_moment (node->core, tl_now (), moment))
      moment->id = 0;
    tl_core_spool_progress (node->core, tl_now ());
    has_time = tl_core_spool_has_time (node->core, tl_now ());
    tl_unlock (node);
    tl_store_copy_changes (node->store, &changes);
    memcpy (runs + n, changes.runs, changes.n * sizeof *runs);
    n += changes.n;
    blocks += (unsigned)changes.blocks;
    if (has_time)
      sched_yield ();
  }
  return n;
}

/* 0, or -1 with one line in ERROR. */
static int
write_moment (struct tl_node *node, struct tl_moment *moment, char *error,
              size_t error_size)
{
  struct tl_spool *spool = node->follow.spool;
  struct tl_blocks runs[RUNS];
  bool all = false;

  while (!all) {
    unsigned n = collect (node, runs, moment, &all);

    if (tl_spool_put (spool, runs, n, node->follow.buffer, error, error_size) ==
        -1)
      return -1;
  }
  if (moment->id == 0)
    return 0; /* what was put is part of the next one */

  const struct tl_spool_moment next = {.id = moment->id,
                                       .view = moment->view,
                                       .position = moment->position,
                                       .closed = moment->closed,
                                       .lossless = moment->lossless,
                                       .time = (uint64_t)time (NULL)};

  return tl_spool_commit (spool, &next, error, error_size);
}

static bool
is_member (struct tl_node *node)
{
  struct tl_status status;

  tl_lock (node);
  tl_core_status (node->core, tl_now (), &status);
  tl_unlock (node);
  return status.spool != TL_SPOOL_NONE && status.spool != TL_SPOOL_WAITS &&
         status.spool != TL_SPOOL_READING;
}

/* The last checkpoint of a clean shutdown is not durable.  The loop has ended,
 * so this thread writes the log itself.
 */
static void
report_unclean (struct tl_node *node, const char *why)
{
  tl_lock (node);
  node->follow.unclean = true;
  tl_log_add (node, TL_ERROR,
              "the last checkpoint failed, so the spool may lack the latest "
              "writes; keep the peer running: %s",
              why);
  tl_unlock (node);
  tl_log_flush (node);
}

static void
bring_up_to_date (struct tl_node *node, bool last)
{
  struct tl_event event = {.type = TL_EV_SPOOLED, .spooled.ok = true};
  char why[900];

  if (tl_spooling_prepare (node, why, sizeof why) == -1 ||
      write_moment (node, &event.spooled.moment, why, sizeof why) == -1) {
    event.spooled.ok = false;
    event.spooled.reason = why;
    tl_spooling_drop (node);
    if (last)
      report_unclean (node, why);
  }
  if (event.spooled.ok && event.spooled.moment.id != 0)
    tl_trouble_over (node, TL_AT_SPOOL, "the spool holds the volume again");
  tl_lock (node);
  if (node->follow.next.due) {
    tl_unlock (node);
    return;
  }
  if (event.spooled.ok && event.spooled.moment.id != 0) {
    event.spooled.moment.number = tl_spool_number (node->follow.spool);
    tl_checkpoint_durable (node, &event.spooled.moment);
  }
  tl_step (node, &event);
  tl_send_and_unlock (node);
}

/* ---- The thread ---- */

static void *
follow (void *opaque)
{
  struct tl_node *node = opaque;
  bool ending = false;

  if (node->follow.restores)
    read_back (node);
  while (!ending) {
    tl_lock (node);
    for (;;)
      if (node->follow.next.due)
        tl_spooling_change (node);
      else if (node->follow.wanted || node->follow.ending)
        break;
      else if (!tl_saved_tidy (node))
        tl_spooling_idle (node);
    ending = node->follow.ending;
    node->follow.wanted = false;
    tl_unlock (node);
    if (!ending || is_member (node))
      bring_up_to_date (node, ending);
  }
  tl_lock (node);
  node->follow.running = false;
  pthread_cond_broadcast (&node->follow.work);
  tl_unlock (node);
  return NULL;
}

/* Lock held. */
static int
start (struct tl_node *node)
{
  struct tl_follow *f = &node->follow;
  int r = tl_checkpoint_start (node);

  if (r != 0)
    return r;
  f->left = source (node) ? tl_spool_bytes (source (node)) : 0;
  r = tl_thread_start (&f->thread, follow, node);
  f->running = r == 0;
  f->reading = f->running && f->restores;
  if (r == 0)
    pthread_setname_np (f->thread, "twinlog-spool");
  return r;
}

int
tl_follow_start (struct tl_node *node)
{
  int r;

  tl_lock (node);
  r = start (node);
  tl_unlock (node);
  return r;
}

int
tl_follow_ready (struct tl_node *node, char *error, size_t error_size)
{
  int r, number;

  tl_lock (node);
  r = allocate (node, error, error_size);
  number = r == 0 && !node->over && !node->follow.running ? start (node) : 0;
  tl_unlock (node);
  if (number == 0)
    return r;
  snprintf (error, error_size, "cannot start a thread: %s", strerror (number));
  return -1;
}

void
tl_follow_change (struct tl_node *node, struct tl_next_spool *next)
{
  struct tl_follow *f = &node->follow;
  /* One that the thread has not taken yet goes back, to be closed. */
  struct tl_next_spool untaken = f->next;

  f->next = *next;
  *next = untaken;
  f->next.due = true;
  f->wanted = false;
  pthread_cond_broadcast (&f->work);
}

bool
tl_follow_end (struct tl_node *node)
{
  uint64_t until = tl_now () + TL_LAST_CHECKPOINT * UINT64_C (1000000);
  bool ended;

  tl_lock (node);
  node->follow.ending = true;
  pthread_cond_broadcast (&node->follow.work);
  while (node->follow.running &&
         tl_wait_until (node, &node->follow.work, until))
    ;
  ended = !node->follow.running;
  tl_unlock (node);
  if (!ended && is_member (node))
    report_unclean (node, "the disk did not finish in time");
  return ended;
}

void
tl_follow_close (struct tl_node *node)
{
  struct tl_follow *f = &node->follow;

  if (f->thread)
    pthread_join (f->thread, NULL);
  tl_spool_close (f->spool);
  tl_spool_close (node->saved.spool);
  tl_spooling_unmake (&f->next);
  free (f->buffer);
}

bool
tl_node_has_spool (struct tl_node *node)
{
  bool has;

  tl_lock (node);
  has = node->config.spool != NULL;
  tl_unlock (node);
  return has;
}

bool
tl_node_unclean (struct tl_node *node)
{
  bool unclean;

  tl_lock (node);
  unclean = node->follow.unclean;
  tl_unlock (node);
  return unclean;
}
