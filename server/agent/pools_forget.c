/* W6: without its disks, only an operator knows that a marked pool is gone. The
 * request is a lock, which cannot be left behind.
 */
#include "agent/watcher.h"
#include "lib/clock.h"
#include "lib/facts.h"

#include <inttypes.h>
#include <poll.h>

#define FORGET_WAIT 120000 /* milliseconds */

static const char *
lock_of (uint64_t guid)
{
  static char suffix[32];

  snprintf (suffix, sizeof suffix, "forgets.%" PRIu64, guid);
  return suffix;
}

bool
pool_is_given_up (const struct machine *m, unsigned p)
{
  return m->pool_facts[p].marked && m->pool_facts[p].place == TL_POOL_AWAY &&
         host_is_requested (m->options.volume, lock_of (m->pools[p].is.guid));
}

/* The pool in the agent's report, if it has no disk. */
static const json_t *
find_missing (const struct machine *m)
{
  const json_t *entry;
  size_t i;

  json_array_foreach (json_object_get (report_of_own_agent (m), "pools"), i,
                      entry)
    if (status_says (entry, "name", m->options.forget_pool) &&
        status_is_true (entry, "marked") &&
        status_says (entry, "place", "away") &&
        json_integer_value (json_object_get (entry, "disks")) == 0)
      return entry;
  return NULL;
}

static bool
is_forgotten (const struct machine *m, uint64_t guid)
{
  const struct tl_mark *mark = &m->facts.node.mark;

  for (unsigned i = 0; i < mark->n_pools; i++)
    if (mark->pools[i] == guid)
      return false;
  return report_of_own_agent (m) && !find_missing (m);
}

int
goal_forget_pool (struct machine *m)
{
  int64_t until = clock_milliseconds () + FORGET_WAIT;
  const char *name = m->options.forget_pool;
  uint64_t guid;

  node_configure (m);
  if (!m->status)
    return stop (TL_UNREACHABLE, "%s", m->trouble);
  if (m->facts.node.role != TL_PRIMARY || !report_of_own_agent (m))
    return stop (
        TL_REFUSED,
        "run this on the primary's machine, while twinlog-pools runs there");
  guid = report_number_of (json_object_get (find_missing (m), "guid"));
  if (guid == 0)
    return stop (
        TL_REFUSED,
        "write-through waits for no pool %s without disks: see twinlog status",
        name);
  if (!announce (m, "waiting until twinlog-pools has forgotten pool %s", name))
    return TL_DONE;
  m->lock = host_lock (m->options.volume, lock_of (guid), 1000);
  if (m->lock == -1)
    return stop (TL_FAILED, "cannot lock /run/twinlog-%s.%s: %m",
                 m->options.volume, lock_of (guid));
  for (; clock_milliseconds () < until; poll (NULL, 0, 200)) {
    node_look (m);
    if (is_forgotten (m, guid))
      return stop (TL_DONE, "done");
  }
  return stop (TL_FAILED, "the volume still names pool %s: see twinlog status",
               name);
}
