/* The process that restarts the historian, so that the watcher never has to;
 * and the memory that the three share.
 */
#include "history/historian.h"
#include "history/exchange.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/journal.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

/* Milliseconds. */
#define RESTART_AFTER 5000
#define OFFER_VALID 60000 /* then the peer raises the alerts */

static struct board {
  atomic_bool watching; /* the watcher has taken a turn */
  atomic_bool stopping; /* ... and was told to stop */
  atomic_uint version;  /* odd while the rest changes */
  int64_t offered_at;
  char offer[EXCHANGE_SIZE], node[TL_NAME_SIZE];
} *board;

void
historian_publish (json_t *offer, const char *node)
{
  size_t length;

  board->version |= 1;
  atomic_thread_fence (memory_order_seq_cst);
  length = json_dumpb (offer, board->offer, EXCHANGE_SIZE - 1, JSON_COMPACT);
  board->offer[length < EXCHANGE_SIZE ? length : 0] = '\0';
  board->offered_at = clock_milliseconds ();
  snprintf (board->node, sizeof board->node, "%s", node);
  board->version++;
  json_decref (offer);
}

/* ---- In the watcher ---- */

void
historian_note_turn (void)
{
  if (board)
    board->watching = true;
}

void
historian_note_stop (void)
{
  if (board)
    board->stopping = true;
}

static json_t *
read_offer (void)
{
  static char offer[EXCHANGE_SIZE];
  static int64_t offered_at;
  unsigned version = board->version;
  int64_t at = board->offered_at;
  char copy[EXCHANGE_SIZE];

  memcpy (copy, board->offer, sizeof copy);
  atomic_thread_fence (memory_order_seq_cst);
  if (version % 2 == 0 && version == board->version) {
    memcpy (offer, copy, sizeof offer - 1);
    offered_at = at;
  }
  return clock_milliseconds () < offered_at + OFFER_VALID
             ? json_loads (offer, 0, NULL)
             : NULL;
}

/* The step "move" lasts for one turn, and the peer needs its cause later. */
static void
add_move (struct tl_agent_report *report)
{
  static char cause[EVENT_TEXT];
  static bool left;

  if (strcmp (report->next, tl_step_word (TL_STEP_MOVE)) == 0) {
    event_clean (report->text, cause);
    left = false;
  } else if (report->reason == TL_BECAUSE_PEER_SERVES)
    left = true;
  else if (report->reason == TL_BECAUSE_SERVES ||
           (left && report->tried == TL_YES))
    cause[0] = '\0';
  report->has_moving = true;
  report->moving = cause;
}

void
historian_report (struct tl_agent_report *report)
{
  if (!board)
    return;
  add_move (report);
  report->events = read_offer ();
  json_object_set_new (report->events, "clock-ms",
                       json_integer (clock_calendar ()));
}

/* ---- In the supervisor ---- */

/* An agent that cannot start leaves no events. */
static void
supervise (const struct historian_order *order, const sigset_t *ends)
{
  struct timespec pause = {.tv_nsec = 100000000};
  pid_t child = -1;

  while (sigtimedwait (ends, NULL, &pause) == -1)
    if (board->watching && child_poll (child) != CHILD_RUNS) {
      child = child_fork (SIGKILL);
      if (child == 0) {
        sigprocmask (SIG_UNBLOCK, ends, NULL);
        historian_run (order, board->node[0]);
      }
      pause = (struct timespec){.tv_sec = RESTART_AFTER / 1000};
    }
  if (child != -1)
    kill (child, SIGKILL);
  if (board->node[0])
    historian_record (event_add (json_array (),
                                 board->stopping ? "stopped" : "died",
                                 "the agent %s",
                                 board->stopping ? "was stopped" : "has died"),
                      order->volume, board->node);
}

void
historian_start (const struct historian_order *order)
{
  void *shared = mmap (NULL, sizeof *board, PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t watcher = getpid ();
  pid_t child = shared == MAP_FAILED ? -1 : child_fork (CHILD_OUTLIVES);
  sigset_t ends;

  if (child == -1) {
    tl_log (TL_ERROR, "no history and no alerts: cannot start a process: %m");
    return;
  }
  board = shared;
  if (child != 0)
    return;
  sigemptyset (&ends);
  sigaddset (&ends, SIGTERM);
  sigaddset (&ends, SIGINT);
  sigprocmask (SIG_BLOCK, &ends, NULL);
  prctl (PR_SET_NAME, "historian");
  unsetenv ("NOTIFY_SOCKET"); /* no mailer may speak for the unit */
  child_tie (watcher, SIGTERM);
  supervise (order, &ends);
  _exit (EXIT_SUCCESS);
}
