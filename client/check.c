/* `twinlog check`. */
#include "check_spool.h"
#include "arguments.h"
#include "commands.h"
#include "control.h"

#include "core/core.h"
#include "node/node.h"
#include "node/paths.h"
#include "control/status_json.h"
#include "parameters.h"
#include "spool/format.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Take the words as nbdkit does: KEY=VALUE, or the file alone. */
static int
read_words (struct tl_parameters *parameters, const struct arguments *arguments,
            char *error, size_t error_size)
{
  for (unsigned i = 0; i < arguments->n_words; i++) {
    const char *word = arguments->words[i], *value = word;
    size_t length = strcspn (word, "=/");
    char key[64] = "config";

    if (word[length] == '=') {
      snprintf (key, sizeof key, "%.*s", (int)length, word);
      value = word + length + 1;
    }
    if (tl_parameters_set (parameters, key, value, error, error_size) == -1)
      return -1;
  }
  return tl_parameters_check (parameters, error, error_size);
}

struct report {
  bool json;
  json_t *problems; /* for JSON */
  int status;
};

static void
add_problem (void *opaque, const char *what)
{
  struct report *report = opaque;
  char clean[1024];

  report->status = TL_FAILED;
  if (report->json)
    json_array_append_new (report->problems, tl_json_string (what));
  else
    command_complain (TL_FAILED, "%s",
                      control_clean (what, clean, sizeof clean));
}

/* Does the node run already?  One that does not answer in time does. */
static bool
runs (const struct tl_parameters *parameters, struct report *report)
{
  struct arguments one = {.value[OPTION_CONTROL] = parameters->config.control,
                          .given[OPTION_CONTROL] = true,
                          .volume = parameters->config.volume};
  char error[1024];
  json_t *node;
  int status = command_ask_status (&one, CONTROL_ASK_TIMEOUT, &node, error,
                                   sizeof error);

  json_decref (node);
  if (status != TL_DONE && status != TL_TIMED_OUT && status != TL_UNREACHABLE)
    add_problem (report, error);
  return status == TL_DONE || status == TL_TIMED_OUT;
}

/* Show them where it is not for JSON. */
static json_t *
take (const struct tl_parameters *parameters, bool json)
{
  json_t *all = json_object ();
  char text[TL_TAKEN_TEXT];
  const char *name, *value;
  bool standard;

  for (unsigned key = 0; key < TL_KEYS; key++) {
    value = tl_parameters_taken (parameters, key, &name, &standard, text);
    json_object_set_new (all, name, value ? json_string (value) : json_null ());
    if (value && !json)
      printf ("%-15s = %s%s\n", name, value, standard ? "  # default" : "");
  }
  fflush (stdout); /* the arbiter may take its time */
  return all;
}

/* ---- The spool: could the node open it?  Nothing is made or written. ---- */

#define SPOOL_BEGIN                                                            \
  (1u << 20) /* bytes: where these are zero, nothing is there */

const char *
check_spool_content (const struct tl_node_config *config, int fd)
{
  static unsigned char begin[SPOOL_BEGIN];
  struct tl_spool_super super;
  bool newer = false;

  if (pread (fd, begin, sizeof begin, 0) == -1)
    return strerror (errno);
  if (begin[0] == 0 && memcmp (begin, begin + 1, sizeof begin - 1) == 0)
    return NULL;
  for (unsigned i = 0; i < 2; i++)
    switch (tl_spool_decode_super (&super, begin + i * TL_BLOCK)) {
    case TL_SPOOL_GOOD:
      return strcmp (super.volume, config->volume) == 0 &&
                     strcmp (super.node, config->node) == 0 &&
                     super.size == config->size
                 ? NULL
                 : "it is the spool of another volume, node or size";
    case TL_SPOOL_NEWER:
      newer = true;
      break;
    default:
      break;
    }
  return newer ? "a newer release has written it" : "it holds something else";
}

/* That of the file or partition at PATH, which is there; ROOM is what it
 * has, in bytes.
 */
static const char *
spool_there (const struct tl_node_config *config, const struct stat *st,
             uint64_t *room, char space[TL_WHY])
{
  bool device = S_ISBLK (st->st_mode);
  const char *why;
  int fd;

  if (!device && !S_ISREG (st->st_mode))
    return "it is neither a file nor a partition";
  /* Of a partition that is in use the kernel says so, with O_EXCL. */
  fd = tl_file_open (config->spool,
                     O_RDONLY | O_NONBLOCK | (device ? O_EXCL : 0),
                     TL_FILE_DATA, space);
  if (fd == -1)
    return space;
  why = check_spool_content (config, fd);
  *room = device ? (uint64_t)lseek (fd, 0, SEEK_END)
                 : (uint64_t)st->st_blocks * 512;
  close (fd);
  return why;
}

static void
check_spool (const struct tl_node_config *config, struct report *report)
{
  char *copy = strdup (config->spool), text[1024], space[TL_WHY];
  uint64_t needed = tl_spool_space (config->size), room = 0;
  const char *directory = copy ? dirname (copy) : "", *why = NULL;
  struct tl_place place;
  struct statvfs fs;
  struct stat st;
  bool there = stat (config->spool, &st) == 0;

  if (tl_place_find (&place, config->spool, true, space) == -1)
    why = space;
  else if (there)
    why = spool_there (config, &st, &room, space);
  tl_place_close (&place);
  if (!why && access (there ? config->spool : directory, R_OK | W_OK) == -1)
    why = strerror (errno);
  if (!(there && S_ISBLK (st.st_mode)) && statvfs (directory, &fs) == 0)
    room += (uint64_t)fs.f_bavail * fs.f_frsize;
  if (why)
    snprintf (text, sizeof text, "spool=%s: cannot be the spool: %s",
              config->spool, why);
  else
    snprintf (text, sizeof text,
              "spool=%s: too small: it needs %" PRIu64 " bytes, and there are "
              "%" PRIu64,
              config->spool, needed, room);
  if (why || room < needed)
    add_problem (report, text);
  free (copy);
}

int
command_check (const struct arguments *arguments)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute,
                                      .check_address = tl_address_check};
  struct report report = {.json = arguments->given[OPTION_JSON],
                          .problems = json_array ()};
  struct tl_parameters parameters;
  json_t *values = NULL;
  bool running = false;
  char error[1024];

  signal (SIGCHLD, SIG_DFL); /* else the arbiter's exit status may be lost */
  tl_parameters_init (&parameters, &host);
  if (read_words (&parameters, arguments, error, sizeof error) == -1)
    add_problem (&report, error);
  else {
    values = take (&parameters, report.json);
    running = runs (&parameters, &report);
    tl_node_check (&parameters.config, running, add_problem, &report);
    if (parameters.config.spool && !running)
      check_spool (&parameters.config, &report);
  }
  if (report.json) {
    json_t *answer =
        json_pack ("{s:o?, s:b, s:O}", "parameters", values, "running", running,
                   "problems", report.problems);

    json_dumpf (answer, stdout, JSON_INDENT (2));
    putchar ('\n');
    json_decref (answer);
  } else {
    json_decref (values);
    if (running)
      puts ("# The node runs: its addresses, memory and spool were not "
            "looked at.");
    else if (report.status == TL_DONE)
      puts ("# The node would start.");
  }
  json_decref (report.problems);
  tl_parameters_clear (&parameters);
  return command_written () == TL_DONE ? report.status : TL_FAILED;
}
