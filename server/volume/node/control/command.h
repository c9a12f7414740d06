/* Requests on the control socket, one JSON object a line. */
#ifndef TWINLOG_NODE_CONTROL_COMMAND_H
#define TWINLOG_NODE_CONTROL_COMMAND_H

#include "core/core.h"

#include <jansson.h>
#include <stddef.h>

#define TL_HISTOGRAMS 1u    /* status: with those of the latencies */
#define TL_WITH_HISTORY 2u  /* status: with the writes of the last minutes */
#define TL_READ_ARBITER 4u  /* status: both nodes are to read their arbiters */
#define TL_WITH_SETTINGS 8u /* status: with the commands and paths in force */
#define TL_ONLY_CHANGES 16u /* status: since the last on this connection */

struct tl_command_line {
  bool status;               /* the request is for the status, */
  bool reload;               /* or to read its parameters, */
  bool subscribe;            /* or for a line after each change, */
  struct tl_silence silence; /* or it has this verdict, if its time is set, */
  json_t *report; /* or it has this report or, as a list, changes of the last
                     one, which the caller drops; else: */
  enum tl_command command;
  unsigned flags;
  struct tl_mark mark;
  uint64_t stamp;
};

/* Read a line of LENGTH bytes.  0, or -1 with one line in ERROR. */
int tl_command_parse (const char *line, size_t length,
                      struct tl_command_line *command, char *error,
                      size_t error_size);

#endif
