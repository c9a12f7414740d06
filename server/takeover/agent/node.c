/* The facts of the volume's node, from its status and its settings in force. */
#include "agent/agent.h"

void
node_look (struct agent *a)
{
  struct tl_takeover *t = &a->facts;

  machine_node (&a->node);
  t->node = a->node.facts;
  report_look (a);
  t->host.device = a->node.device;
  t->memory.peer_zfs = a->node.peer_zfs ?: t->memory.peer_zfs;
  for (unsigned p = 0; p < t->n_pools; p++)
    t->pools[p].on_peer = node_status_peer_has (&a->node, a->pools[p].is.name);
  if (!a->node.answers)
    return;
  t->fence = a->node.fence;
  if ((t->node.view != 0 || t->node.mark.kind != TL_MARK_NONE) &&
      a->node.keys.own)
    a->keys = a->node.keys;
}

bool
node_configure (struct agent *a)
{
  char error[1024] = "";
  bool usable = machine_configure (error);

  node_look (a);
  if (!usable && (a->options.config || a->facts.fence != TL_FENCE_OFF)) {
    fail (a, TL_FAILED, "%s%s", error,
          a->options.config ? ""
                            : "; the node runs with takeover=, so correct that "
                              "file, or name the node's with --config");
    return false;
  }
  return true;
}

void
node_look_at_others (struct agent *a)
{
  char before[sizeof a->others.unknown];

  memcpy (before, a->others.unknown, sizeof before);
  machine_other_volumes (&a->others);
  a->facts.others = a->others.facts;
  a->facts.n_others = a->others.n;
  if (a->others.unknown[0] && strcmp (before, a->others.unknown) != 0)
    tl_log (TL_WARNING, "the state of another volume is unknown: %s",
            a->others.unknown);
}
