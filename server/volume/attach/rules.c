#include "attach/rules.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static enum rules_verdict __attribute__ ((format (printf, 4, 5)))
because (enum rules_verdict verdict, char *why, size_t size, const char *format,
         ...)
{
  va_list list;

  va_start (list, format);
  vsnprintf (why, size, format, list);
  va_end (list);
  return verdict;
}

static bool
copy (char *to, size_t size, const char *text)
{
  return strcmp (text, "?") != 0 && snprintf (to, size, "%s", text) < (int)size;
}

bool
rules_learn (struct rules_known *known, const struct volume_status *node)
{
  known->size = node->size;
  known->view = (json_int_t)node->facts.view;
  known->promotions = node->promotions;
  return copy (known->uuid, sizeof known->uuid, node->uuid) &&
         copy (known->node, sizeof known->node, node->node) &&
         copy (known->id, sizeof known->id, node->view_id);
}

/* Is it another volume? */
static enum rules_verdict
same_volume (const struct rules_known *known, const struct volume_status *node,
             char *why, size_t size)
{
  if (strcmp (node->uuid, known->uuid) != 0)
    return because (RULES_LOST, why, size,
                    "the volume has another UUID now: it was recreated");
  if (node->size != known->size)
    return because (RULES_LOST, why, size, "the volume has another size now");
  if (strcmp (node->node, known->node) != 0)
    return because (RULES_LOST, why, size, "the node is %s now, not %s",
                    node->node, known->node);
  return RULES_GO;
}

bool
rules_may_be_connected (const struct volume_status *node, bool same_process)
{
  return same_process && node->clients > 0;
}

enum rules_verdict
rules_connected (const struct rules_known *known,
                 const struct volume_status *node, char *why, size_t size)
{
  enum rules_verdict verdict = same_volume (known, node, why, size);

  if (verdict != RULES_GO)
    return verdict;
  if (node->facts.role != TL_PRIMARY || node->promotions != known->promotions)
    return because (RULES_LOST, why, size,
                    "node %s gave up the primary role, and with it this "
                    "device",
                    known->node);
  return RULES_GO;
}

/* Views have one order.  The known view and the next one under this primary
 * leave no room for another primary; anything further might have had one.
 */
static enum rules_verdict
same_history (const struct rules_known *known, const struct volume_status *node,
              char *why, size_t size)
{
  json_int_t n = (json_int_t)node->facts.view;

  if (strcmp (node->primary, known->node) != 0)
    return because (RULES_LOST, why, size,
                    "node %s became primary (view %lld) meanwhile",
                    node->primary, (long long)n);
  if (n < known->view || n > known->view + 1 ||
      (n == known->view && strcmp (node->view_id, known->id) != 0))
    return because (RULES_LOST, why, size,
                    "the view went from %lld to %lld meanwhile: another node "
                    "may have been primary",
                    (long long)known->view, (long long)n);
  return RULES_GO;
}

enum rules_verdict
rules_alone (const struct volume_status *node, unsigned own, char *why,
             size_t size)
{
  unsigned clients = node->clients;

  if (clients > own)
    return because (RULES_WAIT, why, size,
                    "another NBD client is attached to node %s, or an earlier "
                    "client is still disconnecting",
                    node->node);
  if (clients < own)
    return because (RULES_WAIT, why, size,
                    "the NBD socket is not that of node %s", node->node);
  return RULES_GO;
}

enum rules_verdict
rules_disconnected (const struct rules_known *known,
                    const struct volume_status *node, unsigned own, char *why,
                    size_t size)
{
  enum rules_verdict verdict = same_volume (known, node, why, size);

  if (verdict == RULES_GO)
    verdict = same_history (known, node, why, size);
  if (verdict != RULES_GO)
    return verdict;
  if (node->facts.disk == TL_DISK_EMPTY ||
      node->facts.disk == TL_DISK_INCONSISTENT ||
      node->facts.disk == TL_DISK_OUTDATED)
    return because (RULES_LOST, why, size, "the data of node %s is %s",
                    known->node, tl_disk_name (node->facts.disk));
  if (node->facts.role != TL_PRIMARY)
    return because (RULES_WAIT, why, size, "node %s is not primary yet",
                    known->node);
  return rules_alone (node, own, why, size);
}

bool
rules_resumes_soon (const struct volume_status *node)
{
  const struct tl_node_facts *facts = &node->facts;

  return facts->suspended && !facts->connected &&
         (facts->policy == TL_POLICY_ARBITER ||
          facts->policy == TL_POLICY_CONTINUE || facts->peer_stopped);
}
