/* The changes of a JSON value, and the lasting connection that carries them.  A
 * thread plays the node from a script.
 */
#include "query/dialog.h"
#include "lib/changes.h"
#include "lib/exit.h"
#include "unit.h"

#include <pthread.h>
#include <sys/un.h>
#include <sys/wait.h>

#define FOR_EVER 1000000
#define ASK "{'command':'status','changes':true}"
#define WHOLE(role) "{'status':0,'node':{'name':'v','role':'" role "'}}"
#define REPORT(changes) "{'command':'report','changes':" changes "}"
#define DONE "{'status':0}"

/* TEXT has single quotes. */
static json_t *
parse (const char *text)
{
  char copy[256], *at;

  snprintf (copy, sizeof copy, "%s", text);
  while ((at = strchr (copy, '\'')))
    *at = '"';
  return json_loads (copy, 0, NULL);
}

static bool
says (const json_t *value, const char *text)
{
  json_t *wanted = parse (text);
  bool equal = json_equal (value, wanted);

  json_decref (wanted);
  return equal;
}

START_TEST (changes_turn_one_value_into_the_other)
{
  static const char *const rows[][3] = {
      {"", "{'a':1}", "[[{'a':1}]]"},
      {"{'a':{'b':[1]}}", "{'a':{'b':[1]}}", "[]"},
      {"{'a':{'b':1,'c':2},'d':3}", "{'a':{'b':null,'c':2},'d':3.0}",
       "[['a','b',null],['d',3.0]]"},
      {"{'a':{'b':1,'c':2}}", "{'a':{'b':1}}", "[['a',{'b':1}]]"},
      {"{'a':{'b':1}}", "{'a':{'b':1,'c':2}}", "[['a',{'b':1,'c':2}]]"},
      {"{'a':{'b':1}}", "{'a':{'c':1}}", "[['a',{'c':1}]]"},
      {"{'a':null,'':{}}", "{'a':{},'':7}", "[['a',{}],['',7]]"}};

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    json_t *was = parse (rows[i][0]), *is = parse (rows[i][1]);
    json_t *changes = tl_changes_between (was, is), *value = json_incref (was);

    json_object_clear (json_object_get (is, "a")); /* nothing is shared */
    ck_assert_msg (says (changes, rows[i][2]), "row %d", i);
    ck_assert (tl_changes_apply (&value, changes));
    ck_assert_msg (says (value, rows[i][1]), "row %d", i);
    ck_assert_msg (!was || says (was, rows[i][0]), "row %d", i);
    json_decref (json_pack ("[o?, o, o, o]", was, is, changes, value));
  }
}
END_TEST

START_TEST (long_key_is_not_repeated)
{
  char key[1500] = "";
  json_t *was, *is, *changes;

  memset (key, 'k', sizeof key - 1);
  was = json_pack ("{s:o}", key, parse ("{'a':1,'b':1,'c':1}"));
  is = json_pack ("{s:o}", key, parse ("{'a':2,'b':2,'c':2}"));
  changes = tl_changes_between (was, is);
  ck_assert_uint_lt (json_dumpb (changes, NULL, 0, 0), 2 * sizeof key);
  ck_assert (tl_changes_apply (&was, changes) && json_equal (was, is));
  json_decref (json_pack ("[o, o, o]", was, is, changes));
}
END_TEST

START_TEST (changes_that_do_not_fit_leave_nothing)
{
  static const char *const rows[] = {"{}",
                                     "[7]",
                                     "[[]]",
                                     "[['x',1]]",
                                     "[[7,1]]",
                                     "[['a',7,'b',1]]",
                                     "[['a','x',1]]",
                                     "[['a','b','c',1]]"};

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    json_t *value = parse ("{'a':{'b':1}}"), *changes = parse (rows[i]);

    ck_assert_msg (!tl_changes_apply (&value, changes) && !value, "row %d", i);
    json_decref (changes);
  }
}
END_TEST

/* ---- The node ---- */

/* It accepts a connection if the step is FRESH.  The last step is empty. */
struct step {
  bool fresh;
  const char *request, *reply; /* no reply: it stays silent */
};

static struct sockaddr_un address = {.sun_family = AF_UNIX};
static struct dialog dialog;
static pthread_t node;
static int listener;

/* The step that went wrong, or NULL.  Old connections stay open. */
static void *
play (void *script)
{
  int fd = -1;

  for (struct step *step = script; step->request; step++) {
    json_t *request, *reply = parse (step->reply ?: "");
    char line[256] = "";
    bool expected;

    if (step->fresh)
      fd = accept (listener, NULL, NULL);
    request = read (fd, line, sizeof line - 1) > 0 ? parse (line) : NULL;
    expected = says (request, step->request);
    if (reply && json_dumpfd (reply, fd, 0) == 0)
      dprintf (fd, "\n");
    json_decref (request);
    json_decref (reply);
    if (!expected)
      return step;
  }
  return NULL;
}

static void
begin (struct step *script)
{
  snprintf (address.sun_path, sizeof address.sun_path, "%.90s/ctl",
            unit_scratch);
  unlink (address.sun_path);
  listener = socket (AF_UNIX, SOCK_STREAM, 0);
  ck_assert (bind (listener, (void *)&address, sizeof address) == 0);
  ck_assert (listen (listener, 4) == 0);
  ck_assert (pthread_create (&node, NULL, play, script) == 0);
}

static void
end (void)
{
  void *wrong;

  ck_assert (pthread_join (node, &wrong) == 0);
  ck_assert_ptr_null (wrong);
}

static bool
has_role (const char *role, unsigned timeout)
{
  char error[256];
  json_t *status;
  bool has = dialog_status (&dialog, address.sun_path, "v", timeout, &status,
                            error, sizeof error) == TL_DONE &&
             status_says (status, "role", role);

  json_decref (status);
  return has;
}

static void
report (const char *text)
{
  json_t *value = parse (text);

  ck_assert_int_eq (
      dialog_report (&dialog, address.sun_path, "v", value, (char[1024]){}),
      TL_DONE);
  json_decref (value);
}

START_TEST (one_connection_carries_changes_until_it_is_dismissed)
{
  struct step script[] = {
      {true, ASK, WHOLE ("a")},
      {false, REPORT ("[[{'x':1,'y':1}]]"), DONE},
      {false, ASK, "{'status':0,'changes':[['role','b']]}"},
      {false, REPORT ("[['y',2]]"), DONE},
      {false, REPORT ("[]"), "{'status':1,'text':'too many clients'}"},
      {true, REPORT ("[[{'x':1,'y':2}]]"), DONE},
      {0}};

  begin (script);
  ck_assert (has_role ("a", FOR_EVER));
  report ("{'x':1,'y':1}");
  ck_assert (has_role ("b", FOR_EVER));
  report ("{'x':1,'y':2}");
  report ("{'x':1,'y':2}");
  end ();
}
END_TEST

#define EVICTED "{'status':1,'again':true}"
#define PLAIN "{'command':'status'}"

START_TEST (eviction_is_no_answer_while_there_is_time)
{
  struct step script[] = {{true, ASK, EVICTED},
                          {true, ASK, EVICTED},
                          {true, ASK, WHOLE ("a")},
                          {true, PLAIN, EVICTED},
                          {true, PLAIN, WHOLE ("b")},
                          {true, PLAIN, "{'status':1}"},
                          {0}};
  json_auto_t *status = NULL;

  begin (script);
  ck_assert (has_role ("a", FOR_EVER));
  status = status_of (address.sun_path, "v", NULL);
  ck_assert (status_says (status, "role", "b"));
  ck_assert_ptr_null (status_of (address.sun_path, "v", NULL));
  ck_assert (!control_await_room (0));
  end ();
}
END_TEST

/* A late reply would be taken for that of the next request. */
START_TEST (timeout_fork_and_new_socket_end_a_connection)
{
  struct step script[] = {{true, ASK, WHOLE ("a")},
                          {false, ASK, NULL},
                          {true, ASK, WHOLE ("b")},
                          {0}};
  struct step next[] = {
      {true, ASK, WHOLE ("c")}, {true, ASK, WHOLE ("d")}, {0}};
  int status;
  pid_t child;

  begin (script);
  ck_assert (has_role ("a", FOR_EVER));
  ck_assert (!has_role ("a", 1));
  ck_assert (has_role ("b", FOR_EVER));
  end ();
  begin (next);
  ck_assert (has_role ("c", FOR_EVER));
  child = unit_fork ();
  if (child == 0)
    _exit (!has_role ("d", FOR_EVER));
  ck_assert (waitpid (child, &status, 0) == child && status == 0);
  end ();
}
END_TEST

START_TEST (link_of_another_user_ends_a_connection)
{
  struct step script[] = {{true, ASK, WHOLE ("a")}, {0}};
  char moved[PATH_MAX], error[256];
  json_t *status;

  begin (script);
  ck_assert (has_role ("a", FOR_EVER));
  end ();
  snprintf (moved, sizeof moved, "%s/moved", unit_scratch);
  ck_assert (rename (address.sun_path, moved) == 0);
  ck_assert (symlink (moved, address.sun_path) == 0);
  if (lchown (address.sun_path, 4243, 4243) == -1)
    return; /* only root can give it away */
  ck_assert_int_eq (dialog_status (&dialog, address.sun_path, "v", 1, &status,
                                   error, sizeof error),
                    TL_UNREACHABLE);
}
END_TEST

UNIT_MAIN ("dialog", changes_turn_one_value_into_the_other,
           long_key_is_not_repeated, changes_that_do_not_fit_leave_nothing,
           one_connection_carries_changes_until_it_is_dismissed,
           eviction_is_no_answer_while_there_is_time,
           timeout_fork_and_new_socket_end_a_connection,
           link_of_another_user_ends_a_connection)
