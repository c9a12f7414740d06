#include "node/mirror/fit.h"

#include <sys/param.h>

#define LEAST (TL_FIT_PIECES * (12u << 10)) /* bytes of the window */

/* On average, pieces cost bulk one part in COST of its rate.  One percent is
 * too little: their headers and the error of a measurement take that much.
 */
#define COST 64

/* A machine may stall in any measurement.  So each changes the window by one
 * part in STEP at most, and lowers the rate to keep by one part in DECAY.
 */
#define STEP 8
#define DECAY 128

/* At first the window shrinks by whole steps, until the rate has fallen by one
 * part in MISS, in MISSES measurements in a row.
 */
#define MISS 32
#define MISSES 2

/* Pieces hide a link that has become faster, so whole writes are tried again
 * after this many measurements.
 */
#define MEASUREMENTS 128

/* If no window keeps the rate, pieces cost too much CPU time.  They are tried
 * again after this many measurements.
 */
#define REST 32

static uint64_t
within (uint64_t value, uint64_t least, uint64_t most)
{
  return MIN (MAX (value, least), most);
}

void
tl_fit_whole (struct tl_fit *fit, uint64_t through, uint64_t rate,
              uint64_t most)
{
  /* A link that is not quite full is not the limit.  RATE can be a tenth too
   * high.
   */
  if (through < rate - rate / 8)
    return;
  /* From above, so that the search costs bulk nothing. */
  if (fit->window >= most || through > fit->whole + fit->whole / 4) {
    fit->window = most;
    fit->misses = 0;
  }
  fit->whole = MIN (MAX (through, fit->whole - fit->whole / DECAY), rate);
  if (fit->rest)
    fit->rest--;
  else
    fit->left = MEASUREMENTS;
}

void
tl_fit_pieces (struct tl_fit *fit, uint64_t through, bool full, uint64_t most)
{
  uint64_t was = fit->window, least = MAX (was - was / STEP, LEAST);

  /* If a window has filled the link, and no longer does, the client paused. */
  if (!full && fit->left < MEASUREMENTS) {
    fit->left = 0;
    return;
  }
  /* The whole writes may have been measured across a short pause. */
  if (full && through > fit->whole)
    fit->whole += (through - fit->whole) / 4;
  if (fit->misses == MISSES)
    /* While the window is the limit, the rate is proportional to its size. */
    fit->window = within ((was - was / COST) * fit->whole / MAX (through, 1),
                          least, was + was / STEP);
  else if (through < fit->whole - fit->whole / MISS)
    fit->misses++;
  else {
    fit->misses = 0;
    fit->window = least;
  }
  fit->rest = fit->misses == MISSES && fit->window >= most ? REST : 0;
  fit->left = full && fit->left && !fit->rest ? fit->left - 1 : 0;
}
