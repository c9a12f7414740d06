#include "node/history.h"

bool
tl_history_due (const struct tl_history *history, uint64_t now)
{
  return now >= history->total.end + TL_INTERVAL;
}

void
tl_history_add (struct tl_history *history, uint64_t now, uint64_t bytes,
                const struct tl_latency *latency, const struct tl_waits *waits)
{
  const struct tl_interval was = history->total;
  struct tl_latency since;
  uint64_t writes = 0;

  for (unsigned i = 0; i < TL_LATENCY_BUCKETS; i++) {
    uint64_t count = latency->counts[i];

    atomic_init (&since.counts[i], count - history->counts[i]);
    writes += count - history->counts[i];
    history->counts[i] = count;
  }
  history->total = (struct tl_interval){.end = now,
                                        .bytes = bytes,
                                        .latency = latency->sum,
                                        .link = waits->link,
                                        .partner = waits->partner,
                                        .spool = waits->spool};
  if (was.end == 0)
    return;
  history->ring[history->count++ % TL_INTERVALS] =
      (struct tl_interval){.end = now,
                           .length = now - was.end,
                           .p50 = tl_latency_percentile (&since, 500),
                           .p99 = tl_latency_percentile (&since, 990),
                           .writes = writes,
                           .bytes = bytes - was.bytes,
                           .latency = history->total.latency - was.latency,
                           .link = waits->link - was.link,
                           .partner = waits->partner - was.partner,
                           .spool = waits->spool - was.spool};
}

const struct tl_interval *
tl_history_at (const struct tl_history *history, unsigned i)
{
  uint64_t at = i;

  if (history->count > TL_INTERVALS)
    at += history->count - TL_INTERVALS;
  return at < history->count ? &history->ring[at % TL_INTERVALS] : NULL;
}
