#include "progress.h"

#include "log.h"

#include "lib/manager.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

/* Seconds until the first line, and between two. */
#define FIRST 2
#define NEXT 10

static struct {
  bool begun;
  double began;
  double line; /* when the log gets the next one */
  int percent; /* that the terminal shows */
  bool told;   /* the log had a line */
} shown;

static double
now (void)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

/* Where systemd listens, tell it for `systemctl status`, and that the start may
 * take longer.  TEXT "": all is done.
 */
static void
tell_systemd (const char *text)
{
  char message[200];

  snprintf (message, sizeof message, "STATUS=%s\nEXTEND_TIMEOUT_USEC=60000000",
            text);
  /* Best effort: who does not listen misses a line. */
  tl_manager_tell (message);
}

static void
tell_log (uint64_t done, uint64_t total, int percent)
{
  double time = now ();
  char text[100];

  if (done < total && time < shown.line)
    return;
  if (done < total) {
    snprintf (text, sizeof text, "preparing memory: %d %% of %" PRIu64 " MiB",
              percent, total >> 20);
    tell_systemd (text);
    shown.line = time + NEXT;
    shown.told = true;
  } else if (shown.told) {
    snprintf (text, sizeof text, "the memory is ready, after %.0f s",
              time - shown.began);
    tell_systemd ("");
    shown.told = false;
  } else {
    return;
  }
  tl_log (TL_INFO, "%s", text);
}

void
tl_progress_show (uint64_t done, uint64_t total)
{
  int percent = (int)((double)done * 100 / (double)total);

  if (!shown.begun) {
    shown.begun = true;
    shown.began = now ();
    shown.line = shown.began + FIRST;
    shown.percent = -1;
    shown.told = false;
  }
  if (!isatty (STDERR_FILENO)) {
    tell_log (done, total, percent);
  } else if (percent != shown.percent) {
    shown.percent = percent;
    tl_log_percent (percent, done >= total);
  }
  if (done >= total)
    shown.begun = false;
}
