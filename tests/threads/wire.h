/* What an NBD client sends and gets, byte by byte. */
#ifndef TWINLOG_THREADS_WIRE_H
#define TWINLOG_THREADS_WIRE_H

#include "blockdev/protocol.h"

#include <stddef.h>
#include <stdint.h>

/* False: the node has hung up. */
bool wire_put (int fd, const unsigned char *bytes, size_t length);
bool wire_get (int fd, unsigned char *bytes, size_t length);

/* Agree with the node, with STRUCTURED replies and base:allocation or without;
 * where STAY, wait to be let in.  False: the client is not.
 */
bool wire_shake (int fd, bool structured, bool stay);

struct answer {
  uint64_t cookie;
  uint32_t error;
  uint32_t length; /* of the data that follows; a simple one does not tell */
  bool structured;
  bool strange; /* it is none */
};

/* Get one up to its data. */
bool wire_answer (int fd, struct answer *answer);

#endif
