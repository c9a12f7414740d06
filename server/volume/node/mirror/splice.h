/* Sending by reference: the socket gets pages of this process through a pipe,
 * and reads them until the peer has them.  MSG_ZEROCOPY would copy on loopback
 * and veth, where the tests run.  One thread at a time.
 */
#ifndef TWINLOG_NODE_MIRROR_SPLICE_H
#define TWINLOG_NODE_MIRROR_SPLICE_H

#include <stdint.h>
#include <sys/socket.h>

/* All 0 at first.  The pipe is empty between calls. */
struct tl_splice {
  bool open;
  bool refused; /* vmsplice(2) is, as in some containers */
  int pipe[2];
};

/* As sendmsg on FD, which must have O_NONBLOCK: splice(2) has no flag for that.
 * Nor has it one against SIGPIPE, which nbdkit ignores.  Part I of MESSAGE
 * goes by reference if LENT has bit I and the kernel allows it; the others are
 * copied.
 */
ssize_t tl_splice_send (struct tl_splice *s, int fd,
                        const struct msghdr *message, uint64_t lent);

void tl_splice_close (struct tl_splice *s);

#endif
