#include "wire.h"
#include "lib/byte.h"

#include <errno.h>
#include <sys/socket.h>

bool
wire_put (int fd, const unsigned char *bytes, size_t length)
{
  while (length > 0) {
    ssize_t n = send (fd, bytes, length, MSG_NOSIGNAL);

    if (n == -1 && errno != EINTR)
      return false;
    if (n > 0) {
      bytes += n;
      length -= (size_t)n;
    }
  }
  return true;
}

bool
wire_get (int fd, unsigned char *bytes, size_t length)
{
  while (length > 0) {
    ssize_t n = recv (fd, bytes, length, 0);

    if (n == 0 || (n == -1 && errno != EINTR))
      return false;
    if (n > 0) {
      bytes += n;
      length -= (size_t)n;
    }
  }
  return true;
}

/* ---- The handshake ---- */

static bool
put_option (int fd, enum tl_nbd_opt option, const void *data, uint32_t length)
{
  unsigned char bytes[64], *at = bytes;

  tl_put (&at, TL_NBD_OPT_MAGIC, 8);
  tl_put (&at, option, 4);
  tl_put (&at, length, 4);
  tl_put_bytes (&at, data, length);
  return wire_put (fd, bytes, (size_t)(at - bytes));
}

/* Is the option accepted? */
static bool
get_reply (int fd)
{
  unsigned char bytes[512];
  uint32_t type, length;

  do {
    struct tl_reader reader = {.at = bytes + 12, .left = 8};

    if (!wire_get (fd, bytes, 20))
      return false;
    type = (uint32_t)tl_get (&reader, 4);
    length = (uint32_t)tl_get (&reader, 4);
    if (length > sizeof bytes || !wire_get (fd, bytes, length))
      return false;
  } while (type == TL_NBD_REP_INFO || type == TL_NBD_REP_META_CONTEXT);
  return type == TL_NBD_REP_ACK;
}

bool
wire_shake (int fd, bool structured, bool stay)
{
  static const unsigned char flags[4] = {
      0, 0, 0, TL_NBD_FLAG_FIXED_NEWSTYLE | TL_NBD_FLAG_NO_ZEROES};
  static const char contexts[] = "\0\0\0\0\0\0\0\1\0\0\0\17base:allocation";
  unsigned char greeting[18];

  if (!wire_get (fd, greeting, sizeof greeting) ||
      !wire_put (fd, flags, sizeof flags))
    return false;
  if (structured && (!put_option (fd, TL_NBD_OPT_STRUCTURED_REPLY, "", 0) ||
                     !get_reply (fd) ||
                     !put_option (fd, TL_NBD_OPT_SET_META_CONTEXT, contexts,
                                  sizeof contexts - 1) ||
                     !get_reply (fd)))
    return false;
  return put_option (fd, TL_NBD_OPT_GO, "\0\0\0\0\0", 6) && stay &&
         get_reply (fd);
}

/* ---- Answers ---- */

static bool
get_simple (int fd, struct answer *answer)
{
  unsigned char bytes[12];
  struct tl_reader reader = {.at = bytes, .left = sizeof bytes};

  if (!wire_get (fd, bytes, sizeof bytes))
    return false;
  answer->error = (uint32_t)tl_get (&reader, 4);
  answer->cookie = tl_get (&reader, 8);
  return true;
}

/* Its one chunk, up to the data. */
static bool
get_chunk (int fd, struct answer *answer)
{
  unsigned char bytes[16];
  struct tl_reader reader = {.at = bytes, .left = sizeof bytes};
  uint16_t type;
  uint32_t more;

  if (!wire_get (fd, bytes, sizeof bytes))
    return false;
  tl_get (&reader, 2);
  type = (uint16_t)tl_get (&reader, 2);
  answer->cookie = tl_get (&reader, 8);
  answer->length = (uint32_t)tl_get (&reader, 4);
  answer->structured = true;
  more = type == TL_NBD_REPLY_TYPE_ERROR         ? 6
         : type == TL_NBD_REPLY_TYPE_OFFSET_DATA ? 8
                                                 : 4;
  if (answer->length < more || !wire_get (fd, bytes, more))
    return false;
  answer->length -= more;
  reader = (struct tl_reader){.at = bytes, .left = 4};
  if (type == TL_NBD_REPLY_TYPE_ERROR)
    answer->error = (uint32_t)tl_get (&reader, 4);
  return true;
}

bool
wire_answer (int fd, struct answer *answer)
{
  unsigned char bytes[4];
  struct tl_reader reader = {.at = bytes, .left = sizeof bytes};

  *answer = (struct answer){.cookie = 0};
  if (!wire_get (fd, bytes, sizeof bytes))
    return false;
  switch (tl_get (&reader, 4)) {
  case TL_NBD_SIMPLE_REPLY_MAGIC:
    return get_simple (fd, answer);
  case TL_NBD_STRUCTURED_REPLY_MAGIC:
    return get_chunk (fd, answer);
  default:
    answer->strange = true;
    return true;
  }
}
