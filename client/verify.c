#include "verify.h"
#include "arguments.h"
#include "commands.h"
#include "lib/control.h"

#include "core/exit.h"

#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#define INTERVAL 100 /* milliseconds between questions */

static json_int_t
number (const json_t *node, const char *key)
{
  return json_integer_value (
      json_object_get (json_object_get (node, "verify"), key));
}

static bool
truth (const json_t *node, const char *key)
{
  return json_is_true (json_object_get (json_object_get (node, "verify"), key));
}

static void
progress (const json_t *node)
{
  double size = json_number_value (json_object_get (node, "size"));

  if (isatty (STDERR_FILENO) && size > 0)
    fprintf (stderr, "\rcompared %.1f%%, %lld bytes differ ",
             (int)(1000 * (double)number (node, "checked-bytes") / size) / 10.0,
             (long long)number (node, "different-bytes"));
}

/* What the verify that has ended found. */
static int
conclude (const json_t *node)
{
  json_int_t different = number (node, "different-bytes");

  if (isatty (STDERR_FILENO))
    fputc ('\n', stderr);
  if (truth (node, "interrupted"))
    return command_complain (TL_FAILED,
                             "interrupted after %lld bytes: the connection of "
                             "the nodes ended; run it again",
                             (long long)number (node, "checked-bytes"));
  printf ("compared %lld bytes, %lld differ%s\n",
          (long long)number (node, "checked-bytes"), (long long)different,
          different ? "ed and were copied again" : "");
  return command_written () != TL_DONE || different ? TL_FAILED : TL_DONE;
}

int
command_verify (const struct arguments *arguments)
{
  char error[1024];
  json_t *node;
  int status = command_plain (arguments);

  while (status == TL_DONE) {
    status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, error,
                                 sizeof error);
    if (status != TL_DONE)
      return command_complain (status, "%s", error);
    if (!truth (node, "active")) {
      status = conclude (node);
      json_decref (node);
      break;
    }
    progress (node);
    json_decref (node);
    poll (NULL, 0, INTERVAL);
  }
  return status;
}
