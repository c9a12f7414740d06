/* What fork(2) gives a job: its own copy of all that it may read or change. */
#include "agent/jobs.h"
#include "fork.h"

#define COPY(array, n) heap_copy (array, (n) * sizeof *(array))

void *
fork_copy (const void *state)
{
  struct job_start *start = heap_copy (state, sizeof *start);
  struct agent *a = start->a = COPY (start->a, 1);

  a->facts.pools = a->pool_facts;
  a->facts.others = a->others.facts;
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct labelled *is = &a->pools[p].is;
    struct tl_layout *layout = &a->pool_facts[p].layout;

    is->disks = COPY (is->disks, is->n);
    a->pool_facts[p].leaves = is->leaves = COPY (is->leaves, is->n);
    layout->entries = COPY (layout->entries, layout->n);
  }
  start->input.data = heap_copy (start->input.data, start->input.size);
  json_incref (a->node.own.json);
  json_incref (a->node.peer.json);
  json_incref (a->node.peer_pools);
  a->required.list = json_copy (a->required.list);
  return start;
}

/* Only what is large: the rest ends with the seed. */
void
fork_free (void *state)
{
  struct job_start *start = state;

  pools_remove_all (start->a);
  node_status_clear (&start->a->node);
  free (start->a);
  free (start->input.data);
  free (start);
}
