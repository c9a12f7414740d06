#include "bench/channel.h"
#include "lib/say.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/random.h>
#include <unistd.h>

struct offer {
  uint16_t port; /* in network order; 0: none */
  unsigned char token[TL_VERBS_TOKEN];
};

static struct tl_verbs_facts
facts_of (const struct channel *c)
{
  struct tl_verbs_facts facts = {.state = TL_VERBS_FAILED,
                                 .by_peer = !c->error};

  if (c->verbs)
    tl_verbs_facts (c->verbs, &facts);
  else if (c->error)
    snprintf (facts.reason, sizeof facts.reason, "%s",
              c->error == ENOSYS ? "twinlog was built without RDMA"
                                 : strerror (c->error));
  return facts;
}

/* The caller checks once more after each call.  Input on TCP means that the
 * other end has given up; the cause may follow as an event of this end.
 */
static bool
await (struct channel *c)
{
  struct pollfd fds[] = {{c->watcher, POLLIN, 0}, {c->fd, POLLIN, 0}};

  if (facts_of (c).state >= TL_VERBS_FAILED)
    return false;
  if (poll (fds, 2, CHANNEL_STALL * 1000) == 0)
    tl_verbs_fail (c->verbs, "the connection has stalled");
  else if (fds[1].revents && poll (fds, 1, 100) == 0)
    tl_verbs_fail (c->verbs, NULL);
  tl_verbs_arm (c->verbs);
  return true;
}

bool
channel_send (struct channel *c, const char *data, size_t size)
{
  for (ssize_t n; size > 0; data += n, size -= (size_t)n) {
    struct iovec part = {(void *)data, size};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    char answers[512];

    n = c->verbs ? (ssize_t)tl_verbs_send (c->verbs, 0, &message)
                 : send (c->fd, data, size, MSG_NOSIGNAL);
    /* Unread answers would hold the buffers in which credits return. */
    if (c->verbs && (size_t)n < size)
      c->early += tl_verbs_receive (c->verbs, answers, sizeof answers);
    if (n <= 0 && !await (c))
      return false;
  }
  return true;
}

bool
channel_receive (struct channel *c, char *data, size_t size)
{
  size_t early = MIN (c->early, size);

  c->early -= early;
  size -= early;
  for (ssize_t n; size > 0; data += n, size -= (size_t)n) {
    n = c->verbs ? (ssize_t)tl_verbs_receive (c->verbs, data, size)
                 : recv (c->fd, data, size, 0);
    if (n <= 0 && !await (c))
      return false;
  }
  return true;
}

static bool
start (struct channel *c, const struct offer *offer, enum tl_verbs_state goal)
{
  c->watcher = epoll_create1 (EPOLL_CLOEXEC);
  if (c->watcher != -1)
    c->verbs =
        tl_verbs_start (c->fd, ntohs (offer->port), offer->token, c->watcher);
  if (!c->verbs) {
    c->error = errno;
    close (c->watcher);
  }
  while (facts_of (c).state < goal)
    await (c);
  return facts_of (c).state == goal;
}

bool
channel_offer (struct channel *c)
{
  struct offer offer = {0};

  if (getrandom (offer.token, TL_VERBS_TOKEN, 0) == TL_VERBS_TOKEN &&
      start (c, &offer, TL_VERBS_LISTENING))
    offer.port = htons (facts_of (c).port);
  return send (c->fd, &offer, sizeof offer, MSG_NOSIGNAL) > 0 && offer.port;
}

bool
channel_join (struct channel *c)
{
  struct offer offer = {0};

  return channel_receive (c, (char *)&offer, sizeof offer) && offer.port &&
         start (c, &offer, TL_VERBS_READY);
}

void
channel_send_reason (struct channel *c)
{
  struct tl_verbs_facts facts = facts_of (c);

  if (!facts.by_peer)
    send (c->fd, facts.reason, strlen (facts.reason), MSG_NOSIGNAL);
}

void
channel_explain (struct channel *c, char *reason, size_t size)
{
  struct tl_verbs_facts facts = facts_of (c);
  char text[TL_VERBS_REASON] = "";

  shutdown (c->fd, SHUT_WR);
  if (recv (c->fd, text, sizeof text - 1, MSG_WAITALL) > 0)
    snprintf (reason, size, "%s%son the other machine: %s",
              facts.by_peer ? "" : facts.reason, facts.by_peer ? "" : "; ",
              control_clean (text, text, sizeof text));
  else
    snprintf (reason, size, "%s",
              facts.reason[0]
                  ? facts.reason
                  : "no offer came; run twinlog bench --answer of this "
                    "release on the other machine");
}

void
channel_close (struct channel *c)
{
  tl_verbs_free (c->verbs);
  if (c->verbs)
    close (c->watcher);
  if (c->fd != -1)
    close (c->fd);
}
