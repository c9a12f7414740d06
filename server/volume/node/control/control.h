/* The control socket: an operator's commands come in as lines of JSON, and what
 * the core answers goes out so.  `twinlog` is its client, and
 * twinlog-internals(7) tells what it says.
 *
 * It may call what the rooms share (node/shared.h), which also tells what
 * (lock) and (loop) mean; and it asks the mirror for what the status says of
 * the connection.
 */
#ifndef TWINLOG_NODE_CONTROL_CONTROL_H
#define TWINLOG_NODE_CONTROL_CONTROL_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct tl_node;

#define TL_CONTROL_CLIENTS 32
#define TL_CONTROL_LOOKERS 16 /* of these: they keep no operator out */
#define TL_CONTROL_LINE 20480 /* a report, and some white space */
#define TL_CONTROL_TEXT 1024

struct tl_control_client {
  struct tl_node *node;
  bool used; /* (loop) until its handle is closed */
  bool closing;
  bool looks; /* and may not act */
  bool over;  /* it will say nothing more */
  bool
      backlog; /* it has sent more lines than one turn takes; nothing is read */
  bool served; /* it has sent a whole line */
  uint64_t since; /* time when it connected, or began or ended a line */
  bool subscribed;
  uint64_t told;          /* then: the node's CHANGES at its last line */
  json_t *shown, *report; /* the bases of the next changes, or NULL */
  int fd;
  int heir;        /* a connection that waits for this place, or -1 */
  bool heir_looks; /* and may not act */
  uv_poll_t poll;
  size_t filled;
  char line[TL_CONTROL_LINE + 1];

  /* (lock) */
  uint64_t token; /* of the command under way, 0: none */
  bool replied;
  int status;
  char text[TL_CONTROL_TEXT];
};

void tl_control_accept (struct tl_node *node);
void tl_control_turn (struct tl_node *node);
void tl_control_end_all (struct tl_node *node);
bool tl_control_idle (const struct tl_node *node);
void tl_control_reply (struct tl_node *node, uint64_t token, int status,
                       const char *text); /* lock held */

#endif
