#include "verify.h"
#include "arguments.h"
#include "commands.h"
#include "query/control.h"
#include "query/facts.h"

#include "lib/exit.h"

#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#define INTERVAL 100 /* milliseconds between questions */

static void
progress (const struct volume_status *node)
{
  double size = (double)node->size;

  if (isatty (STDERR_FILENO) && size > 0)
    dprintf (STDERR_FILENO, "\rcompared %.1f%%, %lld bytes differ ",
             (int)(1000 * (double)node->verify.checked / size) / 10.0,
             (long long)node->verify.different);
}

/* What the verify that has ended found. */
static int
conclude (const struct volume_status *node)
{
  json_int_t different = node->verify.different;

  if (isatty (STDERR_FILENO))
    fputc ('\n', stderr);
  if (node->verify.interrupted)
    return command_complain (TL_FAILED,
                             "interrupted after %lld bytes: the connection of "
                             "the nodes ended; run it again",
                             (long long)node->verify.checked);
  printf ("compared %lld bytes, %lld differ%s\n",
          (long long)node->verify.checked, (long long)different,
          different ? "ed and were copied again" : "");
  return command_written () != TL_DONE || different ? TL_FAILED : TL_DONE;
}

int
command_verify (const struct arguments *arguments)
{
  char error[1024];
  struct volume_status is;
  int status = command_plain (arguments);

  while (status == TL_DONE) {
    json_auto_t *node = NULL;

    status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, error,
                                 sizeof error);
    if (status != TL_DONE)
      return command_complain (status, "%s", error);
    is = volume_status_of (node);
    if (!is.verify.active)
      return conclude (&is);
    progress (&is);
    poll (NULL, 0, INTERVAL);
  }
  return status;
}
