/* The end of a reservation: rule F8 of twinlog-agent(7).  A note in /run
 * has an entry for each device that this machine holds, with the GUID of its
 * "pool", and whether it is "releasable".
 */
#include "agent/watcher.h"
#include "lib/cleanup.h"

#include <string.h>

#define AGAIN 10000 /* milliseconds */

static json_t *
load (void)
{
  AUTO_FREE char *text = machine_load (RECORD_HELD, 0);
  json_t *note = json_loads (text, 0, NULL);

  return note ?: json_object ();
}

static uint64_t
pool_of (const json_t *entry)
{
  return decimal_in (entry, "pool");
}

static void
set_entry (json_t *note, const char *device, uint64_t pool, bool releasable)
{
  json_object_set_new (note, device,
                       json_pack ("{s:o, s:b}", "pool", tl_decimal_json (pool),
                                  "releasable", releasable));
}

/* If the change VOIDS an entry, the old note could release a fence, and no note
 * is better.  Any other change is repeated after a failure.
 */
static void
store (const json_t *note, bool voids)
{
  json_auto_t *old = load ();
  AUTO_FREE char *text = allocated (json_dumps (note, 0));

  if (!json_equal (old, note) &&
      (json_object_size (note) == 0 ||
       (!machine_store (RECORD_HELD, 0, text) && voids)))
    (void)machine_store (RECORD_HELD, 0, NULL); /* the last resort */
}

void
release_forget (uint64_t pool)
{
  json_auto_t *note = load ();
  json_t *entry;
  const char *device;
  void *next;

  json_object_foreach_safe (note, next, device, entry)
  {
    if (pool_of (entry) == pool)
      json_object_del (note, device);
  }
  store (note, true);
}

/* A pool whose disks are not all known may still have any disk. */
static bool
is_in_use (const struct agent *a, const char *device, uint64_t guid)
{
  int own = pools_find (a, guid);

  if (!tl_takeover_keeps_disks (&a->facts))
    return false;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    for (unsigned i = 0; i < a->pools[p].is.n; i++)
      if (strcmp (a->pools[p].is.disks[i].whole, device) == 0)
        return true;
  return own != -1 && !a->pools[own].all_found;
}

static struct labelled
unused_disks (const struct agent *a, json_t *note)
{
  struct labelled unused = {0};
  const char *device;
  json_t *entry;

  json_object_foreach (note, device, entry)
    if (status_is_true (entry, "releasable") &&
        !is_in_use (a, device, pool_of (entry)))
      snprintf (APPEND (unused.disks, unused.n)->whole, DISK_PATH_SIZE, "%s",
                device);
  return unused;
}

/* A disk that does not answer keeps its entry. */
static void
clear (const struct agent *a, struct labelled *unused, json_t *note)
{
  AUTO_FREE enum tl_result *results = allocate (unused->n, sizeof *results);
  AUTO_FREE bool *use = allocate (unused->n, sizeof *use);

  unused->leaves = allocate (unused->n, sizeof *unused->leaves);
  memset (use, true, unused->n);
  machine_reserve (RESERVATION_READ, a->keys, unused, use, true, DISK_LIMIT / 3,
                   results);
  for (unsigned i = 0; i < unused->n; i++)
    use[i] = unused->leaves[i].keys.holder == TL_HOLDER_SELF;
  machine_reserve (RESERVATION_CLEAR, a->keys, unused, use, false,
                   DISK_LIMIT / 3, results);
  for (unsigned i = 0; i < unused->n; i++) {
    const struct disk *disk = &unused->disks[i];
    AUTO_FREE char *device = machine_resolve (disk->whole);

    if (use[i] && results[i] == TL_RESULT_DONE)
      inform ("released the reservation of %s", disk->whole);
    else if (use[i])
      tl_log (TL_WARNING, "cannot release the reservation of %s: %s",
              disk->whole, disk->why);
    if (results[i] == TL_RESULT_DONE || !device)
      json_object_del (note, disk->whole);
  }
  free (unused->leaves);
}

void
release_disks (const struct agent *a)
{
  json_auto_t *note = load ();
  struct labelled unused = unused_disks (a, note);

  if (unused.n > 0 && a->keys.own && !a->options.dry_run) {
    clear (a, &unused, note);
    store (note, false);
  }
  free (unused.disks);
}

static void
note_disk (const struct agent *a, unsigned p, unsigned i, json_t *note)
{
  const struct labelled *pool = &a->pools[p].is;
  const struct tl_leaf *leaf = &pool->leaves[i];
  const char *device = pool->disks[i].whole;

  if (!leaf->read)
    return;
  if (leaf->keys.holder != TL_HOLDER_SELF)
    json_object_del (note, device);
  else if (tl_takeover_fences_nobody (&a->facts, &a->pool_facts[p], leaf))
    set_entry (note, device, pool->guid, true);
  else if (!json_object_get (note, device))
    set_entry (note, device, pool->guid, false);
}

/* A disk may have left its pool before the peer has returned. */
static void
note_disks (const struct agent *a, json_t *note)
{
  const char *device;
  json_t *entry;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    for (unsigned i = 0; i < a->pools[p].is.n; i++)
      note_disk (a, p, i, note);
  json_object_foreach (note, device, entry)
    if (tl_takeover_peer_lacked_in (
            &a->facts, &(struct tl_pool_facts){.guid = pool_of (entry)}))
      json_object_set_new (entry, "releasable", json_true ());
}

/* Under the lock, since a fence voids the note. */
void
release_turn (struct watcher *w)
{
  struct agent *a = w->a;
  bool due = w->keys_are_new || w->now >= w->release_at;
  json_auto_t *note = NULL, *old = NULL;
  struct labelled unused;
  int lock = -1;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &a->pool_facts[p];
    bool known = pool->memory.peer_lacked_in != 0;

    pool->memory.peer_lacked_in = tl_takeover_peer_lacked_in (&a->facts, pool);
    due = due || (!known && pool->memory.peer_lacked_in);
  }
  if (!due || a->facts.host.busy || !w->survey)
    return;
  w->release_at = w->now + AGAIN;
  note = load ();
  old = json_deep_copy (note);
  note_disks (a, note);
  unused = unused_disks (a, note);
  if (unused.n > 0 || !json_equal (note, old))
    lock = machine_lock (VOLUME_LOCK, 0);
  if (lock != -1) {
    look_at_node (w);
    look_at_pools (w);
    json_decref (note);
    note = load ();
    note_disks (a, note);
    store (note, false);
    release_disks (a);
    machine_unlock (lock);
  }
  free (unused.disks);
}
