/* The slow questions of the watcher: which imported pools use the volume, and
 * which disks each pool has.  survey_job.c asks them, and survey.c decides
 * when.
 */
#ifndef TWINLOG_AGENT_SURVEY_H
#define TWINLOG_AGENT_SURVEY_H

#include "agent/watcher.h"

struct survey_input {
  bool scans;      /* even if no pool has changed */
  bool finds_luns; /* look for new LUNs, if a disk is missing */
  bool hushed;     /* as in struct hangs: no disk may be read */
  bool unrestored; /* as in struct changer */
};

struct surveyed_pool {
  struct pool_entry entry;
  bool listed; /* these three: as in struct pool */
  uint64_t checked, checked_guid;

  /* Only after a scan. */
  bool complete;       /* no disk or vdev is missing */
  uint64_t txg, vdevs; /* as in struct tl_layout */
  struct range disks, labels;
};

struct survey {
  bool listed; /* zpool has answered, so the next three are known */
  struct tl_listing listing;
  enum tl_fact unrestored; /* see write_through_survey */
  struct pool_devices devices;

  bool scanned;
  struct surveyed_pool *pools;
  struct surveyed_disk {
    struct disk disk;
    struct tl_leaf leaf;
  } *disks;
  struct tl_label_entry *labels;
  unsigned n_pools, n_disks, n_labels;
};

extern const struct job_kind survey_job;

/* survey_disks.c: the scan of pool P, into the result and out of it. */
void survey_add_disks (struct survey *survey, struct surveyed_pool *into,
                       const struct agent *a, unsigned p);
void survey_take_disks (const struct survey *survey,
                        const struct surveyed_pool *from, struct agent *a,
                        unsigned p);

#endif
