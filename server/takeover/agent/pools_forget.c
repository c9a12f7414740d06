/* W6: without its disks, only an operator knows that a marked pool is gone. */
#include "agent/watcher.h"

#define FORGET_WAIT 120000 /* milliseconds */

bool
pool_is_given_up (const struct agent *a, unsigned p)
{
  return a->pool_facts[p].memory.marked &&
         a->pool_facts[p].place == TL_POOL_AWAY &&
         request_stands (a, REQUEST_FORGET_POOL, a->pools[p].is.guid);
}

/* The GUID of the pool in the agent's report, if it has no disk; or 0. */
static uint64_t
find_missing (const struct agent *a)
{
  const struct tl_agent_report *own = report_of_own_agent (a);

  for (const struct tl_reported_pool *pool = own->pools;
       pool < own->pools + own->n_pools; pool++)
    if (strcmp (pool->name, a->options.forget_pool) == 0 && pool->marked &&
        pool->place == TL_POOL_AWAY && pool->disks == 0)
      return pool->guid;
  return 0;
}

int
goal_forget_pool (struct agent *a)
{
  int64_t until = machine_now () + FORGET_WAIT;
  const char *name = a->options.forget_pool;
  const struct tl_mark *mark = &a->facts.node.mark;
  uint64_t guid;

  node_configure (a);
  if (!a->node.answers)
    return stop (TL_UNREACHABLE, "%s", a->node.trouble.text);
  if (a->facts.node.role != TL_PRIMARY || !own_agent_runs (a))
    return stop (
        TL_REFUSED,
        "run this on the primary's machine, while twinlog-pools runs there");
  guid = find_missing (a);
  if (guid == 0)
    return stop (
        TL_REFUSED,
        "write-through waits for no pool %s without disks: see twinlog status",
        name);
  if (!announce (a, "waiting until twinlog-pools has forgotten pool %s", name))
    return TL_DONE;
  for (; machine_now () < until; machine_await_node ()) {
    machine_request (REQUEST_FORGET_POOL, guid);
    node_look (a);
    if (!tl_has_guid (mark->pools, mark->n_pools, guid) && own_agent_runs (a) &&
        !find_missing (a))
      return stop (TL_DONE, "done");
  }
  return stop (TL_FAILED, "the volume still names pool %s: see twinlog status",
               name);
}
