/* A node of an earlier release does not say whether its promotion lost writes.
 * Its statuses from before and after often show that.
 */
#include "history/observer.h"

static int64_t
view_of (const json_t *node)
{
  return number_in (json_object_get (node, "view"), "number");
}

/* The arbiter promotes a member only if no view has come between.  Since then,
 * a new member and a mark may each have taken one more view.
 */
static bool
has_all_writes (const json_t *before, const json_t *node)
{
  const json_t *restored =
      json_object_get (json_object_get (before, "spool"), "restored");
  bool drained =
      status_says (json_object_get (node, "mark"), "kind", "drained");
  int64_t members = (int64_t)json_array_size (
      json_object_get (json_object_get (node, "view"), "members"));

  if (status_is_true (node, "handed-over") ||
      status_is_true (restored, "complete") ||
      status_is_true (restored, "lossless") ||
      (drained &&
       status_says (json_object_get (before, "mark"), "kind", "drained")))
    return true;
  return status_is_true (node, "arbiter") &&
         view_of (node) <= view_of (before) + members + drained &&
         json_array_size (json_object_get (json_object_get (before, "view"),
                                           "members")) == 2 &&
         (status_says (before, "disk-state", "UpToDate") ||
          status_says (before, "disk-state", "Consistent"));
}

/* The node may have confirmed a checkpoint, or read a mark, since BEFORE. */
enum tl_loss
earlier_loss (const json_t *before, const json_t *node)
{
  const json_t *mark = json_object_get (node, "mark");
  const json_t *restored =
      json_object_get (json_object_get (before, "spool"), "restored");
  bool lacked = status_is_true (before, "may-accept-loss") ||
                status_says (before, "disk-state", "Outdated");

  if (has_all_writes (before, node))
    return TL_LOSS_NONE;
  if (json_is_object (restored))
    lacked =
        !status_is_true (restored, "clean") &&
        milliseconds_in (json_object_get (node, "parameters"), "spool-lag");
  return status_says (mark, "kind", "lost") ||
                 (lacked && !status_says (mark, "kind", "drained"))
             ? TL_LOSS_POSSIBLE
             : TL_LOSS_UNKNOWN;
}
