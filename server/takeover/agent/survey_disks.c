/* The scan of one pool as JSON, on its way from the survey to the watcher. */
#include "agent/watcher.h"

static json_t *
disks_json (const struct labelled *pool)
{
  json_t *list = json_array ();

  for (unsigned i = 0; i < pool->n; i++) {
    const struct tl_leaf *leaf = &pool->leaves[i];

    json_array_append_new (
        list, json_pack ("[o, o, o, i, i, i, b, b, b, b, b, s]",
                         tl_decimal_json (pool->disks[i].guid),
                         tl_json_string (pool->disks[i].path),
                         tl_json_string (pool->disks[i].whole), (int)leaf->vdev,
                         (int)leaf->child, (int)leaf->needed, leaf->found,
                         leaf->too_small, leaf->distributed, leaf->offline,
                         leaf->log, pool->disks[i].twin));
  }
  return list;
}

json_t *
survey_disks_json (const struct agent *a, unsigned p)
{
  const struct tl_layout *layout = &a->pool_facts[p].layout;
  json_t *entries = json_array ();

  for (unsigned i = 0; i < layout->n; i++)
    json_array_append_new (
        entries,
        json_pack ("[o, o, o]", tl_decimal_json (layout->entries[i].txg),
                   tl_decimal_json (layout->entries[i].vdev),
                   tl_decimal_json (layout->entries[i].leaf)));
  return json_pack ("{s:o, s:o, s:o, s:o}", "disks",
                    disks_json (&a->pools[p].is), "txg",
                    tl_decimal_json (layout->txg), "vdevs",
                    tl_decimal_json (layout->vdevs), "entries", entries);
}

static void
take_disks (struct agent *a, unsigned p, json_t *list)
{
  json_t *entry, *guid;
  size_t i;

  a->pool_facts[p].n_leaves = a->pools[p].is.n = 0;
  json_array_foreach (list, i, entry) {
    const char *path, *whole, *twin;
    int vdev, child, needed, found, too_small, distributed, offline, log;
    struct disk disk = {0};

    if (json_unpack (entry, "[o, s, s, i, i, i, b, b, b, b, b, s]", &guid,
                     &path, &whole, &vdev, &child, &needed, &found, &too_small,
                     &distributed, &offline, &log, &twin) == -1)
      continue;
    disk.guid = report_number_of (guid);
    snprintf (disk.path, sizeof disk.path, "%s", path);
    snprintf (disk.whole, sizeof disk.whole, "%s", whole);
    snprintf (disk.twin, sizeof disk.twin, "%s", twin);
    pool_add_disk (a, p, &disk,
                   &(struct tl_leaf){.vdev = (uint32_t)vdev,
                                     .child = (uint32_t)child,
                                     .needed = (uint32_t)needed,
                                     .found = found,
                                     .too_small = too_small,
                                     .distributed = distributed,
                                     .offline = offline,
                                     .log = log});
  }
}

void
survey_take_disks (struct agent *a, unsigned p, json_t *scan)
{
  struct tl_layout *layout = &a->pool_facts[p].layout;
  const json_t *entry;
  size_t i;

  take_disks (a, p, json_object_get (scan, "disks"));
  layout->txg = decimal_in (scan, "txg");
  layout->vdevs = decimal_in (scan, "vdevs");
  layout->n = 0;
  json_array_foreach (json_object_get (scan, "entries"), i, entry)
    *APPEND (layout->entries, layout->n) =
        (struct tl_label_entry){report_number_of (json_array_get (entry, 0)),
                                report_number_of (json_array_get (entry, 1)),
                                report_number_of (json_array_get (entry, 2))};
}
