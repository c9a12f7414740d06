/* Requests on the control socket.  Each line gets one answer, which is one line
 * of JSON; the core is given what the line says, and nothing else.
 *
 * Input: bytes of a piece 1, what the client sends.
 */
#include "fuzz.h"

#include "node/shared.h"
#include "state/mark.h"

#include <errno.h>
#include <jansson.h>
#include <sys/socket.h>
#include <unistd.h>

#define LINES 8 /* at most, so that the socket has room for all answers */
#define RELOAD "{\"command\":\"reload\"}"
#define FORCED_RELOAD "{\"command\":\"reload\",\"force\":true}"

/* As twinlog-status(5) has them. */
static const struct {
  const char *name;
  unsigned flags;
} commands[] = {[TL_CMD_CREATE] = {"create", TL_ALONE},
                [TL_CMD_PROMOTE] = {"promote", TL_FENCED | TL_FORCE |
                                                   TL_RESTORED |
                                                   TL_ACCEPT_LOSS},
                [TL_CMD_DEMOTE] = {"demote", TL_DISCONNECT},
                [TL_CMD_DEGRADE] = {"degrade", TL_FENCED},
                [TL_CMD_SWITCHOVER] = {"switchover", TL_DISCONNECT | TL_FORCE},
                [TL_CMD_DISCARD] = {"discard", TL_DISCONNECT},
                [TL_CMD_FORGET_PEER] = {"forget-peer", 0},
                [TL_CMD_VERIFY] = {"verify", 0},
                [TL_CMD_SEED] = {"seed", 0},
                [TL_CMD_DRAIN] = {"drain", 0},
                [TL_CMD_UNDRAIN] = {"undrain", 0}},
  options[] = {{"alone", TL_ALONE},       {"fenced", TL_FENCED},
               {"force", TL_FORCE},       {"disconnect", TL_DISCONNECT},
               {"restored", TL_RESTORED}, {"accept-loss", TL_ACCEPT_LOSS}};

static struct tl_node node = {
    .config = {.volume = "v", .node = "a", .size = TL_BLOCK},
    .lock = PTHREAD_MUTEX_INITIALIZER};
static int caller = -1; /* the node's end of the socket, until it is accepted */
static json_t *silences; /* given to the core, and not compared yet */

/* The request for this, to be freed. */
static char *
print (const struct tl_operation *operation)
{
  enum tl_command command = operation->command;
  json_t *request = json_pack ("{s:s}", "command", commands[command].name);
  char *text;

  for (size_t i = 0; i < COUNT (options); i++)
    if (operation->flags & options[i].flags)
      json_object_set_new (request, options[i].name, json_true ());
  if (command == TL_CMD_DRAIN)
    json_object_set_new (request, "stamp", tl_decimal_json (operation->stamp));
  if (operation->mark.n_pools)
    json_object_set_new (request, "pools",
                         tl_mark_pools_json (&operation->mark));
  text = json_dumps (request, JSON_COMPACT);
  json_decref (request);
  return text;
}

/* ---- In the place of the node ---- */

int
__wrap_accept4 (int fd, struct sockaddr *address, socklen_t *length, int flags)
{
  fd = caller;
  caller = -1;
  errno = EAGAIN;
  return fd;
}

/* The reply to a command is what the core was given. */
void
__wrap_tl_step (struct tl_node *unused, struct tl_event *event)
{
  const struct tl_operation *given = &event->command;
  char *text;

  if (event->type == TL_EV_SILENCE) {
    json_array_append_new (silences,
                           json_pack ("{s:s, s:b, s:o}", "command", "silence",
                                      "dead", event->silence.dead, "time",
                                      tl_decimal_json (event->silence.time)));
    return;
  }
  text = print (given);
  HOLDS (!(given->flags & ~commands[given->command].flags));
  tl_control_reply (&node, given->token, TL_DONE, text);
  free (text);
}

void
__wrap_tl_reload_begin (struct tl_node *unused, uint64_t token, unsigned flags)
{
  tl_control_reply (&node, token, TL_DONE, flags ? FORCED_RELOAD : RELOAD);
}

void
__wrap_tl_turn (struct tl_node *unused)
{
}

static void
turn (void)
{
  uint64_t token;

  uv_run (&node.loop, UV_RUN_NOWAIT);
  do {
    token = node.token;
    tl_control_turn (&node);
  } while (token != node.token);
}

static void
set_up (void)
{
  struct tl_store_config store = {.size = TL_BLOCK};
  struct tl_core_config core = {
      .volume = "v", .node = "a", .size = TL_BLOCK, .incarnation = 1};
  char error[256];

  HOLDS (tl_store_open (&node.store, &store, error, sizeof error) == 0);
  core.allocated = tl_store_allocated (node.store);
  silences = json_array ();
  node.core = tl_core_new (&core, NULL);
  HOLDS (node.core && uv_loop_init (&node.loop) == 0);
}

/* ---- The client ---- */

/* With its end, if it has one. */
static struct tl_reader
next_line (struct tl_reader *in)
{
  const unsigned char *end = memchr (in->at, '\n', in->left);

  return fuzz_part (in, end ? (size_t)(end - in->at) + 1 : in->left);
}

static json_t *
load (struct tl_reader line)
{
  return json_loadb ((const char *)line.at, line.left, 0, NULL);
}

static void
check_answer (struct tl_reader line, struct tl_reader answered)
{
  json_t *request = load (line), *answer = load (answered), *given;
  const char *text = NULL;
  int status;

  HOLDS (json_unpack (answer, "{s:i, s?s}", "status", &status, "text", &text) ==
         0);
  if (status != TL_DONE) {
    HOLDS (status == TL_USAGE && text);
    fuzz_one_line (text);
  } else if (!text) {
    HOLDS (json_unpack (request, "{s:s}", "command", &text) == 0);
    HOLDS (strcmp (text, "status") == 0);
    HOLDS (json_object_get (answer, "node") ||
           (json_is_true (json_object_get (request, "changes")) &&
            json_is_array (json_object_get (answer, "changes"))));
  } else if (strcmp (text, "subscribed") == 0) {
    HOLDS (json_unpack (request, "{s:s!}", "command", &text) == 0);
    HOLDS (strcmp (text, "subscribe") == 0);
  } else if (json_object_get (request, "dead")) {
    HOLDS (json_equal (request, json_array_get (silences, 0)));
    json_array_remove (silences, 0);
  } else if (strcmp (text, "reported") == 0) {
    HOLDS (json_is_object (json_object_get (request, "report")) ||
           json_is_array (json_object_get (request, "changes")));
  } else {
    for (size_t i = 0; i < COUNT (options); i++)
      if (json_is_false (json_object_get (request, options[i].name)))
        json_object_del (request, options[i].name);
    if (!json_array_size (json_object_get (request, "pools")))
      json_object_del (request, "pools");
    given = json_loads (text, 0, NULL);
    HOLDS (json_equal (request, given));
    json_decref (given);
  }
  json_decref (request);
  json_decref (answer);
}

/* Send ALL and hang up: the answers. */
static struct tl_reader
converse (struct tl_reader all, size_t piece)
{
  static unsigned char answers[LINES * 32768];
  int fds[2];
  ssize_t n;

  HOLDS (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
  caller = fds[0];
  tl_control_accept (&node);
  while (all.left) {
    struct tl_reader part = fuzz_part (&all, piece);

    send (fds[1], part.at, part.left, MSG_NOSIGNAL);
    turn ();
  }
  shutdown (fds[1], SHUT_WR);
  for (unsigned i = 0; !tl_control_idle (&node); i++) {
    HOLDS (i < 100);
    turn ();
  }
  n = recv (fds[1], answers, sizeof answers, 0);
  HOLDS (n >= 0);
  close (fds[1]);
  return (struct tl_reader){.at = answers, .left = (size_t)n};
}

void
fuzz_one (struct tl_reader *in)
{
  size_t piece = tl_get (in, 1) + 1;
  struct tl_reader all = *in, answers;

  if (!node.core)
    set_up ();
  tl_reports_put (&node, NULL); /* that of the input before */
  for (unsigned i = 0; i < LINES; i++)
    next_line (in);
  all.left -= in->left;
  answers = converse (all, piece + all.left / 16);
  while (all.left) {
    struct tl_reader line = next_line (&all);

    check_answer (line, next_line (&answers));
    if (line.left > TL_CONTROL_LINE)
      break;
  }
  HOLDS (!answers.left && !json_array_size (silences));
}

void
fuzz_seeds (void)
{
  for (unsigned i = 0; i < COUNT (commands); i++) {
    bool marks = i == TL_CMD_DRAIN || i == TL_CMD_PROMOTE;
    struct tl_operation operation = {
        .command = i,
        .flags = commands[i].flags,
        .mark = {.n_pools = marks, .pools = {UINT64_MAX}},
        .stamp = 5};
    char *text = print (&operation);

    if (!text)
      continue; /* a reload is no command of this table */
    seed_number (20, 1);
    seed_text (text);
    seed_end ();
    free (text);
  }
  seed_number (255, 1);
  seed_text (RELOAD "\n[]\n" FORCED_RELOAD "\n");
  seed_text ("{\"command\":\"silence\",\"dead\":true,\"time\":\"7\"}\n");
  seed_text (
      "{\"command\":\"report\",\"report\":{\"next\":\"wait\",\"a\":[1.5]}}\n");
  seed_text ("{\"command\":\"promote\",\"\\u0066orce\":false}\n"
             "{\"command\":\"status\",\"histograms\":true}\n");
  seed_end ();
  seed_number (255, 1);
  seed_text ("{\"command\":\"report\",\"changes\":[[{\"a\":{\"b\":1}}]]}\n"
             "{\"command\":\"status\",\"changes\":true}\n"
             "{\"command\":\"report\",\"changes\":[[\"a\",\"b\",[]]]}\n"
             "{\"command\":\"status\",\"changes\":true}\n");
  seed_end ();
  for (unsigned i = 0; i <= TL_CONTROL_LINE; i++)
    seed_text (" ");
  seed_end ();
}
