#include "wait.h"
#include "arguments.h"
#include "by_hand.h"
#include "lib/clock.h"
#include "commands.h"
#include "query/control.h"
#include "query/wake.h"
#include "status/headline.h"

#include "lib/exit.h"

#include <stdcountof.h>
#include <string.h>

#define ONE_ANSWER 10000 /* milliseconds for one answer */

/* Milliseconds that a switchover waits for the spool, without --timeout. */
#define SPOOL_WAIT 600000

/* A crash of the serving machine would be taken over. */
#define READY "TakeoverReady"

#define NO_ROLE (-1) /* of a peer that is not connected */

enum aspect {
  ROLE,
  DISK,
  SPOOLED, /* UpToDate, and the spool is in sync too if there is one */
  LINK,
  VERDICT,
  SERVICE,
  THROUGH /* the volume is drained, or the pools' logs are back on it */
};

static const struct state {
  const char *word;
  enum aspect aspect;
  int value;
  enum { OWN, PEER, BOTH } of;
} states[] = {
    {"Primary", ROLE, TL_PRIMARY, BOTH},
    {"Secondary", ROLE, TL_SECONDARY, BOTH},
    {"Unknown", ROLE, NO_ROLE, PEER},
    {"UpToDate", DISK, TL_DISK_UPTODATE, BOTH},
    {"Spooled", SPOOLED, true, BOTH},
    {"Consistent", DISK, TL_DISK_CONSISTENT, BOTH},
    {"Outdated", DISK, TL_DISK_OUTDATED, BOTH},
    {"Inconsistent", DISK, TL_DISK_INCONSISTENT, BOTH},
    {"Empty", DISK, TL_DISK_EMPTY, BOTH},
    {"Restored", DISK, TL_DISK_RESTORED, BOTH},
    {"DUnknown", DISK, TL_DISK_UNKNOWN, PEER},
    {"StandAlone", LINK, TL_LINK_STANDALONE, OWN},
    {"Connecting", LINK, TL_LINK_CONNECTING, OWN},
    {"Connected", LINK, TL_LINK_CONNECTED, OWN},
    {"SyncSource", LINK, TL_LINK_SYNCSOURCE, OWN},
    {"SyncTarget", LINK, TL_LINK_SYNCTARGET, OWN},
    {"Served", SERVICE, TL_CLIENTS_SERVED, OWN},
    {READY, VERDICT, VERDICT_READY, OWN},
    {"WriteThrough", THROUGH, TL_YES, OWN},
    {"WriteBack", THROUGH, TL_NO, OWN},
};

#define N_STATES countof (states)

static bool
is_of_peer (const char *state)
{
  return strncasecmp (state, "peer:", 5) == 0;
}

/* NULL: there is no such state. */
static const struct state *
find (const char *state)
{
  const char *word = is_of_peer (state) ? state + 5 : state;

  if (strcasecmp (word, "ready") == 0)
    word = READY;
  for (unsigned i = 0; i < N_STATES; i++)
    if (strcasecmp (states[i].word, word) == 0 &&
        states[i].of != (is_of_peer (state) ? OWN : PEER))
      return &states[i];
  return NULL;
}

int
wait_check_state (const char *state, char *error, size_t error_size)
{
  size_t used;

  if (find (state))
    return 0;
  used = (size_t)snprintf (error, error_size, "--for %.40s: expected", state);
  for (unsigned i = 0; i < N_STATES; i++)
    if (states[i].of != PEER && used < error_size)
      used += (size_t)snprintf (error + used, error_size - used, " %s",
                                states[i].word);
  if (used < error_size)
    snprintf (error + used, error_size - used,
              ", or peer: with a role or disk-state");
  return -1;
}

/* The state of the node's spool, or of its PEER's. */
static const char *
spool_of (const json_t *node, bool peer)
{
  const json_t *spool = json_object_get (node, "spool");

  if (peer)
    return json_object_get (node, "peer-spool-state")
               ? command_word (node, "peer-spool-state")
               : "unknown";
  return json_is_object (spool) ? command_word (spool, "state") : "none";
}

/* It is always off without takeover=. */
static const char *
write_through_of (const json_t *node)
{
  const json_t *is = json_object_get (node, "write-through");

  return json_is_object (is) ? command_word (is, "state") : "off";
}

static int
value_of (const struct takeover_status *is, enum aspect aspect, bool peer)
{
  const struct volume_status *v = &is->volume;
  enum tl_disk disk = peer ? v->facts.peer_disk : v->facts.disk;
  enum tl_spool_state spool = peer ? v->peer_spool : v->spool;
  struct headline headline;

  switch (aspect) {
  case ROLE:
    if (peer && !v->facts.connected)
      return NO_ROLE;
    return (int)(peer ? v->facts.peer_role : v->facts.role);
  case DISK:
    return (int)disk;
  case SPOOLED:
    return disk == TL_DISK_UPTODATE &&
           (spool == TL_SPOOL_FOLLOWS || spool == TL_SPOOL_NONE);
  case LINK:
    return (int)v->link;
  case VERDICT:
    return (int)is->verdict;
  case SERVICE:
    headline_of (is, clock_calendar (), &headline);
    return (int)headline.state;
  default:
    if (!is->write_through.applies || is->write_through.off)
      return TL_NO;
    return is->write_through.on ? TL_YES : TL_UNKNOWN;
  }
}

bool
wait_matches (const json_t *node, const char *state)
{
  struct takeover_status is = takeover_status_of (node);
  const struct state *wanted = find (state);

  return wanted && is.volume.has_role &&
         value_of (&is, wanted->aspect, is_of_peer (state)) == wanted->value;
}

/* Say in TEXT what the node is, as far as that bears on STATE. */
static void
describe (const json_t *node, const char *state, char *text, size_t size)
{
  const struct state *wanted = find (state);
  size_t used = (size_t)snprintf (
      text, size, "it is %s, %s, %s; the peer is %s, %s",
      command_word (node, "role"), command_word (node, "disk-state"),
      command_word (node, "connection-state"), command_word (node, "peer-role"),
      command_word (node, "peer-disk-state"));

  if (!wanted)
    return;
  if (wanted->aspect == SPOOLED && used < size)
    snprintf (text + used, size - used, "; %sspool:%s",
              is_of_peer (state) ? "peer-" : "",
              spool_of (node, is_of_peer (state)));
  if (wanted->aspect == VERDICT)
    control_clean (text_in (node, "takeover-text"), text, size);
  if (wanted->aspect == SERVICE) {
    struct takeover_status is = takeover_status_of (node);
    struct headline headline;

    headline_of (&is, clock_calendar (), &headline);
    snprintf (text, size, "%s; %.180s", headline.title, headline.status);
  }
  if (wanted->aspect == THROUGH) {
    const char *why = text_in (json_object_get (node, "write-through"), "text");
    char line[512];

    snprintf (line, sizeof line, "write-through is %s%s%s",
              write_through_of (node), why[0] ? ": " : "", why);
    control_clean (line, text, size);
  }
}

/* Ask until the state is there; a node that cannot be reached, is crowded or
 * shuts down is not there yet.  With a timeout of 0 the question is asked once.
 */
int
command_wait (const struct arguments *arguments)
{
  const char *state = arguments->value[OPTION_FOR];
  int64_t end = clock_milliseconds () + arguments->timeout, left;
  char last[512] = "it has not answered";
  json_t *node;
  int status;

  for (;;) {
    /* One question alone has all the time of an answer: a node that is slow to
     * answer must not pass for one that is not in that state.
     */
    left = arguments->timeout == 0 ? ONE_ANSWER : end - clock_milliseconds ();
    status = command_ask_status (arguments,
                                 left > ONE_ANSWER ? ONE_ANSWER
                                 : left < 100      ? 100
                                                   : (unsigned)left,
                                 &node, last, sizeof last);
    if (status == TL_DONE) {
      bool there = wait_matches (node, state);

      describe (node, state, last, sizeof last);
      json_decref (node);
      if (there)
        return TL_DONE;
    } else if (status == TL_USAGE || status == TL_REFUSED)
      return command_complain (status, "%s", last);
    left = end - clock_milliseconds ();
    if (left <= 0)
      break;
    wake_for_node (arguments->value[OPTION_CONTROL], arguments->volume,
                   left < WAKE_PATIENCE ? left : WAKE_PATIENCE);
  }
  return command_complain (TL_TIMED_OUT, "not %s after %.10g s: %s", state,
                           arguments->timeout / 1000.0, last);
}

/* Would a switchover be refused now, and only until the peer's spool is in
 * sync?  If the node does not answer, the command itself reports that.
 */
static bool
peer_spool_fills (const struct arguments *arguments)
{
  char error[512];
  struct tl_node_facts facts;
  json_t *node;

  if (command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, error,
                          sizeof error) != TL_DONE)
    return false;
  facts_of_status (node, &facts);
  json_decref (node);
  return facts.role == TL_PRIMARY && facts.peer_disk == TL_DISK_UPTODATE &&
         facts.peer_spool_fills;
}

int
command_switchover (const struct arguments *arguments)
{
  int64_t began = clock_milliseconds (), waited = 0;
  int64_t most =
      arguments->given[OPTION_TIMEOUT] ? arguments->timeout : SPOOL_WAIT;
  bool said = false;

  while (!arguments->given[OPTION_FORCE] && waited < most &&
         peer_spool_fills (arguments)) {
    if (waited >= 1000 && !said) {
      command_complain (0, "waiting until the peer's spool is in sync");
      said = true;
    }
    wake_for_node (arguments->value[OPTION_CONTROL], arguments->volume,
                   WAKE_PATIENCE);
    waited = clock_milliseconds () - began;
  }
  return by_hand_check (TL_MANUAL_SWITCHOVER, arguments->volume, arguments)
             ?: command_plain (arguments);
}
