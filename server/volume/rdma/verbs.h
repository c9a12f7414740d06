/* One reliable RDMA connection that carries a byte stream in each direction:
 * "RDMA" in twinlog-protocol(7).  It knows no node.
 *
 * A thread of its own makes, supervises and destroys it, because those calls
 * can wait a minute for a broken card.  No function here waits, except
 * tl_verbs_free.  Any thread may call them.
 */
#ifndef TWINLOG_RDMA_VERBS_H
#define TWINLOG_RDMA_VERBS_H

#include <stdint.h>
#include <sys/socket.h>

#define TL_VERBS_TOKEN 32
#define TL_VERBS_WINDOW (2u << 20) /* unconfirmed bytes, at most */
#define TL_VERBS_REASON 200

enum tl_verbs_state {
  TL_VERBS_STARTING,
  TL_VERBS_LISTENING,
  TL_VERBS_READY,
  TL_VERBS_FAILED,
  TL_VERBS_GONE /* and its thread has finished */
};

/* The library's descriptors of a device, which outlast the connection. */
struct tl_verbs_files {
  int commands, events;
  dev_t file_system;
  ino_t inode; /* of `commands`; 0: there are none */
};

struct tl_verbs_facts {
  enum tl_verbs_state state;
  uint16_t port; /* at which it listens */
  char device[64];
  struct tl_verbs_files files;
  char reason[TL_VERBS_REASON]; /* why it failed */
  bool by_peer;                 /* the peer may know a better reason */
};

struct tl_verbs;

/* For a process with one connection at a time, before it starts a thread. */
void tl_verbs_prepare (void);

/* Connect to PORT, or listen if that is 0, with the addresses of the TCP
 * connection FD.  Both ends must have the same TOKEN.  The epoll descriptor
 * WATCHER becomes readable for input, room, and a new state.  NULL with errno.
 */
struct tl_verbs *tl_verbs_start (int fd, uint16_t port,
                                 const unsigned char token[TL_VERBS_TOKEN],
                                 int watcher);
void tl_verbs_facts (struct tl_verbs *verbs, struct tl_verbs_facts *facts);

/* Fail if sent bytes stay unconfirmed for so many MICROSECONDS. */
void tl_verbs_set_timeout (struct tl_verbs *verbs, uint64_t microseconds);

/* The first REASON counts.  NULL: the peer has ended it. */
void tl_verbs_fail (struct tl_verbs *verbs, const char *reason);

/* Waits for the thread, unless it is TL_VERBS_GONE.  Takes NULL. */
void tl_verbs_free (struct tl_verbs *verbs);

/* Clear the watcher and ask for the next event.  Before it sleeps, the caller
 * then looks once more for input, room, and a new state.
 */
void tl_verbs_arm (struct tl_verbs *verbs);
void tl_verbs_wake (struct tl_verbs *verbs); /* make the watcher readable */

/* Send MESSAGE, which begins at OFFSET of the stream.  Returns the number of
 * bytes taken: 0 if there is no room, or if it is not ready.  Room returns only
 * while the caller also receives.
 */
size_t tl_verbs_send (struct tl_verbs *verbs, uint64_t offset,
                      const struct msghdr *message);
bool tl_verbs_has_room (struct tl_verbs *verbs);

/* The offset of the next byte that has arrived; UINT64_MAX if there is none. */
uint64_t tl_verbs_next (struct tl_verbs *verbs);

/* Returns the number of bytes, which are then confirmed to the sender. */
size_t tl_verbs_receive (struct tl_verbs *verbs, void *to, size_t size);

/* After a failure: copy the last bytes sent, as far as the peer has not
 * confirmed them.  Returns their number.
 */
size_t tl_verbs_unconfirmed (struct tl_verbs *verbs, void *to);

#endif
