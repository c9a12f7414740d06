/* The handshake of an NBD client and the node, until the client may send
 * requests: fixed newstyle, without TLS.  It has one export, the volume, with
 * the names "" and that of the volume.
 *
 * Pure functions: whoever owns the socket reads, sends and keeps the time.
 */
#ifndef TWINLOG_NODE_NBD_HANDSHAKE_H
#define TWINLOG_NODE_NBD_HANDSHAKE_H

#include "blockdev/protocol.h"

#include <stddef.h>
#include <stdint.h>

#define TL_NBD_OPT_MAX 16384u /* data of an option; longer ones are refused */
#define TL_NBD_INPUT_MAX (TL_NBD_OPT_SIZE + TL_NBD_OPT_MAX)
#define TL_NBD_TEXT_MAX                                                        \
  255u                       /* of a description or a reason; the rest is cut  \
                              */
#define TL_NBD_ALLOCATION 1u /* the id of the context base:allocation */

struct tl_nbd_export {
  const char *volume; /* a valid name: tl_name_valid */
  uint64_t size;
  bool flush; /* offer it */
};

enum tl_nbd_step {
  TL_NBD_MORE,  /* the next option, or more of this one */
  TL_NBD_ADMIT, /* ask the node, then call tl_nbd_admit */
  TL_NBD_READY, /* requests follow */
  TL_NBD_END    /* send what there is, and hang up */
};

struct tl_nbd_handshake {
  /* What client and node have agreed on. */
  bool structured; /* replies */
  bool allocation; /* the client may ask for base:allocation */

  uint32_t option; /* the last one */

  /* What is to be sent.  Before each call the caller has sent it, and has set
   * the length to 0.
   */
  unsigned char out[512];
  size_t out_length;

  /* The rest is for handshake.c alone. */
  bool begun;             /* the client has sent its flags */
  bool fixed;             /* it expects replies to options */
  bool zeroes;            /* it expects TL_NBD_ZEROES */
  uint32_t skip;          /* bytes to come of one that is too long */
  bool by_volume;         /* INFO, GO: the name was not "" */
  bool name, description; /* INFO, GO: the client asked for them */
};

/* A client has connected: what the server says first is in `out`. */
void tl_nbd_greet (struct tl_nbd_handshake *h);

/* Take the client's flags or one option from the LENGTH bytes at INPUT, and
 * append the answer to `out`.  *USED says how many bytes were taken: 0 with
 * TL_NBD_MORE where the rest has to come first.  TL_NBD_INPUT_MAX bytes are
 * always enough.  DESCRIPTION is for people.
 */
enum tl_nbd_step tl_nbd_shake (struct tl_nbd_handshake *h,
                               const struct tl_nbd_export *export,
                               const char *description,
                               const unsigned char *input, size_t length,
                               size_t *used);

/* The answer to TL_NBD_ADMIT: the node lets the client in, or says WHY not.
 * A refused client may go on with TL_NBD_MORE, unless its option cannot fail.
 * After TL_NBD_OPT_INFO the handshake continues in either case.
 */
enum tl_nbd_step tl_nbd_admit (struct tl_nbd_handshake *h,
                               const struct tl_nbd_export *export,
                               const char *description, const char *why);

#endif
