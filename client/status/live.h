/* The lines below the entries of `twinlog status --watch`, on a terminal: what
 * happens now.
 */
#ifndef TWINLOG_CLIENT_LIVE_H
#define TWINLOG_CLIENT_LIVE_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/* All 0 at first. */
struct live {
  json_t *before; /* the status that was last shown, NULL: none */
  int64_t at;     /* when, milliseconds */
  unsigned lines; /* that stand on the terminal */
};

/* Show what NODE says, a status with histograms, at NOW; once a second, and
 * after live_hide.  A line has at most WIDTH characters.
 */
void live_show (struct live *live, json_t *node, int64_t now, unsigned width,
                FILE *stream);

/* Take the lines away: something else is to be written there. */
void live_hide (struct live *live, FILE *stream);

/* Nothing more is shown.  What stands on the terminal stays. */
void live_end (struct live *live);

#endif
