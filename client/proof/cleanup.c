/* Rule P5 of twinlog-takeover(7).  A note in /run names the disk, so that an
 * agent that was killed cleans up when it starts again.
 */
#include "takeover/watcher.h"
#include "lib/status.h"
#include "facts.h"
#include "lib/clock.h"

#include <unistd.h>

#define NOTE "/run/twinlog-%s.proof-disk"
#define READS 4 /* in one clean-up: before each command, and at the end */

/* Milliseconds until the next attempt. */
#define SOON 1000
#define AFTER_FAILURE 10000

static json_t *
load (const struct machine *m)
{
  return json_load_file (host_path (NOTE, m->options.volume), 0, NULL);
}

static uint64_t
number (const json_t *note, const char *key)
{
  return report_number_of (json_object_get (note, key));
}

static bool
is_away (const struct machine *m, const json_t *note)
{
  int p = pools_find (m, number (note, "pool"));

  return p != -1 && m->pool_facts[p].place == TL_POOL_AWAY;
}

bool
proof_owe (struct watcher *w, bool first, bool pending)
{
  struct prover *p = &w->prover;
  const char *volume = w->m->options.volume;
  const char *fresh = host_path (NOTE ".new", volume);
  json_t *note = json_pack ("{s:o, s:o, s:s, s:b, s:b}", "pool",
                            tl_decimal_json (p->round.is.pool), "disk",
                            tl_decimal_json (p->disk.guid), "device",
                            p->disk.whole, "first", first, "pending", pending);
  bool done = json_dump_file (note, fresh, 0) == 0 &&
              rename (fresh, host_path (NOTE, volume)) == 0;

  if (!done)
    snprintf (p->disk.why, DISK_WHY, "cannot write to /run: %m");
  json_decref (note);
  p->clean_at = 0;
  return done;
}

void
proof_look_at_debt (struct watcher *w)
{
  json_t *note = load (w->m);

  /* An earlier agent was killed while it registered. */
  if (status_is_true (note, "pending") && !w->prover.pending_until)
    w->prover.pending_until = clock_milliseconds () + PROOF_IN_FLIGHT;
  w->prover.owes = note != NULL;
  w->prover.owes_here = note && !is_away (w->m, note);
  json_decref (note);
}

void
proof_yield (const struct machine *m, uint64_t pool)
{
  json_t *note = load (m);

  if (note && number (note, "pool") == pool)
    unlink (host_path (NOTE, m->options.volume));
  json_decref (note);
}

static enum tl_proof_cleanup
remove_key (const struct machine *m, struct disk *disk,
            struct tl_proof_debt *debt)
{
  for (int reads = 1;; reads++) {
    struct tl_proof_seen seen = proof_send (m, disk, RESERVATION_READ);
    enum tl_proof_cleanup next;

    debt->read = seen.result == TL_RESULT_DONE;
    debt->keys = seen.keys;
    next = tl_proof_cleanup (*debt);
    if (next == TL_CLEANUP_DONE || next == TL_CLEANUP_LATER || reads == READS)
      return next;
    if (next == TL_CLEANUP_CLEAR) {
      proof_send (m, disk, RESERVATION_CLEAR);
      debt->clear_failed = true; /* if the key is still there */
    } else
      free (trial_send (next == TL_CLEANUP_RELEASE ? TRIAL_RELEASE
                                                   : TRIAL_UNREGISTER,
                        disk, m->keys.own, PROOF_LIMIT)
                .at);
  }
}

bool
proof_clean (struct watcher *w)
{
  const struct machine *m = w->m;
  json_t *note = load (m);
  struct disk disk = {.guid = number (note, "disk")};
  const struct tl_leaf *leaf;
  struct tl_proof_debt debt = {
      .forgotten = w->scanned_at && !proof_find (m, disk.guid, &leaf),
      .away = is_away (m, note),
      .first = status_is_true (note, "first"),
      .pending = clock_milliseconds () < w->prover.pending_until};
  enum tl_proof_cleanup last;
  bool waits;

  if (!note)
    return true;
  snprintf (disk.whole, sizeof disk.whole, "%s", command_word (note, "device"));
  json_decref (note);
  last = remove_key (m, &disk, &debt);
  waits = last == TL_CLEANUP_LATER && debt.read;
  if (last == TL_CLEANUP_DONE)
    unlink (host_path (NOTE, m->options.volume));
  else if (!waits)
    inform ("cannot remove the proof's key from %s yet%s%s", disk.whole,
            disk.why[0] ? ": " : "", disk.why);
  w->prover.clean_at = clock_milliseconds () + (waits ? SOON : AFTER_FAILURE);
  /* The watcher's last look may have seen the reservation. */
  if (waits || tl_proof_must_wait (&m->facts))
    w->keys_at = 0;
  return last == TL_CLEANUP_DONE;
}
