/* The job that inspects the machine, and the findings that outlast it. */
#include "agent/inspection.h"

#define MOST 120000 /* for one inspection */

/* It fails if the node does not answer, since nothing was compared then. */
static bool
inspect (struct agent *a, const void *input, void *result)
{
  const struct inspection_input *in = input;
  struct inspection *into = result;
  struct subject subject;

  into->is.checked = a->required.digest;
  into->is.requests = in->requests;
  into->is.peer_requests = in->peer_requests;
  if (!node_configure (a) && a->node.config)
    inspect_found (into, TL_FINDING_FILE_INVALID, "%s", "");
  subject = pools_as_subject (a);
  subject.required = a->required.list;
  subject.cache = in->cache;
  machine_inspect (&subject, into);
  hang_inspect (&subject, into);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->facts.fence != TL_FENCE_OFF &&
        a->pool_facts[p].place == TL_POOL_AWAY && a->pools[p].checked)
      inspect_found (into, TL_FINDING_NAME_TAKEN, "%s", a->pools[p].is.name);
  proof_inspect (a, into);
  /* A log is offline without a mark during each change of write-through. */
  if ((in->changes_logs || machine_is_locked (LOGS_LOCK)) &&
      inspect_withdraw (into, TL_FINDING_LOG_UNUSED))
    inspect_found (into, TL_FINDING_BUSY, "a change of the logs");
  return a->node.answers;
}

const struct job_kind inspection_job = {
    .name = "the inspection",
    .run = inspect,
    .input = {sizeof (struct inspection_input),
              {ARRAY (struct inspection_input, cache.at, cache.n)}},
    .result = {sizeof (struct inspection),
               {ARRAY (struct inspection, cache.at, cache.n),
                ARRAY (struct inspection, requirements, requirements_size)}},
    .limit = MOST};

/* The node keeps the last one for a new agent. */
static struct tl_inspection
last_inspection (const struct watcher *w)
{
  return w->inspector.result ? inspection_as_reported (w->inspector.result)
                             : w->a->node.own.inspection;
}

struct tl_inspection
inspection_kept (const struct watcher *w)
{
  struct tl_inspection last = last_inspection (w), kept = {0};

  if (w->turn->primary
          ? last.required_as != TL_AS_PRIMARY
          : last.required_as != TL_AS_STANDBY || w->a->required.list ||
                !report_has_pool (&w->a->node.peer))
    return kept;
  kept.reported = true;
  kept.required_as = last.required_as;
  kept.multihost = last.multihost;
  kept.serves_some = last.serves_some;
  TL_FOR_FINDINGS (finding, &last.found.set)
    if (tl_finding_is (finding, TL_IS_OF_POOLS)) {
      kept.found.set.has[finding] = true;
      kept.found.details[finding] = last.found.details[finding];
    }
  return kept;
}

void
inspection_complete (const struct watcher *w, struct inspection *result)
{
  struct tl_inspection *is = &result->is, kept;

  if (w->turn->primary ? result->requirements_size > 0
                       : w->a->required.list != NULL) {
    is->required_as = w->turn->primary ? TL_AS_PRIMARY : TL_AS_STANDBY;
    return;
  }
  kept = inspection_kept (w);
  is->required_as = kept.required_as;
  is->multihost = kept.multihost ?: is->multihost;
  is->serves_some = kept.serves_some ?: is->serves_some;
  TL_FOR_FINDINGS (finding, &kept.found.set) {
    inspect_withdraw (result, finding);
    inspect_found (result, finding, "%s", kept.found.details[finding] ?: "");
  }
}
