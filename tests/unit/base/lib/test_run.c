/* server/base/lib/run.c and child.c */
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/run.h"
#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define SHELL(...) ((const char *[]){"sh", "-c", __VA_ARGS__, NULL})

static void
expect (struct run run, int status, const char *output, const char *errors)
{
  ck_assert_int_eq (run_one (&run), status);
  ck_assert_str_eq (run.output, output);
  ck_assert_str_eq (run.errors, errors);
  run_clear (&run);
}

static const char *
new_fifo (const char *name)
{
  ck_assert_int_eq (mkfifo (unit_path (name), 0600), 0);
  return unit_path (name);
}

/* Wait until a program reads the FIFO, and let it continue. */
static void
release (const char *name)
{
  unit_file (name, "\n");
}

static int
say_argument (const char *const *argv)
{
  dprintf (STDOUT_FILENO, "%s", argv[1]);
  return 9;
}

START_TEST (results)
{
  expect ((struct run){.argv = SHELL ("echo a; echo b >&2; cat; exit 3")}, 3,
          "a\nb\n", "");
  expect ((struct run){.argv = SHELL ("echo $A; echo b >&2"),
                       .stderr_apart = true,
                       .env = "A=a"},
          0, "a\n", "b\n");
  expect ((struct run){.argv = (const char *[]){"twinlog-none", NULL}},
          RUN_MISSING, "twinlog-none: No such file or directory\n", "");
  expect ((struct run){.argv = NULL}, RUN_MISSING, "", "");
  expect ((struct run){.argv = SHELL ("x"), .function = say_argument}, 9, "-c",
          "");
}
END_TEST

START_TEST (deadline)
{
  run_set_deadline (clock_milliseconds () + 100);
  expect ((struct run){.argv = SHELL ("exec sleep 600")}, RUN_HUNG, "", "");
  expect ((struct run){.argv = SHELL ("echo a")}, RUN_HUNG, "", "");
  run_set_deadline (0);
  expect ((struct run){.argv = SHELL ("echo a")}, 0, "a\n", "");
}
END_TEST

START_TEST (inherits_nothing)
{
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, SIGUSR1);
  sigprocmask (SIG_BLOCK, &set, NULL);
  signal (SIGPIPE, SIG_IGN);
  expect ((struct run){.argv = SHELL ("kill -PIPE $$")}, 128 + SIGPIPE, "", "");
  expect ((struct run){.argv = SHELL ("kill -USR1 $$")}, 128 + SIGUSR1, "", "");

  for (int fd = 40; fd < 43; fd++)
    ck_assert_int_eq (dup3 (STDERR_FILENO, fd, fd == 41 ? O_CLOEXEC : 0), fd);
  close (STDIN_FILENO);
  expect ((struct run){.argv = SHELL ("ls /proc/$$/fd; readlink /proc/$$/fd/0"),
                       .keep_fd = 41},
          0, "0\n1\n2\n41\n/dev/null\n", "");
}
END_TEST

START_TEST (user)
{
  const struct passwd *nobody = getpwnam ("nobody");
  char ids[64];

  if (geteuid () != 0 || nobody == NULL)
    return;
  snprintf (ids, sizeof ids, "%u\n%u\n", nobody->pw_uid, nobody->pw_gid);
  expect ((struct run){.argv = SHELL ("id -u; id -G"), .user = nobody->pw_uid},
          0, ids, "");
}
END_TEST

START_TEST (daemon_does_not_delay)
{
  expect (
      (struct run){.argv = SHELL ("cat \"$0\" & echo a", new_fifo ("daemon"))},
      0, "a\n", "");
  release ("daemon");
}
END_TEST

/* More programs than the soft limit has descriptors for.  The first ends only
 * if the last runs at the same time.
 */
START_TEST (all_at_once)
{
  const char *fifo = new_fifo ("meet");
  const char *const *first = SHELL ("cat \"$0\"", fifo);
  const char *const *last = SHELL ("ulimit -n >\"$0\"", fifo);
  const char *const others[] = {"true", NULL};
  struct run runs[40];
  struct rlimit files;

  getrlimit (RLIMIT_NOFILE, &files);
  files.rlim_cur = 32;
  setrlimit (RLIMIT_NOFILE, &files);
  for (int i = 0; i < 40; i++)
    runs[i] = (struct run){.argv = i == 0 ? first : i == 39 ? last : others};
  run_all (runs, 40);
  ck_assert_str_eq (runs[0].output, "32\n");
  for (int i = 0; i < 40; i++) {
    ck_assert_int_eq (runs[i].status, 0);
    run_clear (&runs[i]);
  }
}
END_TEST

START_TEST (killed_and_reaped)
{
  pid_t worker = unit_fork ();
  siginfo_t info;

  if (worker == 0)
    for (;;)
      pause ();
  expect ((struct run){.argv = SHELL ("exec sleep 1000"), .limit = 50},
          RUN_HUNG, "", "");
  ck_assert_int_eq (waitid (P_ALL, 0, &info, WEXITED | WNOWAIT), 0);
  ck_assert_int_eq (info.si_status, SIGKILL);
  kill (worker, SIGKILL);
  ck_assert_int_eq (waitid (P_PID, worker, &info, WEXITED | WNOWAIT), 0);
  run_all (NULL, 0);
  ck_assert_int_eq (waitpid (worker, NULL, WNOHANG), worker);
  ck_assert_int_eq (waitpid (-1, NULL, WNOHANG), -1);
}
END_TEST

/* They continue, and can write more than a pipe holds. */
START_TEST (left_running)
{
  struct run run = {.limit = 10, .patient = true, .subject = "disk"};
  const char *script = "read -r _ <\"$0\"; head -c 200000 /dev/zero";
  char name[] = "0";
  int status;

  for (; name[0] < '0' + RUN_PILE; name[0]++) {
    run.argv = SHELL (script, new_fifo (name));
    expect (run, RUN_HUNG, "", "");
  }
  expect ((struct run){.argv = SHELL ("true"), .subject = "disk"}, RUN_HUNG, "",
          "");
  expect ((struct run){.argv = SHELL ("true"), .subject = "other"}, 0, "", "");
  while (name[0]-- > '0') {
    release (name);
    ck_assert_int_gt (wait (&status), 0);
    ck_assert_int_eq (status, 0);
  }
  expect ((struct run){.argv = SHELL ("true"), .subject = "disk"}, 0, "", "");
}
END_TEST

START_TEST (patience_for_work)
{
  struct run run = {
      .argv = SHELL ("while [ ! -e \"$0\" ] && [ -d \"$1\" ]; do :; done",
                     unit_path ("stop"), unit_scratch),
      .limit = 60,
      .patient = true};

  ck_assert_int_eq (run_one (&run), RUN_HUNG);
  unit_file ("stop", "");
  wait (NULL);
  ck_assert_int_ge (run.took, 600);
  run_clear (&run);
}
END_TEST

static bool
count_down (struct run *run)
{
  int *left = run->context;

  ck_assert_uint_eq (run->length, 3); /* only this program's */
  return --*left > 0;
}

/* With one at a time, no program finds the directory of another. */
START_TEST (sequences)
{
  const char *const *argv =
      SHELL ("mkdir \"$0\" && rmdir \"$0\" && printf 'a\\0b'", unit_path ("d"));
  int left[] = {3, 1, 2};
  struct run runs[3];

  for (int i = 0; i < 3; i++)
    runs[i] =
        (struct run){.argv = argv, .then = count_down, .context = &left[i]};
  run_some (runs, 3, 1);
  for (int i = 0; i < 3; i++) {
    ck_assert (left[i] == 0 && runs[i].status == 0);
    run_clear (&runs[i]);
  }
  left[0] = INT_MAX; /* the limit is for all of them */
  runs[0].limit = 100;
  ck_assert_int_eq (run_one (&runs[0]), RUN_HUNG);
  run_clear (&runs[0]);
}
END_TEST

/* The last one starts later than its limit, and gets all of it. */
START_TEST (each_has_its_limit)
{
  const char *const argv[] = {"sleep", "600", NULL};
  int64_t began = clock_milliseconds ();
  struct run runs[4];

  for (int i = 0; i < 4; i++)
    runs[i] = (struct run){.argv = argv, .limit = 200};
  run_some (runs, 4, 1);
  ck_assert_int_ge (clock_milliseconds () - began, 3 * 100 + 200);
  for (int i = 0; i < 4; i++) {
    ck_assert_int_eq (runs[i].status, RUN_HUNG);
    run_clear (&runs[i]);
  }
}
END_TEST

/* The descriptor that watches a program needs no room beyond its output's. */
START_TEST (last_descriptors)
{
  int lowest = dup (STDERR_FILENO);
  struct rlimit two = {lowest + 2, lowest + 2};

  closefrom (lowest);
  ck_assert_int_eq (setrlimit (RLIMIT_NOFILE, &two), 0);
  expect ((struct run){.argv = WORDS ("say", "it"), .function = say_argument},
          9, "it", "");
}
END_TEST

START_TEST (child_statuses)
{
  pid_t sleeper = child_spawn ("sleep", WORDS ("sleep", "1000"));
  int status = child_wait (child_spawn ("sh", SHELL ("exit 137")));

  ck_assert_int_eq (child_exit_code (status, -1), 137);
  ck_assert_int_eq (child_poll (sleeper), CHILD_RUNS);
  ck_assert_int_eq (child_poll_any (&status), 0);
  /* Neither of these may wait for the sleeper. */
  ck_assert_int_eq (child_wait (0), CHILD_LOST);
  status = child_wait (child_spawn ("/missing", WORDS ("missing")));
  ck_assert (status == CHILD_LOST && errno == ENOENT);
  ck_assert_int_eq (child_shell_code (status), RUN_MISSING);
  kill (sleeper, SIGKILL);
  status = child_wait (sleeper);
  ck_assert_int_eq (child_exit_code (status, -1), -1);
  ck_assert_int_eq (child_shell_code (status), 137);
  ck_assert_int_eq (child_poll (sleeper), CHILD_LOST);
}
END_TEST

START_TEST (child_at_parents_death)
{
  static const int deaths[] = {SIGKILL, CHILD_OUTLIVES};

  prctl (PR_SET_CHILD_SUBREAPER, 1);
  for (int i = 0; i < UNIT_COUNT (deaths); i++) {
    pid_t parent, child;
    int ends[2];

    ck_assert_int_eq (pipe (ends), 0);
    if ((parent = unit_fork ()) == 0) {
      if (child_fork (deaths[i]) == 0 &&
          write (ends[1], &(pid_t){getpid ()}, sizeof child) == -1)
        _exit (1);
      for (;;)
        pause ();
    }
    ck_assert_int_eq (read (ends[0], &child, sizeof child), sizeof child);
    kill (parent, SIGKILL);
    child_wait (parent);
    kill (child, SIGUSR1);
    ck_assert_int_eq (WTERMSIG (child_wait (child)), deaths[i] ?: SIGUSR1);
  }
}
END_TEST

UNIT_MAIN ("run", results, deadline, each_has_its_limit, sequences,
           inherits_nothing, user, daemon_does_not_delay, all_at_once,
           killed_and_reaped, left_running, patience_for_work, last_descriptors,
           child_statuses, child_at_parents_death)
