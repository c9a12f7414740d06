/* The keeper of one floating address.  keeper_loop.c runs all keepers of a
 * volume in one process.  NOW is from clock_since_boot.
 */
#ifndef TWINLOG_SERVE_KEEPER_H
#define TWINLOG_SERVE_KEEPER_H

#include "serve/health.h"
#include "serve/serve.h"

struct keeper {
  struct serve_address address;
  int listener;
  unsigned index; /* of the interface, when LISTENER was opened */
  int flags;      /* of the interface; -1: it does not exist */
  bool carrier;   /* as serve_carrier */
  bool mute;      /* it is no Ethernet interface, and cannot probe */
  struct health_series losses;
  int64_t doubt_until;
  bool dropped;
  bool taken;         /* another machine has answered since the drop */
  unsigned repeats;   /* still to be sent */
  unsigned probes;    /* sent since the last answer */
  unsigned newcomer;  /* turns until its absence is a fault */
  bool foreign;       /* the machine had it before, so it is left alone */
  bool held;          /* it has been on the interface */
  const char *logged; /* the last fault */
};

/* An address that is not here is added once no other machine answers for it. */
void keeper_begin (struct keeper *keeper, const struct serve_address *address,
                   bool foreign);

/* Remove the address.  False if it is still here; KEEPER then stays valid. */
bool keeper_end (struct keeper *keeper);

void keeper_stood_still (struct keeper *keeper);
void keeper_stalled (struct keeper *keeper, int64_t now);

/* Its listener is readable. */
void keeper_hear (struct keeper *keeper, int64_t now);

/* Once a second.  Nothing is added once the open file NOTE is deleted. */
void keeper_turn (struct keeper *keeper, int note, int64_t now);
bool keeper_is_wanted (int note);

/* *FAULT follows the name of the interface; it is NULL if the address is up. */
enum tl_service_state keeper_state (const struct keeper *keeper,
                                    const char **fault);

#endif
