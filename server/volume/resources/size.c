#include "resources/size.h"

#include "core/resize.h"
#include "resources/arbiter_call.h"
#include "resources/saved_file.h"
#include "spool/site.h"
#include "spool/spool.h"
#include "state/state.h"
#include "store/store.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define SMALLEST_LOG (UINT64_C (64) << 20) /* SPA_MINDEVSIZE of OpenZFS */
#define READS 3 /* the peer's renewals compete for the arbiter */

uint64_t
tl_resize_present (const struct tl_node_config *config)
{
  struct tl_record record;
  char error[1024];

  return config->fence != TL_FENCE_OFF &&
                 tl_state_load (config->state, &record, error, sizeof error) ==
                     0 &&
                 !tl_record_blank (&record)
             ? record.size
             : config->size;
}

static struct tl_spool_config
old_spool (const struct tl_node_config *config, const struct tl_record *record)
{
  return (struct tl_spool_config){.path = config->spool,
                                  .size = record->size,
                                  .volume = config->volume,
                                  .node = config->node,
                                  .uuid = record->uuid};
}

static int
refuse (const char *why, char *error, size_t error_size)
{
  snprintf (error, error_size, "%s", why);
  return -1;
}

int
tl_resize_check (const struct tl_node_config *config,
                 const struct tl_record *record, bool runs, char *error,
                 size_t error_size)
{
  const struct tl_spool_config spool = old_spool (config, record);
  const struct tl_store_config store = {
      .size = config->size, .path = config->store, .lock = config->lock};

  if (config->size < SMALLEST_LOG && record->size >= SMALLEST_LOG)
    return refuse (
        "ZFS rejects a log device smaller than 64 MiB; correct size=", error,
        error_size);
  if (tl_store_check_resize (&store, record->size, runs, error, error_size) ==
      -1)
    return -1;
  if (!config->spool)
    return 0;
  if (record->spool != 0 && tl_site_of (config->spool).kind == TL_SITE_BARE)
    return refuse (TL_SITE_UNMOUNTED, error, error_size);
  return tl_spool_check_resize (&spool, config->size, error, error_size);
}

int
tl_resize_check_drained (const struct tl_node_config *config,
                         const struct tl_record *record, char *error,
                         size_t error_size)
{
  struct tl_change read;
  enum tl_resize verdict;
  struct stat state;
  int r = -1;

  /* The arbiter's command must not run as root for an unprivileged node. */
  if (stat (config->state, &state) == 0 && state.st_uid != geteuid ())
    return refuse ("another user owns the state file; run nbdkit as that user, "
                   "without -u",
                   error, error_size);
  for (unsigned i = 0; i < READS && r == -1; i++)
    r = tl_arbiter_check (config, &read, error, error_size);
  if (r == -1)
    return refuse ("the arbiter did not answer; repair it (see twinlog check)",
                   error, error_size);
  verdict =
      tl_resize_decide (record, &read.uuid, read.known ? &read.view : NULL);
  if (verdict == TL_RESIZE_WRONG_RECORD)
    return refuse ("the arbiter's record was missing or outdated; see \"When "
                   "its record is wrong\" in twinlog-arbiter(7)",
                   error, error_size);
  if (verdict == TL_RESIZE_ALLOWED)
    return 0;
  snprintf (error, error_size,
            "the volume was not drained; run twinlog write-through %s on "
            "(and off when both nodes have the new size)",
            config->volume);
  return -1;
}

/* The state file comes last: a blank spool or store suits either size, so the
 * node can start after a crash at any step.
 */
int
tl_resize_discard (const struct tl_node_config *config,
                   struct tl_record *record, char *error, size_t error_size)
{
  const struct tl_spool_config spool = old_spool (config, record);

  if (config->spool && tl_spool_erase (&spool, error, error_size) == -1)
    return -1;
  if (config->store &&
      tl_store_erase (config->store, record->size, error, error_size) == -1)
    return -1;
  if (tl_saved_remove (config, error, error_size) == -1)
    return -1;
  record->size = config->size;
  record->spool = 0;
  return tl_state_save (config->state, record, error, error_size);
}
