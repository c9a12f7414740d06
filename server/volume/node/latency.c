#include "node/latency.h"
#include "lib/histogram.h"

static const struct tl_scale scale = {4, TL_LATENCY_BUCKETS};

void
tl_latency_add (struct tl_latency *latency, uint64_t microseconds)
{
  tl_histogram_add (scale, latency->counts, microseconds);
  atomic_fetch_add_explicit (&latency->sum, microseconds, memory_order_relaxed);
}

uint64_t
tl_latency_percentile (const struct tl_latency *latency, unsigned permille)
{
  return tl_histogram_percentile (scale, latency->counts, permille);
}

uint64_t
tl_latency_next (const struct tl_latency *latency, unsigned *bucket,
                 uint64_t *most)
{
  return tl_histogram_next (scale, latency->counts, bucket, most);
}

/* ---- What for ---- */

static uint64_t
between (uint64_t from, uint64_t to)
{
  return to > from ? to - from : 0;
}

void
tl_waits_add (struct tl_waits *waits, const struct tl_request *request,
              uint64_t began, uint64_t now, bool spool)
{
  uint64_t away, partner;

  if (between (began > waits->answered ? began : waits->answered, now) >=
      TL_STALL)
    waits->stalls++;
  waits->answered = now;
  if (request->op != TL_OP_WRITE || request->error)
    return;
  if (request->sent && request->landed) {
    away = between (request->sent, request->landed);
    partner = request->took < away ? request->took : away;
    waits->partner += partner;
    waits->link += away - partner;
  } else if (request->sent) {
    waits->partner += between (request->sent, request->held);
  }
  if (request->held)
    *(spool ? &waits->spool : &waits->partner) += between (request->held, now);
}

uint64_t
tl_waits_since (const struct tl_ticks *ticks, uint64_t came, uint64_t read)
{
  /* After a pause, the loop may run its timers before it reads.  Until that
   * first read more can come, such as the answer to its overdue heartbeat.
   */
  uint64_t late = between (ticks->last_due, ticks->last_ran);
  uint64_t until = ticks->last_ran + (read < ticks->last_ran ? late : 0);

  if (came > ticks->next_due)
    return ticks->next_due;
  return came > ticks->last_due && came <= until ? ticks->last_due : came;
}
