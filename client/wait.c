#include "wait.h"
#include "arguments.h"
#include "by_hand.h"
#include "lib/clock.h"
#include "commands.h"
#include "lib/control.h"
#include "lib/wake.h"

#include "core/exit.h"

#include <string.h>

#define ONE_ANSWER 10000 /* milliseconds for one answer */

/* Milliseconds that a switchover waits for the spool, without --timeout. */
#define SPOOL_WAIT 600000

/* UpToDate, and the spool is in sync too if there is one. */
#define SPOOLED "Spooled"

/* A crash of the serving machine would be taken over. */
#define READY "TakeoverReady"

/* The volume is drained; the pools' logs are back on the volume. */
#define THROUGH "WriteThrough"
#define BACK "WriteBack"

static const struct {
  const char *word;
  const char *key;      /* of the node's object that holds it */
  const char *peer_key; /* NULL: the peer has none */
} states[] = {
    {"Primary", "role", "peer-role"},
    {"Secondary", "role", "peer-role"},
    {"Unknown", NULL, "peer-role"},
    {"UpToDate", "disk-state", "peer-disk-state"},
    {SPOOLED, "disk-state", "peer-disk-state"},
    {"Consistent", "disk-state", "peer-disk-state"},
    {"Outdated", "disk-state", "peer-disk-state"},
    {"Inconsistent", "disk-state", "peer-disk-state"},
    {"Empty", "disk-state", "peer-disk-state"},
    {"Restored", "disk-state", "peer-disk-state"},
    {"DUnknown", NULL, "peer-disk-state"},
    {"StandAlone", "connection-state", NULL},
    {"Connecting", "connection-state", NULL},
    {"Connected", "connection-state", NULL},
    {"SyncSource", "connection-state", NULL},
    {"SyncTarget", "connection-state", NULL},
    {READY, "takeover-verdict", NULL},
    {THROUGH, "write-through", NULL},
    {BACK, "write-through", NULL},
};

#define N_STATES (sizeof states / sizeof states[0])

static bool
is_of_peer (const char *state)
{
  return strncasecmp (state, "peer:", 5) == 0;
}

/* The key whose value is to be the word in STATE, NULL: there is none.  WORD
 * gets the table's spelling.
 */
static const char *
find (const char *state, const char **word)
{
  *word = is_of_peer (state) ? state + 5 : state;
  if (strcasecmp (*word, "ready") == 0)
    *word = READY;
  for (unsigned i = 0; i < N_STATES; i++)
    if (strcasecmp (states[i].word, *word) == 0) {
      *word = states[i].word;
      return is_of_peer (state) ? states[i].peer_key : states[i].key;
    }
  return NULL;
}

int
wait_check_state (const char *state, char *error, size_t error_size)
{
  const char *word;
  size_t used;

  if (find (state, &word))
    return 0;
  used = (size_t)snprintf (error, error_size, "--for %.40s: expected", state);
  for (unsigned i = 0; i < N_STATES; i++)
    if (states[i].key && used < error_size)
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

/* It is always off without takeover=, and in an earlier release. */
static const char *
write_through_of (const json_t *node)
{
  const json_t *is = json_object_get (node, "write-through");

  return json_is_object (is) ? command_word (is, "state") : "off";
}

bool
wait_matches (const json_t *node, const char *state)
{
  const char *word, *key = find (state, &word), *value;

  if (key && strcmp (word, THROUGH) == 0)
    return strcmp (write_through_of (node), "on") == 0;
  if (key && strcmp (word, BACK) == 0)
    return strcmp (write_through_of (node), "off") == 0;
  value = key ? json_string_value (json_object_get (node, key)) : NULL;
  if (strcmp (word, SPOOLED) == 0) {
    const char *spool = spool_of (node, is_of_peer (state));

    if (strcmp (spool, "follows") != 0 && strcmp (spool, "none") != 0)
      return false;
    word = "UpToDate";
  }
  if (strcmp (word, READY) == 0)
    word = "ready";
  return value && strcmp (value, word) == 0;
}

/* Say in TEXT what the node is, as far as that bears on STATE. */
static void
describe (const json_t *node, const char *state, char *text, size_t size)
{
  const char *word;
  size_t used = (size_t)snprintf (
      text, size, "it is %s, %s, %s; the peer is %s, %s",
      command_word (node, "role"), command_word (node, "disk-state"),
      command_word (node, "connection-state"), command_word (node, "peer-role"),
      command_word (node, "peer-disk-state"));

  find (state, &word);
  if (strcmp (word, SPOOLED) == 0 && used < size)
    snprintf (text + used, size - used, "; %sspool:%s",
              is_of_peer (state) ? "peer-" : "",
              spool_of (node, is_of_peer (state)));
  if (strcmp (word, READY) == 0)
    control_clean (json_string_value (json_object_get (node, "takeover-text"))
                       ?: "the node runs an earlier release",
                   text, size);
  if (strcmp (word, THROUGH) == 0 || strcmp (word, BACK) == 0) {
    const char *why = json_string_value (json_object_get (
                          json_object_get (node, "write-through"), "text"))
                          ?: "";
    char line[512];

    snprintf (line, sizeof line, "write-through is %s%s%s",
              write_through_of (node), why[0] ? ": " : "", why);
    control_clean (line, text, size);
  }
}

/* Ask until the state is there; a node that cannot be reached is not there
 * yet.  With a timeout of 0 the question is asked once.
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
    } else if (status != TL_UNREACHABLE && status != TL_TIMED_OUT)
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
  const char *spool;
  json_t *node;
  bool fills;

  if (command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, error,
                          sizeof error) != TL_DONE)
    return false;
  spool = spool_of (node, true);
  fills = wait_matches (node, "Primary") &&
          wait_matches (node, "peer:UpToDate") &&
          (strcmp (spool, "waiting") == 0 || strcmp (spool, "filling") == 0);
  json_decref (node);
  return fills;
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
