/* Failures of the device, which the connection manager does not report. */
#include "rdma/verbs_shared.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Otherwise nothing of a revoked device can be destroyed: ibv_open_device(3).
 * Its condition holds, since no event is read after a connection has failed.
 */
void
tl_verbs_prepare (void)
{
  setenv ("RDMAV_ALLOW_DISASSOC_DESTROY", "1", 0);
}

void
tl_verbs_note_device (struct tl_verbs *v)
{
  const struct ibv_context *card = v->id->verbs;
  struct stat file;

  snprintf (v->facts.device, sizeof v->facts.device, "%s", card->device->name);
  if (card->cmd_fd > 0 && fstat (card->cmd_fd, &file) == 0)
    v->facts.files = (struct tl_verbs_files){card->cmd_fd, card->async_fd,
                                             file.st_dev, file.st_ino};
  fcntl (card->async_fd, F_SETFL, O_NONBLOCK);
}

static bool
is_fatal (const struct tl_verbs *v, const struct ibv_async_event *event)
{
  enum ibv_event_type type = event->event_type;

  if (type == IBV_EVENT_QP_FATAL || type == IBV_EVENT_QP_REQ_ERR ||
      type == IBV_EVENT_QP_ACCESS_ERR)
    return event->element.qp == v->id->qp;
  if (type == IBV_EVENT_CQ_ERR)
    return event->element.cq == v->sends || event->element.cq == v->receives;
  return type == IBV_EVENT_DEVICE_FATAL;
}

void
tl_verbs_check_device (struct tl_verbs *v)
{
  struct ibv_context *card = v->id->verbs;
  struct ibv_async_event event;
  char reason[TL_VERBS_REASON];
  struct stat file;

  /* If ib_uverbs was loaded after rdma_cm, a removal deletes the device's file
   * and waits for its users before the connection manager hears of it.
   */
  if (fstat (card->cmd_fd, &file) == 0 && !file.st_nlink)
    tl_verbs_fail (v, REMOVED);
  while (v->ibv_get_async_event (card, &event) == 0) {
    if (is_fatal (v, &event)) {
      snprintf (reason, sizeof reason, "the device %s reports: %s",
                card->device->name, v->ibv_event_type_str (event.event_type));
      tl_verbs_fail (v, reason);
    }
    v->ibv_ack_async_event (&event);
  }
}
