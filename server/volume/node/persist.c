/* The state file is written off the loop: a disk may take its time.  The core
 * has one record under way; where it asks again before the answer, the newest
 * record is saved and each request is answered.
 *
 * Each save has a process of its own.  Where the disk hangs, the kernel lets
 * nobody end who waits for it; the node is to end all the same.  That process
 * keeps the lock of the state file: nobody reads the file, or writes it, while
 * an old write may still come through.
 *
 * A file that somebody removes is written again, from what was saved last.  And
 * a disk that takes no more writes is found before a view needs it: the lock
 * file is touched now and then.
 */
#include "node/shared.h"
#include "resources/paths.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* How long a node that ends waits for a save. */
#define LEAVE_MS 250
#define LAST_SAVE 10000000 /* microseconds, before a saved copy */

/* Microseconds: between two touches at most, and how late a timer may be. */
#define TOUCH_MOST 10000000
#define STOOD_STILL 100000

/* ---- The process that saves ---- */

static void
save (struct tl_node *node, const char *text)
{
  struct tl_saved *saved = node->persist.saved;

  saved->result = tl_state_write (node->config.state, text, saved->reason,
                                  sizeof saved->reason);
}

/* Let go of all that is the node's, save the lock: its clients and its peer are
 * to see that it has ended.
 */
static void
let_go (struct tl_node *node)
{
  dup2 (node->state_lock, 3);
  node->state_lock = 3;
  close_range (4, ~0U, 0);
  child_drop_streams ();
}

/* False where no process can be had, or watched.  It has a copy of locks that
 * other threads held, those of malloc too, and must not take any.
 */
static bool
save_apart (struct tl_node *node, const char *text)
{
  struct tl_persist *persist = &node->persist;

  snprintf (persist->saved->reason, TL_REASON,
            "%s: the process that writes it was killed", node->config.state);
  persist->child = tl_fork (SIGKILL); /* with the node, unless it hangs */
  if (persist->child == 0) {
    let_go (node);
    save (node, text);
    _exit (0);
  }
  if (persist->child == -1)
    return false;
  persist->pidfd = pidfd_open (persist->child, 0);
  if (persist->pidfd != -1)
    return true;
  kill (persist->child, SIGKILL);
  tl_wait (persist->child);
  return false;
}

static void
touch (struct tl_node *node)
{
  struct tl_saved *saved = node->persist.saved;
  int error = tl_touch (node->state_lock);

  saved->result = error ? -1 : 0;
  if (error) /* strerror may allocate */
    snprintf (saved->reason, sizeof saved->reason, "%s: %s", node->config.state,
              strerror (error));
}

/* Is the directory there, and the lock ours?  Where somebody removed them they
 * are made again, and what stands is saved again.
 */
static bool
keep_place (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;
  struct tl_saved *saved = persist->saved;

  if (tl_state_locked (node->config.state, node->state_lock))
    return true;
  persist->removed = true;
  if (persist->job == TL_TOUCH)
    persist->job = TL_SAVE_AGAIN;
  return tl_path_make_parent ("state", node->config.state, saved->reason,
                              sizeof saved->reason) != -1 &&
         tl_state_lock_again (node->config.state, node->state_lock,
                              saved->reason, sizeof saved->reason) == 0;
}

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_persist *persist = &node->persist;
  AUTO_FREE char *text = NULL;

  persist->pidfd = -1;
  persist->saved->result = -1;
  if (!keep_place (node))
    return;
  if (persist->job == TL_SAVE_AGAIN) {
    if (!persist->any_saved) { /* the lock was all there is */
      persist->saved->result = 0;
      return;
    }
    persist->saving = persist->last_saved;
  }
  if (persist->job == TL_TOUCH) {
    touch (node);
    return;
  }
  text = tl_state_print (node->config.state, &persist->saving,
                         persist->saved->reason, TL_REASON);
  if (text && !save_apart (node, text))
    save (node, text);
}

/* ---- What comes of it ---- */

/* The core waits for it. */
static void
answer (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;
  struct tl_event event = {.type = TL_EV_STORED};

  event.stored.ok = persist->saved->result == 0;
  event.stored.reason = event.stored.ok ? NULL : persist->saved->reason;
  if (event.stored.ok) {
    persist->last_saved = persist->saving;
    persist->any_saved = true;
  }
  tl_lock (node);
  tl_step (node, &event);
  tl_send_and_unlock (node);
}

static void
tell (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;

  tl_trouble_over (node, TL_AT_DISK, "the disk of the state file answers");
  if (persist->saved->result == 0) {
    tl_trouble_over (node, TL_AT_STATE, "the state file can be written");
    if (persist->removed) {
      tl_lock (node);
      tl_log_add (node, TL_WARNING,
                  "state=%s: the file or its lock was removed, and has been "
                  "recreated: find out what removed it",
                  node->config.state);
      tl_unlock (node);
    }
    persist->removed = false;
  } else if (persist->job != TL_SAVE) /* of that the core tells */
    tl_trouble (node, TL_AT_STATE, "the state file %s: %s",
                persist->removed ? "or its lock is gone" : "cannot be written",
                persist->saved->reason);
}

static void
finish (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;

  persist->busy = false;
  if (!node->ending) {
    uv_timer_stop (&persist->late);
    tell (node);
    if (persist->job == TL_SAVE)
      answer (node);
  }
  tl_turn (node);
}

static void
on_closed (uv_handle_t *handle)
{
  struct tl_node *node = handle->data;

  close (node->persist.pidfd);
  finish (node);
}

static void
unwatch (struct tl_node *node)
{
  if (!node->persist.watched)
    return;
  node->persist.watched = false;
  uv_close ((uv_handle_t *)&node->persist.poll, on_closed);
}

static void
on_end (uv_poll_t *poll, int status, int events)
{
  struct tl_node *node = poll->data;

  if (tl_reap (node->persist.child) != CHILD_RUNS)
    unwatch (node);
}

static void on_late (uv_timer_t *timer);

static void
watch_time (struct tl_node *node)
{
  uint64_t late = tl_late_ms (node);

  uv_update_time (&node->loop);
  node->persist.late_at = tl_now () + late * 1000;
  uv_timer_start (&node->persist.late, on_late, late, 0);
}

/* Where the timer itself is late, this process stood still, and perhaps not the
 * disk.
 */
static void
on_late (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  if (node->ending)
    unwatch (node);
  else if (tl_now () > node->persist.late_at + STOOD_STILL)
    watch_time (node);
  else
    tl_trouble (node, TL_AT_DISK,
                "state=%s: its disk has not answered a write for %.1f s",
                node->config.state, (double)tl_late_ms (node) / 1000);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_persist *persist = &node->persist;

  if (persist->pidfd == -1) {
    finish (node);
    return;
  }
  uv_poll_init (&node->loop, &persist->poll, persist->pidfd);
  persist->poll.data = node;
  persist->watched = true;
  uv_poll_start (&persist->poll, UV_READABLE, on_end);
  tl_turn (node);
}

/* What is there to do?  False: nothing. */
static bool
choose (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;
  uint64_t pause = node->config.deadline / 2, now = tl_now ();
  bool any = true;

  tl_lock (node);
  if (node->over)
    any = false;
  else if (persist->wanted) {
    persist->wanted--;
    persist->saving = persist->record;
    persist->job = TL_SAVE;
  } else if (persist->lost) {
    persist->removed = true;
    persist->job = TL_SAVE_AGAIN;
  } else {
    any = now >= persist->touched + (pause < TOUCH_MOST ? pause : TOUCH_MOST);
    persist->job = TL_TOUCH;
  }
  tl_unlock (node);
  if (any) {
    persist->lost = false;
    persist->touched = now;
  }
  return any;
}

void
tl_persist_turn (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;

  if (persist->busy || !choose (node))
    return;
  persist->work.data = node;
  persist->busy = uv_queue_work (&node->loop, &persist->work, run, after) == 0;
  watch_time (node);
}

void
tl_persist_end (struct tl_node *node)
{
  struct tl_persist *persist = &node->persist;

  if (!persist->watched || persist->leaving)
    return;
  persist->leaving = true;
  uv_timer_start (&persist->late, on_late, LEAVE_MS, 0);
}

/* Has the disk yet to answer the node's last write?  Until LATE, it may be that
 * write which keeps the loop from ending.
 */
static bool
is_writing (struct tl_node *node, bool late)
{
  bool ended, hangs;

  tl_lock (node);
  ended = node->loop_ended;
  hangs = node->trouble[TL_AT_DISK][0];
  tl_unlock (node);
  if (!ended)
    return hangs || !late;
  return tl_reap (node->persist.child) == CHILD_RUNS;
}

/* The saved copy is for the same disk, where no signal would end the wait. */
void
tl_persist_await (struct tl_node *node)
{
  uint64_t until = tl_now () + LAST_SAVE;
  bool late = false, told = false;

  for (; is_writing (node, late); late = tl_now () >= until) {
    if (late && !told) {
      told = true;
      tl_lock (node);
      tl_log_add (node, TL_WARNING,
                  "state=%s: waiting for its disk, to save the volume; SIGKILL "
                  "ends this node, and its copy is then lost",
                  node->config.state);
      tl_unlock (node);
      tl_log_flush_unless_stuck (node);
    }
    usleep (10000);
  }
}

/* ---- Its memory ---- */

int
tl_persist_init (struct tl_node *node, const struct tl_record *record)
{
  struct tl_persist *persist = &node->persist;
  void *shared = mmap (NULL, sizeof *persist->saved, PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);

  if (shared == MAP_FAILED)
    return -1;
  persist->saved = shared;
  persist->any_saved = record != NULL;
  if (record)
    persist->last_saved = *record;
  return 0;
}

void
tl_persist_free (struct tl_node *node)
{
  if (node->persist.saved)
    munmap (node->persist.saved, sizeof *node->persist.saved);
}
