/* Each node has what the other one never had: a split brain.  Nothing is
 * overwritten until an operator says whose data is given up, on that node.
 */
#include "internal.h"

/* Was the volume created on both nodes apart? */
static bool
split_apart (const struct tl_core *c, const struct tl_hello *hello)
{
  return !tl_uuid_zero (&hello->uuid) && !tl_uuid_zero (&c->record.uuid) &&
         !tl_uuid_equal (&hello->uuid, &c->record.uuid);
}

/* May the sender be this node's partner by its name?  A node that has no data
 * goes by the record of an earlier pair, whose names do not matter any more.
 */
bool
split_partner (const struct tl_core *c, const struct tl_hello *hello)
{
  return c->record.peer[0] == '\0' ||
         strcmp (c->record.peer, hello->node) == 0 ||
         (split_apart (c, hello) && c->phase == PHASE_NONE &&
          c->kept->data != TL_COMPLETE);
}

/* Would something be lost, if the other's data took the place of what this node
 * has?  Views part without anybody's word only where some were waived: then not
 * from one that has stored that what it has is not that of a member.
 */
bool
has_own_data (const struct tl_core *c)
{
  return (c->kept->data == TL_COMPLETE || restored_counts (c)) &&
         !(has_waived_view (c) && c->record.n_waived > 0);
}

static bool
peer_has_own_data (const struct tl_hello *hello)
{
  return (hello->data == TL_COMPLETE || hello->restored.id != 0) &&
         !(hello->gone && hello->n_waived > 0);
}

/* Have both nodes data that the other never had? */
bool
split_brain (const struct tl_core *c, const struct tl_hello *hello)
{
  return split_apart (c, hello) ||
         (meet_order (c, hello) == TL_DIVERGED && has_own_data (c) &&
          peer_has_own_data (hello));
}

/* The hello shows one.  This node is StandAlone if it may have to give its data
 * up: not where it has the only data, nor by one who calls beside a session.
 * Returns what both nodes say of it.
 */
const char *
split_found (struct tl_core *c, const struct tl_hello *hello)
{
  bool ours = c->kept->data == TL_COMPLETE, theirs = hello->data == TL_COMPLETE;
  bool apart = split_apart (c, hello);
  bool standalone = !apart || !ours || theirs;

  if (c->standalone != standalone && (!apart || c->phase == PHASE_NONE)) {
    c->standalone = standalone;
    changed (c);
  }
  if (!apart)
    return "split brain: both nodes have data that the other never had; "
           "nothing is overwritten. Run twinlog discard on the node whose data "
           "is to be lost";
  /* A spool may hold data that the hello does not show. */
  if ((ours && theirs) || c->config.spool)
    return "split brain: each node created the volume separately (its UUID "
           "differs); nothing is overwritten. Run twinlog discard on the node "
           "whose data is to be lost";
  if (!ours && !theirs)
    return "each node created the volume separately (its UUID differs), and "
           "neither has data: run twinlog discard on one of them";
  return text (c,
               "each node created the volume separately (its UUID differs), "
               "and node %.32s has no data: run twinlog discard there",
               ours ? hello->node : c->node);
}
