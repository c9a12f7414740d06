/* What fork(2) gives a job: its own copy of all that it may read or change. */
#include "agent/watcher.h"
#include "fork.h"

#define COPY(array, n) heap_copy (array, (n) * sizeof *(array))

void *
fork_copy (const void *watcher)
{
  struct watcher *w = heap_copy (watcher, sizeof *w);
  struct agent *a = w->a = COPY (w->a, 1);

  a->facts.pools = a->pool_facts;
  a->facts.others = a->others.facts;
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct labelled *is = &a->pools[p].is;
    struct tl_layout *layout = &a->pool_facts[p].layout;

    is->disks = COPY (is->disks, is->n);
    a->pool_facts[p].leaves = is->leaves = COPY (is->leaves, is->n);
    layout->entries = COPY (layout->entries, layout->n);
  }
  if (w->stored)
    w->stored = COPY (w->stored, strlen (w->stored) + 1);
  json_incref (a->node.own.json);
  json_incref (a->node.peer.json);
  json_incref (w->inspector.cache);
  json_incref (w->replayer.left);
  w->inspector.received.list = json_copy (w->inspector.received.list);
  return w;
}

/* Only what is large: the rest ends with the seed. */
void
fork_free (void *watcher)
{
  struct watcher *w = watcher;

  pools_remove_all (w->a);
  node_status_clear (&w->a->node);
  free (w->a);
  free (w);
}
