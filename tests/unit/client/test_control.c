/* How the `twinlog` command finds and asks a node, and what the service manager
 * hears.  The node is a false one, since a real one answers as it should.
 */
#include "arguments.h"
#include "commands.h"
#include "query/control.h"
#include "status/list.h"

#include "core/core.h"
#include "lib/manager.h"

#include "unit.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

static char error[1024];

/* ---- Finding and asking a node ---- */

static char path[CONTROL_PATH_SIZE];

/* Each test has a directory of its own, and is there. */
static void
setup (void)
{
  char directory[] = "XXXXXX";

  ck_assert_int_eq (chdir (unit_scratch), 0);
  ck_assert_ptr_nonnull (mkdtemp (directory));
  ck_assert_int_eq (chdir (directory), 0);
  ck_assert_int_eq (mkdir ("run", 0700), 0);
  ck_assert_int_eq (symlink ("..", "run/twinlog"), 0);
  setenv ("TWINLOG_SYSROOT", ".", 1);
  error[0] = '\0';
}

static void
touch (const char *name)
{
  int fd = open (name, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);

  ck_assert_int_ge (fd, 0);
  close (fd);
}

static int
find (const char *control, const char *volume)
{
  return volume_socket (control, volume, path, error, sizeof error);
}

START_TEST (test_find)
{
  ck_assert_int_eq (find ("/x/y", "v"), TL_DONE);
  ck_assert_str_eq (path, "/x/y");
  ck_assert_int_eq (find (NULL, "v"), TL_DONE);
  ck_assert_str_eq (path, "./run/twinlog/v.ctl");

  touch ("other");
  ck_assert_int_eq (find (NULL, NULL), TL_UNREACHABLE);
  ck_assert_str_eq (
      error, "no node runs here: there is no ./run/twinlog/*.ctl; is nbdkit "
             "running, or is --control needed?");

  touch ("b.ctl");
  ck_assert_int_eq (find (NULL, NULL), TL_DONE);
  ck_assert_str_eq (path, "./run/twinlog/b.ctl");

  touch ("a.ctl");
  ck_assert_int_eq (find (NULL, NULL), TL_USAGE);
  ck_assert_str_eq (error, "there are several volumes here, name one: a, b");
}
END_TEST

/* Where one volume is named, or is the only one, its status is as it always
 * was.
 */
START_TEST (test_list_wanted)
{
  struct arguments all = {.given[OPTION_ALL] = true}, none = {0},
                   one = {.volume = "a"},
                   path_given = {.given[OPTION_CONTROL] = true};

  ck_assert (!list_wanted (&none));
  touch ("a.ctl");
  ck_assert (!list_wanted (&none));
  ck_assert (list_wanted (&all));
  touch ("b.ctl");
  ck_assert (list_wanted (&none));
  ck_assert (!list_wanted (&one));
  ck_assert (!list_wanted (&path_given));
}
END_TEST

/* A node that reads one request, says REPLY and then closes, or where CLOSES
 * is not set waits for the client to do so.
 */
struct false_node {
  int listener;
  const char *reply;
  bool closes;
  char request[256];
  pthread_t thread;
};

static void *
serve (void *opaque)
{
  struct false_node *node = opaque;
  int fd = accept4 (node->listener, NULL, NULL, SOCK_CLOEXEC);
  char rest[64];
  ssize_t n;

  n = recv (fd, node->request, sizeof node->request - 1, 0);
  node->request[n > 0 ? n : 0] = '\0';
  if (send (fd, node->reply, strlen (node->reply), MSG_NOSIGNAL) == -1 ||
      node->closes)
    shutdown (fd, SHUT_RDWR);
  while (recv (fd, rest, sizeof rest, 0) > 0)
    continue;
  close (fd);
  return NULL;
}

static void
start (struct false_node *node)
{
  struct sockaddr_un address = {.sun_family = AF_UNIX};

  strcpy (path, "a.ctl");
  strcpy (address.sun_path, path);
  node->listener = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ck_assert_int_eq (
      bind (node->listener, (struct sockaddr *)&address, sizeof address), 0);
  ck_assert_int_eq (listen (node->listener, 1), 0);
  ck_assert_int_eq (pthread_create (&node->thread, NULL, serve, node), 0);
}

static void
stop (struct false_node *node)
{
  pthread_join (node->thread, NULL);
  close (node->listener);
}

static int
ask (json_t **answer, unsigned timeout)
{
  json_t *request = json_pack ("{s:s}", "command", "status");
  int status =
      control_ask (path, request, timeout, answer, error, sizeof error);

  json_decref (request);
  return status;
}

/* ERROR is EXPECTED, where %s stands for the path of the socket. */
static void
expect (const char *expected)
{
  const char *mark = strstr (expected, "%s");
  char text[CONTROL_PATH_SIZE + 256];

  snprintf (text, sizeof text, "%.*s%s%s", (int)(mark - expected), expected,
            path, mark + 2);
  ck_assert_str_eq (error, text);
}

START_TEST (test_answer)
{
  struct false_node node = {
      .reply = "{\"status\":3,\"text\":\"refused\"}\n{\"status\":0}\n"};
  json_t *answer;

  start (&node);
  ck_assert_int_eq (ask (&answer, 5000), TL_DONE);
  stop (&node);
  ck_assert_str_eq (node.request, "{\"command\":\"status\"}\n");
  ck_assert_int_eq (json_integer_value (json_object_get (answer, "status")), 3);
  ck_assert_str_eq (json_string_value (json_object_get (answer, "text")),
                    "refused");
  json_decref (answer);
}
END_TEST

#define NOT_UNDERSTOOD                                                         \
  "the answer of the node at %s is not understood; is it a node of twinlog, "  \
  "of this version?"
#define CLOSED "the node at %s closed the connection without an answer"

static const struct {
  const char *reply;
  bool closes;
  int status;
  const char *error;
} replies[] = {
    {"", false, TL_TIMED_OUT, "no answer from the node at %s in time"},
    {"{\"status\":0", false, TL_TIMED_OUT,
     "no answer from the node at %s in time"},
    {"", true, TL_UNREACHABLE, CLOSED},
    {"{\"status\":0", true, TL_UNREACHABLE, CLOSED},
    {"\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"garbage\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"\xff\xfe\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"[]\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":\"0\"}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":0.0}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":6}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":-1}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":0,\"status\":1}\n", false, TL_FAILED, NOT_UNDERSTOOD},
    {"{\"status\":0} x\n", false, TL_FAILED, NOT_UNDERSTOOD},
};

START_TEST (test_bad_answer)
{
  struct false_node node = {.reply = replies[_i].reply,
                            .closes = replies[_i].closes};
  json_t *answer;

  start (&node);
  ck_assert_int_eq (
      ask (&answer, replies[_i].status == TL_TIMED_OUT ? 200 : 5000),
      replies[_i].status);
  stop (&node);
  ck_assert_ptr_null (answer);
  expect (replies[_i].error);
}
END_TEST

/* Those that do not answer are in the list too. */
START_TEST (test_list)
{
  struct false_node node = {
      .reply = "{\"status\":0,\"node\":{\"name\":\"a\",\"role\":"
               "\"Primary\"}}\n"};
  char text[1024] = "";
  FILE *stream = fmemopen (text, sizeof text, "w");
  struct arguments arguments = {.given[OPTION_JSON] = _i == 0};
  json_t *nodes, *expected;

  start (&node);
  touch ("b.ctl");
  ck_assert_int_eq (list_status (&arguments, stream), TL_UNREACHABLE);
  fclose (stream);
  stop (&node);
  if (_i == 1) {
    ck_assert_ptr_nonnull (strstr (text, "\na node:? role:Primary "));
    ck_assert_ptr_nonnull (strstr (text, "\n\nb: UNKNOWN on this machine\n"));
    ck_assert_ptr_nonnull (strstr (text, "\nb does not answer: the node at "
                                         "./run/twinlog/b.ctl is not running"));
    return;
  }
  nodes = json_loads (text, 0, NULL);
  ck_assert_int_eq (json_object_del (json_array_get (nodes, 0), "headline"), 0);
  expected = json_pack ("[{s:s, s:s}, {s:s, s:s}]", "name", "a", "role",
                        "Primary", "name", "b", "error",
                        "b: UNKNOWN on this machine (the node at "
                        "./run/twinlog/b.ctl is not running; see "
                        "systemctl status 'twinlog@*'); restart nothing before "
                        "you have read the other machine's status; follow "
                        "\"The node does not answer\" in twinlog-recovery(7)");
  ck_assert (json_equal (nodes, expected));
  json_decref (nodes);
  json_decref (expected);
}
END_TEST

START_TEST (test_endless_answer)
{
  struct false_node node = {0};
  char *reply = malloc ((2 << 20) + 1);
  json_t *answer;

  memset (reply, 'x', 2 << 20);
  reply[2 << 20] = '\0';
  node.reply = reply;
  start (&node);
  ck_assert_int_eq (ask (&answer, 5000), TL_FAILED);
  stop (&node);
  free (reply);
  expect ("the answer of the node at %s is longer than 1048576 bytes");
}
END_TEST

START_TEST (test_no_node)
{
  json_t *answer;

  strcpy (path, "a.ctl");
  ck_assert_int_eq (ask (&answer, 200), TL_UNREACHABLE);
  expect ("no node at %s; is nbdkit running?");
  touch ("a.ctl");
  ck_assert_int_eq (ask (&answer, 200), TL_UNREACHABLE);
  expect ("the node at %s is not running; see systemctl status 'twinlog@*'");
}
END_TEST

START_TEST (test_long_path)
{
  json_t *answer;

  memset (path, 'x', 108);
  path[108] = '\0';
  ck_assert_int_eq (ask (&answer, 200), TL_USAGE);
  expect ("%s: the path of a socket has at most 107 bytes");
}
END_TEST

/* Nobody accepts and the queue is full: connecting is bounded too. */
START_TEST (test_full_queue)
{
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  int listener, fds[8], n = 0;
  json_t *answer;

  strcpy (path, "a.ctl");
  strcpy (address.sun_path, path);
  listener = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ck_assert_int_eq (
      bind (listener, (struct sockaddr *)&address, sizeof address), 0);
  ck_assert_int_eq (listen (listener, 0), 0);
  for (n = 0; n < UNIT_COUNT (fds); n++) {
    fds[n] = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (connect (fds[n], (struct sockaddr *)&address, sizeof address) == -1)
      break;
  }
  ck_assert_int_lt (n, UNIT_COUNT (fds));
  ck_assert_int_eq (ask (&answer, 200), TL_TIMED_OUT);
  expect ("the node at %s does not accept connections");
  for (int i = 0; i <= n; i++)
    close (fds[i]);
  close (listener);
}
END_TEST

/* ---- The service manager ---- */

/* Its socket has a name in a directory, or one behind an @ that is in none. */
START_TEST (test_ready)
{
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  char name[sizeof address.sun_path], said[32] = "";
  int fd = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  ck_assert_int_lt (
      snprintf (name, sizeof name, "%s%s/ready", _i ? "@" : "", unit_scratch),
      sizeof name);
  memcpy (address.sun_path, name, strlen (name));
  if (_i)
    address.sun_path[0] = '\0';
  ck_assert_int_eq (bind (fd, (struct sockaddr *)&address,
                          (socklen_t)(offsetof (struct sockaddr_un, sun_path) +
                                      strlen (name))),
                    0);
  unsetenv ("NOTIFY_SOCKET");
  ck_assert (tl_manager_tell (TL_MANAGER_READY));
  ck_assert_int_eq (recv (fd, said, sizeof said - 1, MSG_DONTWAIT), -1);
  setenv ("NOTIFY_SOCKET", name, 1);
  ck_assert (tl_manager_tell (TL_MANAGER_READY));
  ck_assert_int_gt (recv (fd, said, sizeof said - 1, MSG_DONTWAIT), 0);
  ck_assert_str_eq (said, "READY=1");
  close (fd);
  ck_assert (!tl_manager_tell (TL_MANAGER_READY));
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("control");
  TCase *tcase = tcase_create ("control");

  tcase_add_checked_fixture (tcase, setup, NULL);
  tcase_set_timeout (tcase, 20);
  tcase_add_test (tcase, test_find);
  tcase_add_test (tcase, test_list_wanted);
  tcase_add_loop_test (tcase, test_list, 0, 2);
  tcase_add_test (tcase, test_answer);
  tcase_add_loop_test (tcase, test_bad_answer, 0, UNIT_COUNT (replies));
  tcase_add_test (tcase, test_endless_answer);
  tcase_add_test (tcase, test_no_node);
  tcase_add_test (tcase, test_long_path);
  tcase_add_test (tcase, test_full_queue);
  tcase_add_loop_test (tcase, test_ready, 0, 2);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
