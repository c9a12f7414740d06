/* `twinlog status`.  show.c writes a status for people, list.c that of all
 * volumes, and watch.c (--watch) each one that differs from the last, with
 * live.c below it.
 */
#include "arguments.h"
#include "commands.h"
#include "names.h"
#include "query/control.h"
#include "status/list.h"
#include "status/show.h"
#include "status/watch.h"

#include <stdio.h>
#include <unistd.h>

struct status_question
command_status_question (const struct arguments *arguments)
{
  return (struct status_question){
      .option = arguments->given[OPTION_HISTORY] ? "history" : NULL,
      .timeout = arguments->given[OPTION_TIMEOUT] ? arguments->timeout
                                                  : CONTROL_ASK_TIMEOUT};
}

void
command_show (const struct arguments *arguments, const json_t *node,
              FILE *stream)
{
  if (!arguments->given[OPTION_VERBOSE] && stream == stdout &&
      isatty (STDOUT_FILENO))
    show_brief (node, stream);
  else
    show_status (node, stream);
}

int
command_status (const struct arguments *arguments)
{
  const struct status_question question = command_status_question (arguments);
  char error[1024], ignored[NAMES_ERROR];
  json_t *node;
  int status;

  if (arguments->given[OPTION_WATCH])
    return watch_status (arguments);
  if (list_wanted (arguments)) {
    status = list_status (arguments, stdout);
    return command_written () == TL_DONE ? status : TL_FAILED;
  }
  status = command_ask_with (arguments, question.option, question.timeout,
                             &node, error, sizeof error);
  if ((status == TL_UNREACHABLE || status == TL_TIMED_OUT) &&
      !arguments->given[OPTION_JSON] && !arguments->given[OPTION_CONTROL])
    show_silence (arguments->volume ?: names_only_volume (ignored), stdout);
  if (status != TL_DONE)
    return command_complain (status, "%s", error);
  show_add_headline (node);
  if (arguments->given[OPTION_JSON]) {
    json_dumpf (node, stdout, JSON_INDENT (2) | JSON_REAL_PRECISION (12));
    putchar ('\n');
  } else
    command_show (arguments, node, stdout);
  json_decref (node);
  return command_written ();
}
