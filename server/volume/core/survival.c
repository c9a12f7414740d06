#include "core/survival.h"

#include <stdarg.h>
#include <stdio.h>

__attribute__ ((format (printf, 3, 4))) static struct tl_survival
verdict (const char *word, const char *reason, const char *format, ...)
{
  struct tl_survival survival = {.verdict = word, .reason = reason};
  va_list list;

  va_start (list, format);
  vsnprintf (survival.text, sizeof survival.text, format, list);
  va_end (list);
  return survival;
}

static bool
is_no_copy (enum tl_disk disk)
{
  return disk != TL_DISK_UPTODATE && disk != TL_DISK_CONSISTENT;
}

struct tl_survival
tl_survival (const struct tl_status *s, const char *node)
{
  const char *peer = s->peer[0] ? s->peer : "the peer";
  bool own_lacks = is_no_copy (s->disk);
  bool peer_lacks = s->peer_known && is_no_copy (s->peer_disk);

  if (s->drained && s->link != TL_LINK_STANDALONE)
    return verdict ("yes", "write-through",
                    "every acknowledged write is on the pool's disks");
  if (s->copies == 2 && s->disk == TL_DISK_UPTODATE &&
      s->peer_disk == TL_DISK_UPTODATE)
    return verdict ("yes", "", "%s and %s both have every acknowledged write",
                    node, peer);
  if (s->link == TL_LINK_STANDALONE)
    return verdict ("no", "split-brain",
                    "the nodes have different histories, and do not connect");
  if (s->mark.kind == TL_MARK_DRAINED)
    return verdict (
        "unknown", "write-through",
        "write-through was on, but %s cannot confirm that it still is", node);
  if ((s->link == TL_LINK_SYNCSOURCE && peer_lacks) ||
      (s->link == TL_LINK_SYNCTARGET && own_lacks))
    return verdict ("no", "resync", "%s has no copy until its resync is done",
                    s->link == TL_LINK_SYNCSOURCE ? peer : node);
  if (s->view.number == 0 && (peer_lacks || !s->peer_known))
    return verdict ("no", "not-created", "the volume is not created on %s",
                    node);
  if (own_lacks && peer_lacks)
    return verdict ("no", "no-copy", "neither node has a current copy in RAM");
  if (own_lacks || peer_lacks)
    return verdict ("no", "one-copy", "%s has no current copy in RAM",
                    own_lacks ? node : peer);
  if (s->peer_known)
    return verdict ("unknown", "changing",
                    "the nodes have not agreed yet that both have a copy");
  if (s->view.n_members == 1)
    return verdict ("no", "one-copy",
                    "%s has the only copy, and %s is not connected", node,
                    peer);
  return verdict ("unknown", "disconnected",
                  "%s is not connected, so the state of its copy is unknown",
                  peer);
}
