/* The scan of one pool, on its way from the survey to the watcher. */
#include "agent/survey.h"

void
survey_add_disks (struct survey *survey, struct surveyed_pool *into,
                  const struct agent *a, unsigned p)
{
  const struct labelled *pool = &a->pools[p].is;
  const struct tl_layout *layout = &a->pool_facts[p].layout;

  into->txg = layout->txg;
  into->vdevs = layout->vdevs;
  into->disks = (struct range){survey->n_disks, pool->n};
  into->labels = (struct range){survey->n_labels, layout->n};
  for (unsigned i = 0; i < pool->n; i++)
    *APPEND (survey->disks, survey->n_disks) =
        (struct surveyed_disk){pool->disks[i], pool->leaves[i]};
  for (unsigned i = 0; i < layout->n; i++)
    *APPEND (survey->labels, survey->n_labels) = layout->entries[i];
}

void
survey_take_disks (const struct survey *survey,
                   const struct surveyed_pool *from, struct agent *a,
                   unsigned p)
{
  const struct surveyed_disk *disks = survey->disks + from->disks.first;
  struct tl_layout *layout = &a->pool_facts[p].layout;

  a->pool_facts[p].n_leaves = a->pools[p].is.n = 0;
  for (unsigned i = 0; i < from->disks.n; i++)
    pool_add_disk (a, p, &disks[i].disk, &disks[i].leaf);
  layout->txg = from->txg;
  layout->vdevs = from->vdevs;
  layout->n = 0;
  for (unsigned i = 0; i < from->labels.n; i++)
    *APPEND (layout->entries, layout->n) =
        survey->labels[from->labels.first + i];
}
