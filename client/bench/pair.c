#include "bench/pair.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "query/control.h"
#include "wait.h"

#include "lib/exit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PLUGIN "plugins/twinlog/nbdkit-twinlog-plugin.so"
#ifdef PLUGIN_DIRECTORY /* one that nbdkit does not search */
#define INSTALLED PLUGIN_DIRECTORY "/nbdkit-twinlog-plugin.so"
#else
#define INSTALLED "twinlog"
#endif
#define ARBITER "twinlog-arbiter-file"
#define LIMIT 30000 /* milliseconds for each step of the start */
#define INTERVAL 20 /* milliseconds between questions */
#define TRIES 3     /* for ports that another process may take first */

void
pair_path (char *path, size_t size, const char *directory, const char *name,
           unsigned i)
{
  snprintf (path, size, "%s/%c%s", directory, 'a' + (int)i, name);
}

/* ---- The plan ---- */

/* The arbiter lies beside this program, or is in PATH.  The plugin is that of
 * the build tree where this program runs from one, else the installed one.
 */
static void
find_programs (struct pair_plan *plan)
{
  char here[2048], arbiter[2100] = "";
  ssize_t n = readlink ("/proc/self/exe", here, sizeof here - 1);
  char *slash;

  here[n > 0 ? n : 0] = '\0';
  slash = strrchr (here, '/');
  if (slash) {
    *slash = '\0';
    snprintf (arbiter, sizeof arbiter, "%s/" ARBITER, here);
  }
  if (access (arbiter, X_OK) == -1 || strchr (arbiter, '\''))
    strcpy (arbiter, ARBITER);
  snprintf (plan->arbiter, sizeof plan->arbiter, "arbiter='%s' '%s/arbiter'",
            arbiter, plan->directory);
  snprintf (plan->plugin, sizeof plan->plugin, "%s/../" PLUGIN, here);
  if (access (plan->plugin, R_OK) == -1)
    strcpy (plan->plugin, INSTALLED);
}

/* May this process, and so the nodes, lock that much memory?  They raise the
 * soft limit too.
 */
static bool
may_lock (void)
{
  struct rlimit limit;
  void *memory = mmap (NULL, PAIR_SIZE, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  bool locked;

  if (memory == MAP_FAILED)
    return false;
  if (getrlimit (RLIMIT_MEMLOCK, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit (RLIMIT_MEMLOCK, &limit);
  }
  locked = mlock (memory, PAIR_SIZE) == 0;
  munmap (memory, PAIR_SIZE);
  return locked;
}

/* 0, or an errno value. */
static int
try_port (unsigned port)
{
  struct sockaddr_in address = {.sin_family = AF_INET,
                                .sin_addr.s_addr = htonl (INADDR_LOOPBACK),
                                .sin_port = htons ((uint16_t)port)};
  AUTO_CLOSE int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  return fd == -1 ||
                 bind (fd, (struct sockaddr *)&address, sizeof address) == -1
             ? errno
             : 0;
}

/* Below those that the kernel hands out. */
static int
choose_ports (struct pair_plan *plan, char *error, size_t error_size)
{
  const unsigned lowest = 12000, count = 20000;
  unsigned first, found = 0;
  struct timespec now;
  int failure = 0;

  clock_gettime (CLOCK_REALTIME, &now);
  first = (unsigned)now.tv_nsec / 1000 + (unsigned)getpid ();
  for (unsigned i = 0; i < count && (!failure || failure == EADDRINUSE); i++) {
    plan->port[found] = lowest + (first + i) % count;
    failure = try_port (plan->port[found]);
    if (!failure && ++found == 2)
      return TL_DONE;
  }
  return command_explain (TL_FAILED, error, error_size,
                          "the temporary pair cannot listen on 127.0.0.1: %s%s",
                          strerror (failure ?: EADDRINUSE),
                          failure == EADDRNOTAVAIL ? "; run ip link set lo up"
                                                   : "");
}

/* ---- The start ---- */

/* The last line that node I logged. */
static void
last_words (const struct bench_pair *pair, unsigned i, char *words, size_t size)
{
  char line[512], path[128];
  AUTO_FCLOSE FILE *log = NULL;

  words[0] = '\0';
  pair_path (path, sizeof path, pair->directory, ".log", i);
  log = fopen (path, "r");
  while (log && fgets (line, sizeof line, log)) {
    line[strcspn (line, "\n")] = '\0';
    control_clean (line, words, size);
  }
}

/* Ask node A until its status has all STATES.  TL_UNREACHABLE: a node exited.
 */
static int
await (const struct bench_pair *pair, int report, const char *const states[],
       char *error, size_t error_size)
{
  json_t *node;
  int64_t until = clock_milliseconds () + LIMIT;
  struct pollfd ended = {report, POLLIN, 0};
  char path[128], words[256], text[512];
  bool there = false, exited;
  pid_t gone = 0;

  pair_path (path, sizeof path, pair->directory, ".ctl", 0);
  while (!there && clock_milliseconds () < until &&
         poll (&ended, 1, INTERVAL) == 0) {
    if (status_ask (path, NULL, NULL, 1000, &node, text, sizeof text) !=
        TL_DONE)
      continue;
    there = wait_matches (node, states[0]) && wait_matches (node, states[1]) &&
            wait_matches (node, states[2]);
    json_decref (node);
  }
  if (there)
    return TL_DONE;
  exited = ended.revents && read (report, &gone, sizeof gone) == sizeof gone;
  last_words (pair, gone == pair->secondary, words, sizeof words);
  return command_explain (exited ? TL_UNREACHABLE : TL_FAILED, error,
                          error_size, "the pair did not start%s%s%s",
                          exited ? "" : " in time", words[0] ? ": " : "",
                          words);
}

static int
create (const struct bench_pair *pair, char *error, size_t error_size)
{
  json_auto_t *request = json_pack ("{s:s}", "command", "create");
  json_t *answer;
  char path[128];
  int status;

  pair_path (path, sizeof path, pair->directory, ".ctl", 0);
  status =
      control_ask (path, request, CONTROL_TIMEOUT, &answer, error, error_size);
  if (status != TL_DONE)
    return status;
  status = (int)number_in (answer, "status");
  if (status == TL_TIMED_OUT)
    status = TL_DONE; /* the node keeps trying, and the caller waits for it */
  if (status != TL_DONE)
    command_explain (TL_FAILED, error, error_size,
                     "the pair was not created: %s",
                     command_word (answer, "text"));
  json_decref (answer);
  return status;
}

static int
make_directories (struct bench_pair *pair, char *error, size_t error_size)
{
  const char *base = getenv ("TMPDIR");
  char arbiter[128];
  int n = snprintf (pair->directory, sizeof pair->directory,
                    "%s/twinlog-bench.XXXXXX", base && *base ? base : "/tmp");

  if (n >= (int)sizeof pair->directory || strchr (pair->directory, '\''))
    return command_explain (TL_FAILED, error, error_size,
                            "set TMPDIR to a shorter, plainer path");
  if (!mkdtemp (pair->directory))
    return command_explain (TL_FAILED, error, error_size, "cannot make %s: %m",
                            pair->directory);
  snprintf (arbiter, sizeof arbiter, "%s/arbiter", pair->directory);
  if (mkdir (arbiter, 0700) == -1) {
    remove (pair->directory);
    return command_explain (TL_FAILED, error, error_size, "cannot make %s: %m",
                            arbiter);
  }
  pair_path (pair->socket, sizeof pair->socket, pair->directory, ".nbd", 0);
  return TL_DONE;
}

static int
start_once (struct bench_pair *pair, char *error, size_t error_size)
{
  static const char *const connected[] = {"Connected", "Secondary", "Empty"},
                           *const complete[] = {"Connected", "UpToDate",
                                                "peer:UpToDate"};
  struct pair_plan plan = {.directory = pair->directory, .lock = may_lock ()};
  int report = -1, status;

  status = choose_ports (&plan, error, error_size);
  if (status == TL_DONE)
    status = make_directories (pair, error, error_size);
  if (status != TL_DONE)
    return status;
  find_programs (&plan);
  pair->leash = -1;
  status = keeper_start (pair, &plan, &report, error, error_size);
  if (pair->leash == -1)
    return status;
  if (status == TL_DONE)
    status = await (pair, report, connected, error, error_size);
  if (status == TL_DONE)
    status = create (pair, error, error_size);
  if (status == TL_DONE)
    status = await (pair, report, complete, error, error_size);
  close (report);
  if (status != TL_DONE)
    pair_end (pair);
  return status;
}

int
pair_start (struct bench_pair *pair, char *error, size_t error_size)
{
  int status;

  for (unsigned i = 0; i < TRIES; i++) {
    status = start_once (pair, error, error_size);
    if (status != TL_UNREACHABLE)
      return status;
  }
  return TL_FAILED;
}

void
pair_end (struct bench_pair *pair)
{
  close (pair->leash);
  child_wait (pair->keeper);
}
