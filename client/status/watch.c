#include "status/watch.h"
#include "arguments.h"
#include "commands.h"
#include "lib/clock.h"
#include "query/control.h"
#include "status/live.h"
#include "status/show.h"

#include "lib/exit.h"

#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define INTERVAL 200 /* milliseconds between questions */

/* What makes a new entry.  Ages, counters and the like change all the time. */
static const char *const watched[] = {
    "role",          "disk-state",       "connection-state",
    "peer-node",     "peer-role",        "peer-disk-state",
    "view",          "copies",           "suspended",
    "may-promote",   "suspended-reason", "disconnect-reason",
    "trouble",       "clients",          "arbiter-reason",
    "next",          "next-reason",      "takeover-reason",
    "write-through", "log-loss",
};

json_t *
watch_facts (const json_t *node)
{
  json_t *facts = json_object ();
  const json_t *spool = json_object_get (node, "spool");
  const json_t *headline = json_object_get (node, "headline");
  const json_t *percent = json_object_get (node, "percent-in-sync");

  for (size_t i = 0; i < countof (watched); i++)
    json_object_set (facts, watched[i], json_object_get (node, watched[i]));
  json_object_set_new (facts, "spool",
                       json_pack ("[O?, O?, O?]",
                                  json_object_get (spool, "state"),
                                  json_object_get (spool, "trouble"),
                                  json_object_get (spool, "restored")));
  json_object_set_new (
      facts, "headline",
      json_pack ("[s, s, b]", text_in (headline, "state"),
                 text_in (headline, "level"),
                 number_in (headline, "maintenance-seconds") > 0));
  json_object_set (
      facts, "saturated",
      json_object_get (json_object_get (node, "link"), "saturated"));
  /* A resync is told in steps of ten per cent. */
  json_object_set_new (
      facts, "tenth",
      json_integer ((json_int_t)json_number_value (percent) / 10));
  return facts;
}

static void
stamp (FILE *stream)
{
  struct timespec now;
  struct tm local;
  char text[32];

  clock_gettime (CLOCK_REALTIME, &now);
  localtime_r (&now.tv_sec, &local);
  strftime (text, sizeof text, "%F %T", &local);
  fprintf (stream, "-- %s.%03ld\n", text, now.tv_nsec / 1000000);
}

static void
print_node (const struct arguments *arguments, const json_t *node)
{
  if (arguments->given[OPTION_JSON]) {
    json_dumpf (node, stdout, JSON_COMPACT | JSON_REAL_PRECISION (12));
    putchar ('\n');
    return;
  }
  stamp (stdout);
  command_show (arguments, node, stdout);
}

/* How many characters a line of the terminal has; 0: there is none that could
 * take lines away again.
 */
static unsigned
terminal (void)
{
  const char *kind = getenv ("TERM");
  struct winsize size = {.ws_col = 0};

  if (!isatty (STDOUT_FILENO) || !kind || strcmp (kind, "dumb") == 0)
    return 0;
  ioctl (STDOUT_FILENO, TIOCGWINSZ, &size);
  return size.ws_col ? size.ws_col : 80;
}

int
watch_status (const struct arguments *arguments)
{
  json_t *node, *facts, *last = NULL;
  char error[1024], said[1024] = "";
  struct live live = {.before = NULL};
  unsigned width;
  int status;

  for (;;) {
    width = arguments->given[OPTION_JSON] ? 0 : terminal ();
    status = command_ask_with (arguments, width ? "histograms" : NULL,
                               command_status_question (arguments).timeout,
                               &node, error, sizeof error);
    if (status == TL_USAGE) {
      /* Another node, or none is named: that does not mend itself. */
      command_complain (status, "%s", error);
      break;
    }
    if (status == TL_DONE) {
      show_add_headline (node);
      facts = watch_facts (node);
      if (!last || !json_equal (facts, last)) {
        live_hide (&live, stdout);
        print_node (arguments, node);
      }
      if (width)
        live_show (&live, node, clock_milliseconds (), width, stdout);
      json_decref (last);
      last = facts;
      json_decref (node);
      said[0] = '\0';
    } else if (strcmp (said, error) != 0) {
      snprintf (said, sizeof said, "%s", error);
      live_hide (&live, stdout);
      live_end (&live); /* it may count anew */
      if (!arguments->given[OPTION_JSON])
        stamp (stdout);
      fflush (stdout);
      command_complain (status, "%s", error);
      json_decref (last);
      last = NULL;
    }
    status = command_written ();
    if (status != TL_DONE)
      break;
    poll (NULL, 0, INTERVAL);
  }
  live_end (&live);
  json_decref (last);
  return status;
}
