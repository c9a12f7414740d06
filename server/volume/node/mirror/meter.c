#include "node/mirror/meter.h"

#include <sys/param.h>

#define SECOND 1000000

/* A sample costs three system calls.  Samples are a multiple of SAMPLE_SENDS
 * apart, which is odd because large and small sends may alternate.  They are
 * also at least so many bytes apart, and so much time on the wire.
 */
#define SAMPLE_SENDS 3
#define SAMPLE_BYTES (128u << 10)
#define SAMPLE_TIME 2000

/* A measurement ends at this busy time or at this many bytes.  The kernel
 * counts the time in its ticks, of up to 10 ms.
 */
#define ENOUGH_TIME 40000
#define ENOUGH_BYTES (64u << 20)

/* The rate is the best of the last 4 to 8 measurements, because a busy machine
 * makes a link look slow at times.  It is unknown during TCP's slow start.
 */
#define MEASUREMENTS 4
#define FIRST 3

/* Compressed traffic that does not fill the link does not show its rate.  So
 * one measurement is made without compression, at growing intervals.
 */
#define PROBE_FIRST 4
#define PROBE_MOST 64

/* A smaller backlog is no queue.  Neither is the data that is in flight for a
 * round trip and a half, plus the time that network cards delay interrupts.
 */
#define QUEUE_BYTES (40u << 10)
#define INTERRUPT_TIME 100

/* Whole writes get a window of what the link carries in two round trips and
 * SLACK, the time that the nodes may take to refill it.
 */
#define SLACK 1500         /* microseconds */
#define LEAST (192u << 10) /* bytes on the wire */

static uint64_t
best_rate (const struct tl_meter *meter)
{
  return meter->best[0] > meter->best[1] ? meter->best[0] : meter->best[1];
}

/* Bytes that the link carries in TIME. */
static uint64_t
carried (const struct tl_meter *meter, uint64_t time)
{
  return best_rate (meter) / 1000 * time / 1000;
}

bool
tl_meter_sent (struct tl_meter *meter, uint64_t bytes, uint64_t saved)
{
  meter->last = bytes;
  meter->bytes += bytes;
  meter->saved += saved;
  meter->blocked |= bytes == 0;
  return ++meter->sends % SAMPLE_SENDS == 0 && meter->bytes >= SAMPLE_BYTES &&
         meter->bytes >= carried (meter, SAMPLE_TIME);
}

static void
count_backlog (struct tl_meter *meter, const struct tl_tcp *tcp)
{
  uint64_t flying = carried (meter, tcp->round_trip * 3 / 2 + INTERRUPT_TIME);

  meter->samples++;
  meter->queued +=
      meter->blocked || (tcp->backlog >= QUEUE_BYTES && tcp->backlog > flying);
  meter->overlapped +=
      meter->blocked || tcp->backlog > meter->last + meter->last / 4;
  meter->bytes = 0;
  meter->blocked = false;
}

/* A MASKED rate is only a lower bound, and does not replace older rates. */
static void
add_rate (struct tl_meter *meter, uint64_t rate, bool masked)
{
  if (masked)
    meter->masked++;
  else {
    if (!meter->limits)
      meter->probe = PROBE_FIRST;
    else if (meter->probe < PROBE_MOST)
      meter->probe *= 2;
    meter->masked = 0;
    if (meter->measurements++ == MEASUREMENTS) {
      meter->measurements = 1;
      meter->best[1] = meter->best[0];
      meter->best[0] = 0;
    }
  }
  if (rate > meter->best[0])
    meter->best[0] = rate;
  if (meter->best[1] || meter->measurements >= FIRST)
    meter->rate = best_rate (meter);
  meter->probes = meter->masked >= meter->probe;
}

static uint64_t
whole_window (const struct tl_meter *meter)
{
  uint64_t time = 2 * meter->first.tcp.round_trip + SLACK;

  return MAX (meter->rate / 1000 * time / 1000, LEAST);
}

/* Both return true if the writes have filled the link. */
static bool
measure_whole (struct tl_meter *meter, uint64_t bytes, uint64_t busy,
               uint64_t length, bool peer_is_quick)
{
  /* A slow peer causes a backlog too, because its kernel delays its ACKs. */
  bool queued = 2 * meter->queued > meter->samples && peer_is_quick;
  bool outruns, full;

  add_rate (meter, bytes * SECOND / (busy > 1000 ? busy : 1000),
            meter->saved && !queued);
  /* Compression may remove the queue that was the reason for it. */
  outruns = meter->saved && bytes + meter->saved > carried (meter, length);
  meter->limits = meter->rate && (queued || outruns);
  meter->overlaps = (queued && 2 * meter->overlapped >= meter->samples) ||
                    (outruns && meter->overlaps);
  full = meter->rate && queued && bytes >= carried (meter, length) * 3 / 4;
  meter->fit.left = 0;
  if (full && meter->overlaps && !meter->probes)
    tl_fit_whole (&meter->fit, bytes * SECOND / MAX (length, 1), meter->rate,
                  whole_window (meter));
  return full;
}

/* Pieces wait in their window instead of the socket, so they show neither the
 * rate nor a queue.  Once they no longer fill a link of the known rate, whole
 * writes must show what has changed.
 */
static bool
measure_pieces (struct tl_meter *meter, uint64_t bytes, uint64_t busy,
                uint64_t length, bool peer_is_quick)
{
  uint64_t most = carried (meter, length);
  bool full =
      bytes >= most * 3 / 4 && bytes <= most * 5 / 4 && busy >= length * 3 / 4;

  tl_fit_pieces (&meter->fit, bytes * SECOND / MAX (length, 1), full,
                 whole_window (meter));
  return full && peer_is_quick;
}

static struct tl_measured
measure (struct tl_meter *meter, const struct tl_sample *last)
{
  const struct tl_sample *first = &meter->first;
  uint64_t length = last->now - first->now;
  uint64_t busy = last->tcp.busy - first->tcp.busy;
  uint64_t bytes = last->tcp.acked - first->tcp.acked;
  uint64_t link_wait = last->link_wait - first->link_wait;
  uint64_t peer_wait = last->peer_wait - first->peer_wait;
  bool peer_is_quick = link_wait >= 2 * peer_wait;
  bool full = meter->fitted
                  ? measure_pieces (meter, bytes, busy, length, peer_is_quick)
                  : measure_whole (meter, bytes, busy, length, peer_is_quick);

  meter->gain = bytes ? 100 * meter->saved / bytes : 0;
  return (struct tl_measured){.end = last->now,
                              .length = length,
                              .bytes = bytes,
                              .saturated = full && link_wait && !meter->resync};
}

bool
tl_meter_sample (struct tl_meter *meter, const struct tl_sample *sample,
                 struct tl_measured *measured)
{
  const struct tl_tcp *was = &meter->first.tcp, *is = &sample->tcp;
  /* The counters fall when a path is added or lost. */
  bool valid =
      meter->first.now && is->busy >= was->busy && is->acked >= was->acked;

  count_backlog (meter, is);
  if (valid) {
    if (is->busy - was->busy < ENOUGH_TIME &&
        is->acked - was->acked < ENOUGH_BYTES)
      return false;
    *measured = measure (meter, sample);
  }
  meter->first = *sample;
  meter->samples = meter->queued = meter->overlapped = 0;
  meter->saved = 0;
  meter->resync = meter->fitted = false;
  return valid;
}

uint64_t
tl_meter_window (const struct tl_meter *meter)
{
  if (!meter->limits)
    return UINT64_MAX;
  return (meter->fit.left ? meter->fit.window : whole_window (meter)) *
         (100 + meter->gain) / 100;
}

uint64_t
tl_meter_piece (const struct tl_meter *meter)
{
  return meter->fit.left ? tl_meter_window (meter) / TL_FIT_PIECES : 0;
}
