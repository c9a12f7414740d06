#include "metrics.h"
#include "arguments.h"
#include "commands.h"
#include "control.h"

#include "core/exit.h"
#include "file/file.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Ask the node of VOLUME, NULL: the one of --control.  What it says, or just
 * its name, is appended to NODES.  An exit status.
 */
static int
ask (const struct arguments *arguments, const char *volume, json_t *nodes)
{
  struct arguments one = *arguments;
  char error[1024];
  json_t *node;
  int status;

  one.volume = volume;
  status = command_ask_histograms (&one, CONTROL_ASK_TIMEOUT, &node, error,
                                   sizeof error);
  if (status != TL_DONE) {
    command_complain (status, "%s", error);
    if (volume)
      node = json_pack ("{s:s}", "name", volume);
  }
  if (node)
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
  int status = TL_DONE, answer;
  json_t *volumes;
  char error[1024];

  if (arguments->given[OPTION_CONTROL] && !arguments->n_words)
    return ask (arguments, NULL, nodes);
  if (arguments->n_words) {
    volumes = json_array ();
    for (unsigned i = 0; i < arguments->n_words; i++)
      if (!again (arguments, i))
        json_array_append_new (volumes, json_string (arguments->words[i]));
  } else {
    status = control_volumes (CONTROL_DIRECTORY, &volumes, error, sizeof error);
    if (status != TL_DONE)
      command_complain (status, "%s", error);
  }
  for (size_t i = 0; i < json_array_size (volumes); i++) {
    answer =
        ask (arguments, json_string_value (json_array_get (volumes, i)), nodes);
    if (status == TL_DONE)
      status = answer;
  }
  json_decref (volumes);
  return status;
}

/* Write to a file beside PATH, and put it in its place.  WAY leads there. */
static int
replace_at (const char *path, const char *way, const json_t *nodes)
{
  char beside[CONTROL_PATH_SIZE];
  struct stat file;
  FILE *stream;
  bool written;
  int fd;

  if (lstat (way, &file) == 0 && !S_ISREG (file.st_mode))
    return command_complain (
        TL_USAGE, "--output %s: it is there already, and no regular file",
        path);
  snprintf (beside, sizeof beside, "%s.XXXXXX", way);
  fd = mkostemp (beside, O_CLOEXEC);
  stream = fd == -1 ? NULL : fdopen (fd, "w");
  if (!stream)
    return command_complain (TL_FAILED, "cannot write beside %s: %m", path);
  metrics_write (nodes, stream);
  /* Who reads it is no root. */
  written = fchmod (fd, 0644) == 0 && !ferror (stream);
  written = fclose (stream) == 0 && written && rename (beside, way) == 0;
  if (!written) {
    command_complain (TL_FAILED, "cannot write %s: %m", path);
    unlink (beside);
  }
  return written ? TL_DONE : TL_FAILED;
}

static int
replace (const char *path, const json_t *nodes)
{
  char why[TL_WHY], space[TL_PLACE_PATH];
  struct tl_place place;
  int status;

  if (tl_place_find (&place, path, false, why) == -1)
    return command_complain (TL_FAILED, "cannot write beside %s: %s", path,
                             why);
  status = replace_at (path, tl_place_path (&place, path, space), nodes);
  tl_place_close (&place);
  return status;
}

int
command_metrics (const struct arguments *arguments)
{
  json_t *nodes = json_array ();
  int status = ask_all (arguments, nodes), written;

  if (arguments->given[OPTION_OUTPUT])
    written = replace (arguments->value[OPTION_OUTPUT], nodes);
  else {
    metrics_write (nodes, stdout);
    written = command_written ();
  }
  json_decref (nodes);
  return written == TL_DONE ? status : written;
}
