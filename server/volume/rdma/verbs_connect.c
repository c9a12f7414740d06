/* The thread of an RDMA connection: connect, probe, supervise, destroy. */
#include "rdma/verbs_shared.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#define STEP_MS 5000
#define HALF (TL_VERBS_TOKEN / 2) /* each end shows one half of the token */
#define MEMORY (2 * (size_t)TL_VERBS_WINDOW)

void
tl_verbs_fail (struct tl_verbs *v, const char *reason)
{
  pthread_mutex_lock (&v->lock);
  v->facts.by_peer |= !reason && v->facts.state < TL_VERBS_FAILED;
  tl_verbs_failed (v, "%s", reason ?: "the RDMA connection was closed");
  pthread_mutex_unlock (&v->lock);
}

/* Unless OK, fail with WHAT and errno.  False after any failure. */
static bool
check (struct tl_verbs *v, bool ok, const char *what)
{
  pthread_mutex_lock (&v->lock);
  if (!ok)
    tl_verbs_failed (v, "%s: %m", what);
  ok = v->facts.state < TL_VERBS_FAILED;
  pthread_mutex_unlock (&v->lock);
  return ok;
}

static void
publish (struct tl_verbs *v, enum tl_verbs_state state)
{
  pthread_mutex_lock (&v->lock);
  if (state > v->facts.state)
    v->facts.state = state;
  pthread_mutex_unlock (&v->lock);
  tl_verbs_wake (v);
}

static bool
watch (const struct tl_verbs *v, int operation, int fd)
{
  struct epoll_event event = {.events = EPOLLIN};

  return epoll_ctl (v->watcher, operation, fd, &event) == 0;
}

/* The library is never unloaded: it keeps the devices open. */
static bool
open_device (struct tl_verbs *v)
{
  void *library = dlopen ("librdmacm.so.1", RTLD_NOW);

#define LOAD(name) &&(v->name = dlsym (library, #name))
  if (!(library FUNCTIONS (LOAD))) {
    tl_verbs_fail (v, "cannot load librdmacm.so.1: install rdma-core, "
                      "librdmacm1 and ibverbs-providers");
    return false;
  }
  /* If access is denied, the library waits for udev until the peer gives up. */
  if (access ("/dev/infiniband/rdma_cm", W_OK) == 0 || errno == ENOENT)
    v->events = v->rdma_create_event_channel ();
  if (!check (v, v->events, "cannot open an RDMA device"))
    return false;
  fcntl (v->events->fd, F_SETFL, O_NONBLOCK);
  errno = ENODEV; /* a loopback address binds without a device */
  if (!check (v,
              v->rdma_create_id (v->events, &v->id, NULL, RDMA_PS_TCP) == 0 &&
                  v->rdma_bind_addr (v->id, (void *)&v->own.storage) == 0 &&
                  v->id->verbs,
              "cannot use RDMA on the address of the replication link"))
    return false;
  pthread_mutex_lock (&v->lock);
  tl_verbs_note_device (v);
  v->facts.port = be16toh (v->rdma_get_src_port (v->id));
  pthread_mutex_unlock (&v->lock);
  return true;
}

/* In constant time.  InfiniBand pads the private data. */
static bool
has_token (const struct rdma_conn_param *given, const unsigned char *half)
{
  unsigned differs = given->private_data_len < HALF;

  for (unsigned i = 0; i < HALF && i < given->private_data_len; i++)
    differs |= ((const unsigned char *)given->private_data)[i] ^ half[i];
  return !differs;
}

/* Wait a tick for an event of the connection manager, or for input on FD.  True
 * if the WANTED event came.  Another one, except a stranger's, is a failure.
 */
static bool
take_event (struct tl_verbs *v, int wanted, int fd)
{
  struct pollfd fds[] = {
      {v->events->fd, POLLIN, 0}, {v->stop, POLLIN, 0}, {fd, POLLIN, 0}};
  struct rdma_cm_id *stranger = NULL;
  struct rdma_cm_event *event;
  int type;

  if (poll (fds, 3, TICK_MS) <= 0 || !fds[0].revents)
    return false;
  if (v->rdma_get_cm_event (v->events, &event) != 0) {
    check (v, errno == EAGAIN, "cannot read an RDMA event");
    return false;
  }
  type = (int)event->event;
  if (type == RDMA_CM_EVENT_CONNECT_REQUEST) {
    if (type == wanted && has_token (&event->param.conn, v->token))
      v->id = event->id;
    else
      stranger = event->id;
  } else if (type == RDMA_CM_EVENT_DISCONNECTED)
    tl_verbs_fail (v, NULL);
  else if (type == RDMA_CM_EVENT_DEVICE_REMOVAL)
    tl_verbs_fail (v, REMOVED);
  else if (type != wanted) {
    pthread_mutex_lock (&v->lock);
    v->facts.by_peer |=
        v->facts.state < TL_VERBS_FAILED && type == RDMA_CM_EVENT_REJECTED;
    tl_verbs_failed (v, "the connection manager reports %s, status %d",
                     v->rdma_event_str (event->event), event->status);
    pthread_mutex_unlock (&v->lock);
  } else if (type == RDMA_CM_EVENT_ESTABLISHED && !v->listener &&
             !has_token (&event->param.conn, v->token + HALF))
    tl_verbs_fail (v, "the RDMA listener has a wrong token");
  v->rdma_ack_cm_event (event);
  if (stranger) {
    v->rdma_reject (stranger, NULL, 0);
    v->rdma_destroy_id (stranger);
  }
  return type == wanted && !stranger;
}

static uint64_t
milliseconds (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* A call has returned RESULT: wait for its event. */
static bool
await (struct tl_verbs *v, int result, int wanted, const char *what)
{
  bool ok = check (v, result == 0, what), came = false;
  uint64_t end = milliseconds () + STEP_MS;

  while (ok && !came) {
    came = take_event (v, wanted, -1);
    errno = ETIMEDOUT;
    ok = check (v, came || milliseconds () < end, what);
  }
  return ok;
}

/* It asks for little: one gather entry, no inline data, no remote access. */
static bool
make_queues (struct tl_verbs *v)
{
  struct ibv_qp_init_attr pair = {.cap = {SLOTS, SLOTS, 1, 1, 0},
                                  .qp_type = IBV_QPT_RC};
  struct ibv_context *card = v->id->verbs;

  /* Resend a lost packet after 4 us << 16.  The default is up to 2 seconds. */
  v->rdma_set_option (v->id, RDMA_OPTION_ID, RDMA_OPTION_ID_ACK_TIMEOUT,
                      &(uint8_t){16}, 1);
  v->region =
      (v->ibv_reg_mr) (v->id->pd, v->out, MEMORY, IBV_ACCESS_LOCAL_WRITE);
  if (!check (v, v->region, "cannot register 4 MiB of locked memory"))
    return false;
  v->completions = v->ibv_create_comp_channel (card);
  if (v->completions) {
    fcntl (v->completions->fd, F_SETFL, O_NONBLOCK);
    v->sends = v->ibv_create_cq (card, SLOTS, NULL, v->completions, 0);
    v->receives = v->ibv_create_cq (card, SLOTS, NULL, v->completions, 0);
  }
  pair.send_cq = v->sends;
  pair.recv_cq = v->receives;
  if (!check (v,
              v->sends && v->receives &&
                  v->rdma_create_qp (v->id, v->id->pd, &pair) == 0,
              "cannot create a queue pair"))
    return false;
  pthread_mutex_lock (&v->lock);
  for (unsigned i = 0; i < SLOTS; i++)
    tl_verbs_post_receive (v, i);
  pthread_mutex_unlock (&v->lock);
  return true;
}

static bool
establish (struct tl_verbs *v, bool dials)
{
  /* An iWARP card may begin a connection with an empty RDMA read. */
  bool reads = v->id->verbs->device->transport_type == IBV_TRANSPORT_IWARP;
  struct rdma_conn_param terms = {.private_data = v->token + (dials ? 0 : HALF),
                                  .private_data_len = HALF,
                                  .responder_resources = reads,
                                  .initiator_depth = reads,
                                  .retry_count = 7};
  const char *what = "cannot reach the peer by RDMA";
  void *peer = &v->peer.storage;

  if (dials)
    return await (v, v->rdma_resolve_addr (v->id, NULL, peer, STEP_MS),
                  RDMA_CM_EVENT_ADDR_RESOLVED, what) &&
           await (v, v->rdma_resolve_route (v->id, STEP_MS),
                  RDMA_CM_EVENT_ROUTE_RESOLVED, what) &&
           make_queues (v) &&
           await (v, v->rdma_connect (v->id, &terms), RDMA_CM_EVENT_ESTABLISHED,
                  what);
  v->listener = v->id;
  v->id = NULL;
  if (!check (v, v->rdma_listen (v->listener, 8) == 0, "cannot listen"))
    return false;
  publish (v, TL_VERBS_LISTENING);
  return await (v, 0, RDMA_CM_EVENT_CONNECT_REQUEST, what) && make_queues (v) &&
         await (v, v->rdma_accept (v->id, &terms), RDMA_CM_EVENT_ESTABLISHED,
                what);
}

/* A full-size message each way.  iWARP demands that the dialler sends first. */
static bool
probe (struct tl_verbs *v, bool dials)
{
  struct ibv_wc sent = {.status = IBV_WC_SUCCESS};
  bool confirmed = false;

  for (int ms = 0; !confirmed && check (v, true, ""); ms += TICK_MS) {
    if (ms)
      take_event (v, -1, v->completions->fd);
    tl_verbs_check_device (v);
    pthread_mutex_lock (&v->lock);
    tl_verbs_rearm (v);
    confirmed = v->confirmed > 0;
    if (!confirmed && ibv_poll_cq (v->sends, 1, &sent) == 1)
      v->completed++;
    if (!v->posted && (dials || v->arrived))
      tl_verbs_post_empty (v, true);
    else if (confirmed && dials)
      tl_verbs_post_empty (v, false);
    else if (!confirmed &&
             (ms >= STEP_MS || sent.status == IBV_WC_RETRY_EXC_ERR))
      tl_verbs_failed (v, "a message of 32 KiB did not arrive: check the MTU "
                          "of both interfaces and of the switches");
    pthread_mutex_unlock (&v->lock);
  }
  return confirmed;
}

static void
destroy (struct tl_verbs *v)
{
  if (v->completions)
    watch (v, EPOLL_CTL_DEL, v->completions->fd);
  if (v->id && v->id->qp) {
    v->rdma_disconnect (v->id);
    v->rdma_destroy_qp (v->id);
  }
#define DESTROY(function, object)                                              \
  ((object) ? (void)v->function (object) : (void)0)
  DESTROY (ibv_destroy_cq, v->sends);
  DESTROY (ibv_destroy_cq, v->receives);
  DESTROY (ibv_destroy_comp_channel, v->completions);
  DESTROY (ibv_dereg_mr, v->region);
  DESTROY (rdma_destroy_id, v->id);
  DESTROY (rdma_destroy_id, v->listener);
  DESTROY (rdma_destroy_event_channel, v->events);
}

static void *
run (void *opaque)
{
  struct tl_verbs *v = opaque;
  bool dials = tl_address_port (&v->peer) != 0;

  pthread_setname_np (pthread_self (), "twinlog-rdma");
  if (open_device (v) && establish (v, dials) && probe (v, dials)) {
    DESTROY (rdma_destroy_id, v->listener);
    v->listener = NULL;
    check (v, watch (v, EPOLL_CTL_ADD, v->completions->fd), "epoll");
    publish (v, TL_VERBS_READY);
  }
  while (check (v, true, "")) {
    take_event (v, -1, v->id->verbs->async_fd);
    tl_verbs_check_device (v);
    pthread_mutex_lock (&v->lock);
    if (v->facts.state == TL_VERBS_READY)
      tl_verbs_tick (v);
    pthread_mutex_unlock (&v->lock);
  }
  destroy (v);
  publish (v, TL_VERBS_GONE);
  return NULL;
}

static void
release (struct tl_verbs *v)
{
  int error = errno;

  watch (v, EPOLL_CTL_DEL, v->wake);
  close (v->wake);
  close (v->stop);
  if (v->out != MAP_FAILED)
    munmap (v->out, MEMORY);
  free (v);
  errno = error;
}

struct tl_verbs *
tl_verbs_start (int fd, uint16_t port,
                const unsigned char token[TL_VERBS_TOKEN], int watcher)
{
  struct tl_verbs *v = calloc (1, sizeof *v);

  if (!v)
    return NULL;
  pthread_mutex_init (&v->lock, NULL);
  memcpy (v->token, token, TL_VERBS_TOKEN);
  v->timeout = STEP_MS / TICK_MS;
  v->watcher = watcher;
  v->wake = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  v->stop = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  v->out = mmap (NULL, MEMORY, PROT_READ | PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  v->own.length = v->peer.length = sizeof v->own.storage;
  if (v->stop != -1 && v->out != MAP_FAILED &&
      watch (v, EPOLL_CTL_ADD, v->wake) &&
      getsockname (fd, (void *)&v->own.storage, &v->own.length) == 0 &&
      getpeername (fd, (void *)&v->peer.storage, &v->peer.length) == 0) {
    madvise (v->out, MEMORY, MADV_DONTFORK); /* see ibv_fork_init(3) */
    v->in = v->out + SLOTS;
    tl_address_simplify (&v->own);
    tl_address_simplify (&v->peer);
    tl_address_set_port (&v->own, 0);
    tl_address_set_port (&v->peer, port);
    errno = pthread_create (&v->thread, NULL, run, v);
    if (!errno)
      return v;
  }
  release (v);
  return NULL;
}

void
tl_verbs_facts (struct tl_verbs *v, struct tl_verbs_facts *facts)
{
  pthread_mutex_lock (&v->lock);
  *facts = v->facts;
  pthread_mutex_unlock (&v->lock);
}

void
tl_verbs_free (struct tl_verbs *v)
{
  if (!v)
    return;
  tl_verbs_fail (v, NULL);
  pthread_join (v->thread, NULL);
  release (v);
}
