/* For a build without RDMA: no connection ever starts. */
#include "rdma/verbs.h"

#include <errno.h>
#include <stddef.h>

struct tl_verbs *
tl_verbs_start (int fd, uint16_t port,
                const unsigned char token[TL_VERBS_TOKEN], int watcher)
{
  errno = ENOSYS;
  return NULL;
}

/* clang-format off */
void tl_verbs_prepare (void) {}
void tl_verbs_facts (struct tl_verbs *v, struct tl_verbs_facts *facts) {}
void tl_verbs_set_timeout (struct tl_verbs *v, uint64_t microseconds) {}
void tl_verbs_fail (struct tl_verbs *v, const char *reason) {}
void tl_verbs_free (struct tl_verbs *v) {}
void tl_verbs_arm (struct tl_verbs *v) {}
void tl_verbs_wake (struct tl_verbs *v) {}
size_t tl_verbs_send (struct tl_verbs *v, uint64_t offset,
                      const struct msghdr *message) { return 0; }
bool tl_verbs_has_room (struct tl_verbs *v) { return false; }
uint64_t tl_verbs_next (struct tl_verbs *v) { return UINT64_MAX; }
size_t tl_verbs_receive (struct tl_verbs *v, void *to, size_t n) { return 0; }
size_t tl_verbs_unconfirmed (struct tl_verbs *v, void *to) { return 0; }
