/* The numbers of the NBD protocol, as far as a node speaks it: those of the
 * handshake, then those of the requests.  A name is the protocol's own with TL_
 * before it.  All integers travel big-endian.
 */
#ifndef TWINLOG_BLOCKDEV_PROTOCOL_H
#define TWINLOG_BLOCKDEV_PROTOCOL_H

#include <stdint.h>

/* ---- Handshake ---- */

#define TL_NBD_MAGIC UINT64_C (0x4e42444d41474943)     /* "NBDMAGIC" */
#define TL_NBD_OPT_MAGIC UINT64_C (0x49484156454f5054) /* "IHAVEOPT" */
#define TL_NBD_REP_MAGIC UINT64_C (0x0003e889045565a9)

/* An option: magic 8, option 4, length 4, data.
 * A reply to it: magic 8, option 4, type 4, length 4, data.
 */
#define TL_NBD_OPT_SIZE 16u

#define TL_NBD_ZEROES 124u /* behind the reply to EXPORT_NAME */

/* Flags of the server, which a client sends back where it knows them. */
#define TL_NBD_FLAG_FIXED_NEWSTYLE 1u /* an option may fail */
#define TL_NBD_FLAG_NO_ZEROES 2u      /* leave out TL_NBD_ZEROES */

enum tl_nbd_opt {
  TL_NBD_OPT_EXPORT_NAME = 1, /* as GO; in place of an error, hang up */
  TL_NBD_OPT_ABORT,
  TL_NBD_OPT_LIST,
  TL_NBD_OPT_STARTTLS = 5,
  TL_NBD_OPT_INFO, /* what GO would tell */
  TL_NBD_OPT_GO,   /* ends the handshake */
  TL_NBD_OPT_STRUCTURED_REPLY,
  TL_NBD_OPT_LIST_META_CONTEXT,
  TL_NBD_OPT_SET_META_CONTEXT
};

/* Types of a reply, and their data.  The last one is ACK or an error. */
#define TL_NBD_REP_ACK 1u
#define TL_NBD_REP_SERVER 2u       /* length of name 4, name, description */
#define TL_NBD_REP_INFO 3u         /* enum tl_nbd_info 2, what it says */
#define TL_NBD_REP_META_CONTEXT 4u /* id 4, name */

/* Errors, with a text for people. */
#define TL_NBD_REP_ERR_UNSUP 0x80000001u
#define TL_NBD_REP_ERR_INVALID 0x80000003u
#define TL_NBD_REP_ERR_UNKNOWN 0x80000006u /* no such export now */
#define TL_NBD_REP_ERR_TOO_BIG 0x80000009u

enum tl_nbd_info {
  TL_NBD_INFO_EXPORT, /* size 8, flags 2 */
  TL_NBD_INFO_NAME,
  TL_NBD_INFO_DESCRIPTION,
  TL_NBD_INFO_BLOCK_SIZE /* minimum 4, preferred 4, maximum 4 */
};

/* Flags of an export: what its clients may send. */
#define TL_NBD_FLAG_HAS_FLAGS 1u /* always */
#define TL_NBD_FLAG_SEND_FLUSH (1u << 2)
#define TL_NBD_FLAG_SEND_FUA (1u << 3)
#define TL_NBD_FLAG_SEND_TRIM (1u << 5)
#define TL_NBD_FLAG_SEND_WRITE_ZEROES (1u << 6)
#define TL_NBD_FLAG_SEND_DF (1u << 7) /* only with structured replies */
#define TL_NBD_FLAG_CAN_MULTI_CONN (1u << 8)
#define TL_NBD_FLAG_SEND_CACHE (1u << 10)
#define TL_NBD_FLAG_SEND_FAST_ZERO (1u << 11)

/* ---- Requests ---- */

#define TL_NBD_REQUEST_MAGIC 0x25609513u
#define TL_NBD_SIMPLE_REPLY_MAGIC 0x67446698u
#define TL_NBD_STRUCTURED_REPLY_MAGIC 0x668e33efu

/* A request: magic 4, flags 2, command 2, cookie 8, offset 8, length 4.
 * A simple reply: magic 4, error 4, cookie 8.
 * A chunk of a structured one: magic 4, flags 2, type 2, cookie 8, length 4.
 */
#define TL_NBD_REQUEST_SIZE 28u
#define TL_NBD_SIMPLE_REPLY_SIZE 16u
#define TL_NBD_STRUCTURED_REPLY_SIZE 20u

enum tl_nbd_cmd {
  TL_NBD_CMD_READ,
  TL_NBD_CMD_WRITE,
  TL_NBD_CMD_DISC, /* has no reply */
  TL_NBD_CMD_FLUSH,
  TL_NBD_CMD_TRIM,
  TL_NBD_CMD_CACHE,
  TL_NBD_CMD_WRITE_ZEROES,
  TL_NBD_CMD_BLOCK_STATUS
};

/* Not of the protocol: serve a ublk device from now on; see ublk.c.  The cookie
 * is the number of the device, the offset its queue depth, and the length that
 * of its longest request.  The character device is passed as SCM_RIGHTS, unless
 * the node holds it already.
 */
#define TL_NBD_CMD_UBLK 0x5455u

/* Flags of a request. */
#define TL_NBD_CMD_FLAG_FUA 1u
#define TL_NBD_CMD_FLAG_NO_HOLE 2u    /* write zeroes: keep the memory */
#define TL_NBD_CMD_FLAG_DF 4u         /* read: one chunk of data */
#define TL_NBD_CMD_FLAG_REQ_ONE 8u    /* block status: one extent */
#define TL_NBD_CMD_FLAG_FAST_ZERO 16u /* write zeroes: fast, or not at all */

#define TL_NBD_REPLY_FLAG_DONE 1u /* the last chunk of a reply */

/* Types of a chunk. */
#define TL_NBD_REPLY_TYPE_NONE 0u
#define TL_NBD_REPLY_TYPE_OFFSET_DATA 1u /* offset 8, data */
#define TL_NBD_REPLY_TYPE_OFFSET_HOLE 2u /* offset 8, length 4 */
#define TL_NBD_REPLY_TYPE_BLOCK_STATUS                                         \
  5u                                    /* id of the context 4; for each       \
                                         * extent length 4, state 4 */
#define TL_NBD_REPLY_TYPE_ERROR 0x8001u /* error 4, length of text 2, text */

/* States of an extent in the context base:allocation. */
#define TL_NBD_STATE_HOLE 1u
#define TL_NBD_STATE_ZERO 2u

/* Errors of a request. */
#define TL_NBD_EIO 5u
#define TL_NBD_EINVAL 22u
#define TL_NBD_ENOSPC 28u
#define TL_NBD_EOVERFLOW 75u
#define TL_NBD_ESHUTDOWN 108u

#endif
