#include "node/shared.h"
#include "file/file.h"
#include "spool/spool.h"

#include <stdio.h>
#include <string.h>

/* Between two probes, microseconds. */
#define PROBE 500000

/* A node that has received data since its start may hold the only copy. */
#define READ_AT_START                                                          \
  "only if this node is still Empty, restart it to read the spool"

/* ---- Open ---- */

static void
judge_medium (struct tl_node *node)
{
  const char *path = node->follow.path;
  bool loop;
  const char *ram = tl_site_ram (path, &loop);

  if (ram && !loop) {
    tl_trouble (node, TL_AT_MEDIUM, "spool=%s: " TL_SPOOL_IN_RAM, path, ram);
    return;
  }
  tl_trouble_over (node, TL_AT_MEDIUM, "the spool has moved");
  if (!ram)
    return;
  tl_lock (node);
  tl_log_add (node, TL_WARNING,
              "warning: spool=%s: behind a loop device, " TL_SPOOL_IN_RAM, path,
              ram);
  tl_unlock (node);
}

/* As tl_spool_open.  MEMBER: the node has the data, so damage may go. */
static int
open_spool (struct tl_node *node, bool member, bool create, char *error,
            size_t error_size)
{
  struct tl_spool_config config =
      tl_spooling_config (&node->config, node->follow.path);
  struct tl_spooling *place = &node->follow.place;
  char why[TL_SPOOL_WHY];
  int r;

  config.uuid = place->uuid;
  config.known = place->known;
  config.existing = !create;
  config.replace = member;
  r = tl_spool_open (&node->follow.spool, &config, why, sizeof why);
  if (r != 0) {
    snprintf (error, error_size, "spool=%s", why);
    return r;
  }
  place->site = tl_site_of (config.path);
  place->known = tl_spool_id (node->follow.spool);
  place->probe_at = tl_now () + PROBE;
  judge_medium (node);
  return 0;
}

int
tl_spooling_open (struct tl_node *node, const struct tl_record *record,
                  char *error, size_t error_size)
{
  struct tl_spooling *place = &node->follow.place;
  const char *path = node->follow.path;
  bool had = record && record->spool != 0;
  int r;

  if (tl_spooling_check_name (&node->config, error, error_size) == -1)
    return -1;
  if (record)
    place->uuid = record->uuid;
  place->site = tl_site_of (path);
  if (had && tl_site_vacant (&place->site)) {
    tl_trouble (node, TL_AT_SPOOL, "spool=%s: %s; " READ_AT_START, path,
                place->site.kind == TL_SITE_BARE
                    ? TL_SITE_UNMOUNTED
                    : "the spool is missing; put it back if it still exists, "
                      "or the node makes a new one once it has the data");
    return 0;
  }
  r = open_spool (node, false, !had, error, error_size);
  if (r == TL_SPOOL_UNUSABLE)
    tl_trouble (node, TL_AT_SPOOL, "%s", error);
  else if (r == 0 && had && tl_spool_was_blank (node->follow.spool))
    tl_trouble (node, TL_AT_SPOOL,
                "spool=%s: the spool was blank, although this node had one; if "
                "that still exists, put it back; " READ_AT_START,
                path);
  return r == TL_SPOOL_REFUSED ? -1 : 0;
}

/* A new file goes only to the file system of the old one. */
static int
reopen (struct tl_node *node, char *error, size_t error_size)
{
  const struct tl_site *was = &node->follow.place.site;
  const char *path = node->follow.path;
  struct tl_site site = tl_site_of (path);
  bool vacant = tl_site_vacant (&site);

  if (vacant && was->kind == TL_SITE_DEVICE)
    return tl_spooling_fail (
        path, "the partition of the spool is missing; attach its disk", error,
        error_size);
  if (vacant && (was->kind == TL_SITE_BARE || was->directory != site.directory))
    return tl_spooling_fail (path, TL_SITE_UNMOUNTED, error, error_size);
  /* Nobody knows what the last writes have left there. */
  tl_lock (node);
  tl_store_changed_all (node->store);
  tl_unlock (node);
  return open_spool (node, true, vacant, error, error_size) == 0 ? 0 : -1;
}

void
tl_spooling_drop (struct tl_node *node)
{
  tl_spool_close (node->follow.spool);
  node->follow.spool = NULL;
}

/* ---- While it is open ---- */

static int
probe_if_due (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_spooling *place = &node->follow.place;

  if (tl_now () < place->probe_at)
    return 0;
  if (tl_spool_probe (node->follow.spool, error, error_size) == -1)
    return -1;
  place->probe_at = tl_now () + PROBE;
  return 0;
}

int
tl_spooling_prepare (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_spooling *place = &node->follow.place;

  /* A member has stored its record since it started. */
  tl_lock (node);
  place->uuid = node->persist.record.uuid;
  if (node->follow.ending)
    place->probe_at = 0;
  tl_unlock (node);
  if ((node->follow.spool ? probe_if_due (node, error, error_size)
                          : reopen (node, error, error_size)) == -1)
    return -1;
  tl_spool_label (node->follow.spool, &place->uuid);
  return 0;
}

/* After a discard, or without its state file, a node may join a volume with
 * another UUID.  Once it has given up the old content, the spool does too: with
 * that content the next start would be refused.
 */
static int
drop_old_volume (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_spool *spool = node->follow.spool;
  struct tl_status status;

  tl_lock (node);
  tl_core_status (node->core, tl_now (), &status);
  tl_unlock (node);
  tl_spool_label (spool, &status.uuid);
  if (status.restored.id != 0 || !tl_spool_mislabelled (spool))
    return 0;
  tl_lock (node);
  tl_store_changed_all (node->store);
  tl_unlock (node);
  if (tl_spool_format (spool, error, error_size) == -1)
    return -1;
  node->follow.place.known = tl_spool_id (spool);
  return 0;
}

static int
check_idle (struct tl_node *node, char *error, size_t error_size)
{
  int r;

  if (probe_if_due (node, error, error_size) == -1 ||
      drop_old_volume (node, error, error_size) == -1)
    return -1;
  r = tl_spool_verify (node->follow.spool, error, error_size);
  node->follow.place.verifies = r == 1;
  return r == -1 ? -1 : 0;
}

void
tl_spooling_idle (struct tl_node *node)
{
  struct tl_follow *f = &node->follow;
  char why[TL_SPOOL_WHY];
  struct tl_event event = {.type = TL_EV_SPOOLED, .spooled.reason = why};
  int r;

  if (!f->spool) {
    if (node->saved.lingers)
      tl_wait_until (node, &f->work, tl_now () + PROBE);
    else
      pthread_cond_wait (&f->work, &node->lock);
    return;
  }
  if (!f->place.verifies && tl_now () < f->place.probe_at) {
    tl_wait_until (node, &f->work, f->place.probe_at);
    return;
  }
  tl_unlock (node);
  r = check_idle (node, why, sizeof why);
  if (r == -1) {
    tl_spooling_drop (node);
    tl_trouble (node, TL_AT_SPOOL, "spool=%s", why);
  }
  tl_lock (node);
  if (r == 0 || f->next.due)
    return;
  f->wanted = false; /* this also answers a request that came meanwhile */
  tl_step (node, &event);
  tl_send_and_unlock (node);
  tl_lock (node);
}

/* ---- twinlog reload ---- */

int
tl_spooling_make (struct tl_next_spool *next,
                  const struct tl_node_config *config,
                  const struct tl_uuid *uuid, char *error, size_t error_size)
{
  /* As a node that had a spool: none is made under a mount point. */
  const struct tl_record record = {.uuid = *uuid, .spool = 1};
  struct tl_spool_config spool = tl_spooling_config (config, config->spool);
  char why[TL_SPOOL_WHY];

  if (tl_spooling_check (config, &record, NULL, error, error_size) == -1)
    return -1;
  spool.uuid = *uuid;
  if (tl_spool_open (&next->spool, &spool, why, sizeof why) != 0) {
    snprintf (error, error_size, "spool=%s", why);
    return -1;
  }
  next->path = config->spool;
  next->place = (struct tl_spooling){.site = tl_site_of (config->spool),
                                     .uuid = *uuid,
                                     .known = tl_spool_id (next->spool)};
  return 0;
}

void
tl_spooling_unmake (struct tl_next_spool *next)
{
  tl_spool_close (next->spool);
  *next = (struct tl_next_spool){.due = false};
}

void
tl_spooling_change (struct tl_node *node)
{
  struct tl_follow *f = &node->follow;
  struct tl_spool *old = f->spool;

  f->path = f->next.path;
  f->spool = f->next.spool;
  f->place = f->next.place;
  f->next = (struct tl_next_spool){.due = false};
  tl_store_changed_all (node->store);
  node->trouble[TL_AT_SPOOL][0] = node->trouble[TL_AT_MEDIUM][0] = '\0';
  tl_unlock (node);
  tl_spool_close (old);
  tl_lock (node);
}
