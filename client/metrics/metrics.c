#include "metrics/metrics.h"
#include "arguments.h"
#include "commands.h"
#include "query/control.h"
#include "status/show.h"
#include "volumes.h"

#include "lib/exit.h"
#include "lib/log.h"
#include "file/file.h"
#include "file/replace.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct status_question question = {
    .option = "histograms", .timeout = CONTROL_ASK_TIMEOUT, .same_name = true};

/* The node of --control, whose volume is unknown if it does not answer. */
static int
ask_one (const struct arguments *arguments, json_t *nodes)
{
  char error[1024];
  json_t *node;
  int status = command_ask_with (arguments, question.option, question.timeout,
                                 &node, error, sizeof error);

  if (status != TL_DONE)
    return command_complain (status, "%s", error);
  json_array_append_new (nodes, node);
  return status;
}

/* Was the volume of ARGUMENTS->words[I] named before? */
static bool
again (const struct arguments *arguments, unsigned i)
{
  for (unsigned k = 0; k < i; k++)
    if (strcmp (arguments->words[k], arguments->words[i]) == 0)
      return true;
  return false;
}

/* All that are named, or all there are. */
static int
ask_all (const struct arguments *arguments, json_t *nodes)
{
  int status = TL_DONE;
  json_t *volumes, *node;
  char error[1024];
  size_t i;

  if (arguments->given[OPTION_CONTROL] && !arguments->n_words)
    return ask_one (arguments, nodes);
  if (arguments->n_words) {
    volumes = json_array ();
    for (unsigned k = 0; k < arguments->n_words; k++)
      if (!again (arguments, k))
        json_array_append_new (
            volumes, json_pack ("{s:s, s:s*}", "name", arguments->words[k],
                                "control", arguments->value[OPTION_CONTROL]));
  } else {
    status = volumes_find (&volumes, error, sizeof error);
  }
  if (status == TL_DONE)
    status = volumes_ask (volumes, &question, nodes);
  else
    command_complain (status, "%s", error);
  json_array_foreach (nodes, i, node)
    if (json_object_get (node, "error"))
      tl_log (TL_INFO, "%s",
              command_word (node, "error")); /* the metrics say so */
  json_decref (volumes);
  return status;
}

static bool
write_file (int fd, const void *nodes)
{
  FILE *stream = fdopen (dup (fd), "w");
  bool written;

  if (!stream)
    return false;
  metrics_write (nodes, stream);
  /* Who reads it is no root. */
  written = fchmod (fd, 0644) == 0 && !ferror (stream);
  return fclose (stream) == 0 && written;
}

static int
replace_at (const char *path, const struct tl_place *place, const json_t *nodes)
{
  struct tl_replacement with = {
      .finish = write_file, .context = nodes, .mode = 0600, .concurrent = true};
  enum tl_replace_result result;
  struct stat file;

  if (fstatat (place->dir, place->name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
      !S_ISREG (file.st_mode))
    return command_complain (
        TL_USAGE, "--output %s: it exists, and is not a regular file", path);
  result = tl_file_replace (place->dir, place->name, &with);
  if (result == TL_REPLACE_NOT_BEGUN)
    return command_complain (TL_FAILED, "cannot write beside %s: %m", path);
  if (result != TL_REPLACE_DONE)
    return command_complain (TL_FAILED, "cannot write %s: %m", path);
  return TL_DONE;
}

static int
replace (const char *path, const json_t *nodes)
{
  char why[TL_WHY];
  struct tl_place place;
  int status;

  if (tl_place_find (&place, path, false, why) == -1)
    return command_complain (TL_FAILED, "cannot write beside %s: %s", path,
                             why);
  status = replace_at (path, &place, nodes);
  tl_place_close (&place);
  return status;
}

int
command_metrics (const struct arguments *arguments)
{
  json_auto_t *nodes = json_array ();
  int status = ask_all (arguments, nodes), written;

  for (size_t i = 0; i < json_array_size (nodes); i++)
    show_add_headline (json_array_get (nodes, i));
  if (arguments->given[OPTION_OUTPUT])
    written = replace (arguments->value[OPTION_OUTPUT], nodes);
  else {
    metrics_write (nodes, stdout);
    written = command_written ();
  }
  return written == TL_DONE ? status : written;
}
