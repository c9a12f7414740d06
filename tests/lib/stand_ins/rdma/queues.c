/* Memory regions, completion queues and queue pairs. */
#include "card.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <xxhash.h>

#undef ibv_reg_mr

enum { DEPTH = 1024, REGIONS = 64 };

static struct region {
  struct ibv_mr mr;
  int access;
  unsigned requests; /* that have not completed */
} *regions[REGIONS];

struct channel {
  struct ibv_comp_channel channel;
  struct cq *cqs[2];
  bool removed;
};

struct request {
  uint64_t id, checksum, due;
  struct region *region;
  char *buffer;
  uint32_t size;
  bool signalled;
};

/* A request occupies its slot until its completion or a later one is polled. */
struct queue {
  struct request requests[DEPTH];
  unsigned size, posted, sent, completed, polled;
  struct cq *cq;
};

struct cq {
  struct ibv_cq cq;
  struct {
    struct ibv_wc wc;
    struct queue *queue;
    unsigned completed;
  } entries[DEPTH];
  unsigned added, polled, events, unacknowledged, users;
  bool armed;
};

struct qp {
  struct ibv_qp qp;
  struct id *id;
  struct queue sends, receives;
  bool signals_all, failed, loses;
};

struct ibv_mr *
ibv_reg_mr (struct ibv_pd *pd, void *address, size_t length, int access)
{
  LOCKED;
  unsigned key = 1;

  require (pd, "a region has no protection domain");
  require (!(access & ~IBV_ACCESS_LOCAL_WRITE), "remote access is allowed");
  if (card->no_memory) {
    errno = ENOMEM;
    return NULL;
  }
  while (regions[key])
    require (++key < REGIONS, "regions are leaking");
  regions[key] = make (sizeof (struct region));
  regions[key]->mr =
      (struct ibv_mr){.addr = address, .length = length, .lkey = key};
  regions[key]->access = access;
  return &regions[key]->mr;
}

int
ibv_dereg_mr (struct ibv_mr *mr)
{
  LOCKED;

  require (!regions[mr->lkey]->requests, "a region in use is deregistered");
  if (!device_destroys ())
    return EIO;
  regions[mr->lkey] = NULL;
  release (mr);
  return 0;
}

/* ---- Completions ---- */

struct ibv_comp_channel *
ibv_create_comp_channel (struct ibv_context *verbs)
{
  LOCKED;
  struct ibv_comp_channel *channel = make (sizeof (struct channel));

  channel->fd = eventfd (0, EFD_CLOEXEC | EFD_SEMAPHORE);
  return channel;
}

int
ibv_destroy_comp_channel (struct ibv_comp_channel *channel)
{
  LOCKED;

  if (!device_destroys ())
    return EBUSY;
  require (!channel->refcnt, "a channel is destroyed before its CQ");
  close (channel->fd);
  release (channel);
  return 0;
}

struct ibv_cq *
ibv_create_cq (struct ibv_context *verbs, int size, void *user,
               struct ibv_comp_channel *channel, int vector)
{
  LOCKED;
  struct cq *cq = make (sizeof *cq);

  require (size <= DEPTH && !vector && channel->refcnt < 2,
           "a CQ is too large");
  cq->cq = (struct ibv_cq){
      .context = verbs, .channel = channel, .cq_context = user, .cqe = size};
  cq->cq.handle = channel->refcnt++;
  ((struct channel *)channel)->cqs[cq->cq.handle] = cq;
  return &cq->cq;
}

int
ibv_destroy_cq (struct ibv_cq *public)
{
  LOCKED;
  struct cq *cq = (struct cq *)public;

  if (!device_destroys ())
    return EIO;
  require (!cq->users, "a CQ is destroyed before its queue pair");
  require (!cq->unacknowledged, "a CQ has unacknowledged events");
  while (cq->events--)
    eventfd_read (public->channel->fd, &(eventfd_t){0});
  ((struct channel *)public->channel)->cqs[public->handle] = NULL;
  public->channel->refcnt--;
  release (cq);
  return 0;
}

int
ibv_get_cq_event (struct ibv_comp_channel *public, struct ibv_cq **found,
                  void **user)
{
  LOCKED;
  struct channel *channel = (struct channel *)public;

  for (unsigned i = 0; i < 2; i++) {
    struct cq *cq = channel->cqs[i];

    if (cq && cq->events) {
      cq->events--;
      cq->unacknowledged++;
      *found = &cq->cq;
      *user = cq->cq.cq_context;
      return eventfd_read (public->fd, &(eventfd_t){0});
    }
  }
  require (fcntl (public->fd, F_GETFL) & O_NONBLOCK, "a call would block");
  errno = channel->removed ? EIO : EAGAIN;
  return -1;
}

void
ibv_ack_cq_events (struct ibv_cq *cq, unsigned n)
{
  LOCKED;

  ((struct cq *)cq)->unacknowledged -= n;
}

static int
req_notify_cq (struct ibv_cq *cq, int solicited_only)
{
  LOCKED;

  ((struct cq *)cq)->armed = !solicited_only;
  return 0;
}

static int
poll_cq (struct ibv_cq *public, int most, struct ibv_wc *wc)
{
  LOCKED;
  struct cq *cq = (struct cq *)public;
  int n;

  for (n = 0; n < most && cq->polled != cq->added; n++) {
    unsigned i = cq->polled++ % DEPTH;

    wc[n] = cq->entries[i].wc;
    cq->entries[i].queue->polled = cq->entries[i].completed;
  }
  return n;
}

const char *
ibv_wc_status_str (enum ibv_wc_status status)
{
  return status == IBV_WC_RETRY_EXC_ERR ? "transport retry counter exceeded"
                                        : "Work Request Flushed Error";
}

static void
complete (struct queue *queue, struct ibv_wc wc)
{
  struct request *request = &queue->requests[queue->completed++ % DEPTH];
  struct cq *cq = queue->cq;
  unsigned i = cq->added % DEPTH;

  request->region->requests--;
  if (!request->signalled && !wc.status)
    return;
  require ((int)(cq->added++ - cq->polled) < cq->cq.cqe, "a CQ overflows");
  wc.wr_id = request->id;
  cq->entries[i].wc = wc;
  cq->entries[i].queue = queue;
  cq->entries[i].completed = queue->completed;
  if (cq->armed) {
    cq->armed = false;
    cq->events++;
    eventfd_write (cq->cq.channel->fd, 1);
  }
}

/* ---- Queue pairs ---- */

int
rdma_create_qp (struct rdma_cm_id *id, struct ibv_pd *pd,
                struct ibv_qp_init_attr *attr)
{
  LOCKED;
  struct qp *qp = make (sizeof *qp);
  struct ibv_qp_cap *cap = &attr->cap;

  require (id->verbs && !id->qp && attr->qp_type == IBV_QPT_RC &&
               cap->max_send_wr <= DEPTH && cap->max_recv_wr <= DEPTH &&
               cap->max_send_sge == 1 && cap->max_recv_sge == 1 &&
               !cap->max_inline_data,
           "not every card has such a queue pair");
  qp->qp.context = id->verbs;
  qp->id = (struct id *)id;
  qp->signals_all = attr->sq_sig_all;
  qp->sends.size = cap->max_send_wr;
  qp->receives.size = cap->max_recv_wr;
  (qp->sends.cq = (struct cq *)attr->send_cq)->users++;
  (qp->receives.cq = (struct cq *)attr->recv_cq)->users++;
  id->qp = &qp->qp;
  return 0;
}

static void
abandon (struct queue *queue)
{
  while (queue->completed != queue->posted)
    queue->requests[queue->completed++ % DEPTH].region->requests--;
  queue->cq->polled = queue->cq->added;
  queue->cq->users--;
}

void
rdma_destroy_qp (struct rdma_cm_id *id)
{
  struct qp *qp = (struct qp *)id->qp;

  while (card->hangs) {
    card->hanging = 1;
    usleep (5000);
  }
  card->hanging = 0;

  LOCKED;
  abandon (&qp->sends);
  abandon (&qp->receives);
  id->qp = NULL;
  if (device_destroys ())
    release (qp);
}

static struct request *
post (struct queue *queue, uint64_t id, struct ibv_sge *sge, int entries)
{
  struct request *request = &queue->requests[queue->posted % DEPTH];
  struct region *region;
  uint64_t offset;

  require (queue->posted++ - queue->polled < queue->size, "a queue overflows");
  require (entries == 1 && sge->length, "a request needs one gather entry");
  require (sge->lkey < REGIONS && regions[sge->lkey], "an lkey is wrong");
  region = regions[sge->lkey];
  offset = sge->addr - (uintptr_t)region->mr.addr;
  require (offset < region->mr.length &&
               sge->length <= region->mr.length - offset,
           "a buffer is outside its region");
  region->requests++;
  *request = (struct request){.id = id,
                              .region = region,
                              .buffer = (char *)region->mr.addr + offset,
                              .size = sge->length,
                              .signalled = true};
  return request;
}

static int
post_send (struct ibv_qp *public, struct ibv_send_wr *wr,
           struct ibv_send_wr **bad)
{
  LOCKED;
  struct qp *qp = (struct qp *)public;

  require (qp->id->may_send,
           "a send is too early, or the passive side's first");
  for (; wr; wr = wr->next) {
    struct request *request =
        post (&qp->sends, wr->wr_id, wr->sg_list, wr->num_sge);

    require (wr->opcode == IBV_WR_SEND && !(wr->send_flags & IBV_SEND_INLINE),
             "not every card has such a send");
    request->signalled = qp->signals_all || wr->send_flags & IBV_SEND_SIGNALED;
    request->checksum = XXH3_64bits (request->buffer, request->size);
    request->due = now () + card->delay;
  }
  wake ();
  return 0;
}

static int
post_recv (struct ibv_qp *public, struct ibv_recv_wr *wr,
           struct ibv_recv_wr **bad)
{
  LOCKED;
  struct qp *qp = (struct qp *)public;

  for (; wr; wr = wr->next) {
    struct request *request =
        post (&qp->receives, wr->wr_id, wr->sg_list, wr->num_sge);

    require (request->region->access, "a receive buffer is read-only");
    memset (request->buffer, 0xdb, request->size); /* the card owns it now */
  }
  if (qp->failed)
    wake ();
  return 0;
}

struct ibv_context context = {
    .device = &(struct ibv_device){.name = "standin0",
                                   .transport_type = IBV_TRANSPORT_IB},
    .cmd_fd = -1,
    .async_fd = -1,
    .ops = {.post_send = post_send,
            .post_recv = post_recv,
            .poll_cq = poll_cq,
            .req_notify_cq = req_notify_cq}};

/* ---- The card's side ---- */

void
qp_fail (struct id *id, enum ibv_wc_status status)
{
  struct qp *qp = (struct qp *)id->id.qp;
  /* The other fields of an error completion are undefined. */
  struct ibv_wc wc = {.status = status, .opcode = 99, .byte_len = ~0u};

  if (!qp || id->removed)
    return;
  qp->failed = true;
  id->full = false;
  for (; qp->sends.completed != qp->sends.posted;
       wc.status = IBV_WC_WR_FLUSH_ERR)
    complete (&qp->sends, wc);
  while (qp->receives.completed != qp->receives.posted)
    complete (&qp->receives, wc);
}

/* Nothing completes any more, and the channel wakes every poll. */
void
qp_remove (struct id *id)
{
  if (id->id.qp) {
    struct ibv_cq *cq = &((struct qp *)id->id.qp)->receives.cq->cq;

    ((struct channel *)cq->channel)->removed = true;
    eventfd_write (cq->channel->fd, 1);
  }
}

void
qp_receive (struct id *id, const void *data, size_t size)
{
  struct qp *qp = (struct qp *)id->id.qp;
  struct request *request;

  if (!qp || qp->failed)
    return;
  /* A card would end the connection, and the fallback would hide the bug. */
  require (qp->receives.completed != qp->receives.posted,
           "no receive is posted");
  request = &qp->receives.requests[qp->receives.completed % DEPTH];
  require (size <= request->size, "a receive buffer is too small");
  memcpy (request->buffer, data, size);
  complete (&qp->receives,
            (struct ibv_wc){.opcode = IBV_WC_RECV, .byte_len = size});
}

/* False if the next request must wait. */
static bool
transmit (struct qp *qp, struct request *request)
{
  static char damaged[1 << 17];
  enum fault planned = card->fault, fault = card->after ? NONE : planned;
  const char *data = request->buffer;

  if (card->largest && request->size > card->largest)
    fault = ERROR;
  if (fault == CORRUPTION && card->byte >= request->size)
    fault = planned = NONE;
  if (fault == CORRUPTION) {
    data = memcpy (damaged, data, request->size);
    damaged[card->byte] ^= 1;
  }
  if (!qp->loses && fault != ERROR && fault != REMOVAL && fault != FATAL &&
      !tell (qp->id, fault == LOSS ? SILENCE : MESSAGE, data, request->size))
    return false;
  qp->loses |= fault == LOSS;
  qp->sends.sent++;
  card->sent++;
  if (fault) {
    card->failed = card->connections;
    card->fault = NONE;
  } else if (planned)
    card->after--;
  if (fault == ERROR || fault == LATE_ERROR)
    qp_fail (qp->id, IBV_WC_RETRY_EXC_ERR);
  else if (fault == REMOVAL || fault == REVOCATION)
    remove_device ();
  else if (fault == FATAL)
    qp_fail (qp->id, IBV_WC_WR_FLUSH_ERR);
  if (fault == REVOCATION)
    device_revoke ();
  if (fault == REVOCATION || fault == EVENT || fault == FATAL)
    device_report (&qp->qp, &qp->receives.cq->cq);
  /* Some completions come after the peer's answer. */
  request->due = now () + card->late + (chance (32) ? 2000 : 0);
  return !qp->failed && !qp->id->removed;
}

/* As with iWARP, a send completes even if it never arrives. */
bool
qp_work (struct id *id)
{
  struct qp *qp = (struct qp *)id->id.qp;
  struct queue *sends;
  struct request *request;

  if (!qp || qp->failed || id->removed) {
    id->full = false;
    qp_fail (id, IBV_WC_WR_FLUSH_ERR);
    return false;
  }
  sends = &qp->sends;
  do
    request = &sends->requests[sends->sent % DEPTH];
  while (sends->sent != sends->posted && request->due <= now () &&
         transmit (qp, request));
  while (!qp->failed && !id->removed && sends->completed != sends->sent) {
    request = &sends->requests[sends->completed % DEPTH];
    if (request->due > now ())
      break;
    require (request->checksum == XXH3_64bits (request->buffer, request->size),
             "a send buffer changed before its completion");
    complete (sends, (struct ibv_wc){.opcode = IBV_WC_SEND});
    card->completed += request->size;
  }
  return sends->completed != sends->posted;
}
