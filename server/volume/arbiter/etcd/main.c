/* twinlog-arbiter-etcd: its commands. */
#include "etcd.h"

#include "arbiter/settings.h"
#include "arbiter/words.h"

#include "lib/line.h"
#include "lib/printable.h"

#define CONFIG "/etc/twinlog/etcd/config"
#define TIMEOUT 9 /* seconds; below the arbiter-timeout= of the manual */

static const char usage[] =
    "usage: twinlog-arbiter-etcd [OPTION]... COMMAND\n"
    "\n"
    "  status VOLUME           show which endpoints answer\n"
    "  read VOLUME             print the record\n"
    "  cas VOLUME OLD NEW      replace the record if it is OLD\n"
    "\n"
    "  --config FILE           instead of " CONFIG "\n"
    "  --timeout SECONDS       9\n"
    "  --help, --version\n"
    "\n"
    "See twinlog-arbiter(7).\n";

static const char *file = CONFIG, *seconds;

static const struct option_spec options[] = {
    {"config", "FILE", .value = &file},
    {"timeout", "SECONDS", .value = &seconds},
    {0}};

static const struct words_command commands[] = {{"status", 1, "VOLUME only"},
                                                {"read", 1, "VOLUME only"},
                                                {"cas", 3, "VOLUME OLD NEW"},
                                                {0}};

/* Read the record through each endpoint in turn. */
static int
show_status (struct etcd_task *task, const struct etcd_config *config,
             int64_t timeout)
{
  struct etcd_task last = {0};
  char line[ARBITER_LINE];
  unsigned answering = 0;
  bool mixed = false;

  for (unsigned i = 0; i < config->count; i++) {
    if (etcd_ask (task, config, i, 1, timeout, line) == ARBITER_DONE) {
      mixed |= answering++ > 0 && task->cluster != last.cluster;
      last = *task;
      snprintf (line, sizeof line, "ok, key %s", task->key);
    }
    tl_one_line (line);
    printf ("%s: %s\n", config->endpoints[i], line);
    fflush (stdout);
  }
  if (mixed)
    arbiter_fail ("the endpoints belong to different clusters; name the "
                  "members of one cluster in %s",
                  file);
  if (answering == 0)
    arbiter_fail ("no endpoint is usable");
  printf ("record: %s\n", last.record[0] ? last.record : "none");
  return answering == config->count ? ARBITER_DONE : ARBITER_DEGRADED;
}

int
main (int argc, char **argv)
{
  static struct etcd_config config;
  struct words words = {.program = "twinlog-arbiter-etcd",
                        .usage = usage,
                        .options = options,
                        .commands = commands};
  struct etcd_task task = {0};
  char line[ARBITER_LINE];
  int64_t timeout;
  int status;

  printable_begin ();
  words_take (&words, argv);
  timeout = words_timeout (seconds, TIMEOUT);
  task.volume = words.word[1];
  settings_check_name (task.volume, "volume");
  etcd_config_read (&config, file);
  /* A node still gets its answers, from the first endpoint. */
  if (config.cut &&
      (words_command_is (&words, "status") || getenv ("TWINLOG_CHECK")))
    arbiter_fail ("%s:%u: endpoints: \"%c\" begins a comment; separate the "
                  "endpoints with commas, or begin the comment with \"# \"",
                  file, config.cut, config.mark);
  task.prefix = config.prefix;
  if (words_command_is (&words, "status"))
    return words_finish (show_status (&task, &config, timeout));
  if (words_command_is (&words, "cas")) {
    task.old = words.word[2];
    task.wanted = words.word[3];
  }
  status = etcd_ask (&task, &config, 0, config.count, timeout, line);
  if (status == ARBITER_UNKNOWN)
    arbiter_fail ("%s", line);
  if ((!task.wanted || status == ARBITER_LOST) && task.record[0])
    puts (task.record);
  return words_finish (status);
}
