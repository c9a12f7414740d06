/* What an inspection is given, and what it finds.  Pure. */
#ifndef TWINLOG_MACHINE_INSPECT_FINDINGS_H
#define TWINLOG_MACHINE_INSPECT_FINDINGS_H

#include "config/config.h"
#include "rules/readiness.h"
#include "lib/fields.h"
#include "machine/disks/disks.h"

#define ZFS_SHARE "zfs share -a"
#define VOLUMES_MAX 64
#define INSPECT_DETAIL 400 /* bytes; all findings must fit into one report */

#define ACKS_ROOM 2400 /* bytes of lines in a report */

/* What a slow question has found, for the next inspection. */
struct answers {
  struct cached_answer {
    char question[POOL_NAME_SIZE + 128];
    char text[128];
    int number;
  } *at;
  unsigned n;
};

/* The result, which is all 0 at first. */
struct inspection {
  struct tl_inspection is; /* without its texts, which follow */
  char details[TL_FINDINGS][INSPECT_DETAIL];
  char offline_warning[2 * INSPECT_DETAIL], foreign_export[INSPECT_DETAIL];
  char early_acks[ACKS_ROOM]; /* each line ends with a null byte */

  /* Those of the serving machine, as the JSON text that the standby gets. */
  char *requirements;
  unsigned requirements_size;
  struct answers cache;

  /* If it is set, it gets every detail, as a key of an object under the
   * finding's word.
   */
  json_t *each;
};

/* The machine that is inspected. */
struct subject {
  /* From the agent.  The inspection changes the leaves of the pools. */
  const struct tl_takeover *facts;
  struct labelled *pools[TL_POOLS_MAX];
  struct reservation_keys keys;
  const json_t *status; /* of the node */
  json_t *required;     /* the serving machine's list, or NULL */
  struct answers cache; /* of the inspection before */

  const char *volume, *file_name, *share, *log_device;
  bool unadopted;                             /* no agent has the pools yet */
  const struct tl_node_config *config, *file; /* in force, and as written */
};

/* The machine's other volumes. */
struct others {
  struct tl_node_facts facts[VOLUMES_MAX];
  unsigned n;
  char unknown[512];          /* the volumes that count as silent, and why */
  char stopped[TL_NAME_SIZE]; /* a volume without a process */
};

#define INSPECT_LIMIT 20000 /* milliseconds for a program */

/* Add a finding, unless INTO has it already.  The format is that of its detail.
 */
void inspect_found (struct inspection *into, enum tl_finding finding,
                    const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* The same for a finding whose detail is a list: add an item, if it has room.
 */
void inspect_also (struct inspection *into, enum tl_finding finding,
                   const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* True if INTO had it. */
bool inspect_withdraw (struct inspection *into, enum tl_finding finding);

/* NULL unless the FINDING was found. */
const char *inspect_detail (const struct inspection *found,
                            enum tl_finding finding);

void inspect_set_requirements (struct inspection *into, const json_t *list);

/* The result points into FOUND. */
struct tl_inspection inspection_as_reported (const struct inspection *found);

/* The answer to QUESTION, or NULL; and a place for a new one. */
const struct cached_answer *answers_find (const struct answers *all,
                                          const char *question);
struct cached_answer *answers_add (struct answers *all, const char *question);

/* ---- Requirements: see require.h ---- */

static inline const char *
require_text (const json_t *requirement, size_t index)
{
  return json_string_value (json_array_get (requirement, index)) ?: "";
}

/* The object under KEY, which is added if it is new. */
static inline json_t *
require_member (json_t *object, const char *key)
{
  if (!json_object_get (object, key))
    json_object_set_new_nocheck (object, key, json_object ());
  return json_object_get (object, key);
}

#define FOR_REQUIRED(list, kind, item)                                         \
  for (size_t i_ = 0; ((item) = json_array_get (list, i_)); i_++)              \
    if (strcmp (require_text (item, 0), kind) == 0)

/* The fields of the kind "disk". */
enum {
  LEAF_PATH = 1,
  LEAF_GUID,
  LEAF_STATE,
  LEAF_VDEV,
  LEAF_CHILD,
  LEAF_NEEDED
};

/* Bits of LEAF_STATE. */
#define LEAF_WORKS 1   /* on the serving machine */
#define LEAF_PARTIAL 2 /* it is being resilvered */
#define LEAF_NO_DISK 4 /* the import does not look for a shared disk */
#define LEAF_VOLUME 8
#define LEAF_OPEN 16 /* ZFS uses it there, whether it works or not */

static inline int
require_number (const json_t *disk, size_t index)
{
  return (int)json_integer_value (json_array_get (disk, index));
}

static inline uint64_t
require_guid (const json_t *disk)
{
  return report_number_of (json_array_get (disk, LEAF_GUID));
}

/* Is NAME a dataset or a snapshot of the pools?  It may be NULL. */
bool inspect_has_dataset (const struct subject *m, const char *name);

bool inspect_has_disk (const struct subject *m, uint64_t guid);

/* Does LIST have a disk that works on the serving machine, and was not found
 * here?  With a GUID other than 0, only that disk counts.
 */
bool require_lacks_disk (const struct subject *m, const json_t *list,
                         uint64_t guid);

#endif
