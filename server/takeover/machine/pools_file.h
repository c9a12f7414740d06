/* The reader of VOLUME.pools; see twinlog-internals(7).  agent/claims.c writes
 * the file.
 */
#ifndef TWINLOG_MACHINE_POOLS_FILE_H
#define TWINLOG_MACHINE_POOLS_FILE_H

#include "rules/seen.h"
#include "file/file.h"

#include <jansson.h>

#define POOLS_FILE "/var/lib/twinlog/%s.pools"
#define POOLS_FILE_VERSION 1

struct pools_file {
  /* The file is unreadable, damaged or of another version.  N is then 0, as for
   * a missing file, but any pool may be the agent's.
   */
  bool unknown;
  uint64_t key;
  int64_t reset_at; /* also if UNKNOWN, since it can only prevent a reset */
  unsigned peer_zfs;
  unsigned n;
  struct recorded_pool {
    uint64_t guid, claim;
    const char *name;
    const json_t *entry; /* as in a machine's report */
  } pools[TL_POOLS_MAX];
  json_t *json; /* NULL if the text is not JSON */
};

/* Pure.  TEXT is NULL if it could not be read. */
void pools_file_parse (const char *text, struct pools_file *file);

void pools_file_clear (struct pools_file *file);

/* For other programs than the agent, which has machine_load. */
void pools_file_read (const char *volume, enum tl_file_kind kind,
                      struct pools_file *file);

#endif
