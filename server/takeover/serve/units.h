/* The units that twinlog-serving@VOLUME.target wants.  NFS clients never wait
 * for a unit that the site has added, unless the NFS server needs that unit.
 */
#ifndef TWINLOG_SERVE_UNITS_H
#define TWINLOG_SERVE_UNITS_H

#include "lib/fact.h"

#include <stdint.h>

#define UNIT_NAME_SIZE 320
#define UNIT_LIMIT 180000 /* milliseconds for a start or a stop */

/* Bits, so that they can form a set. */
enum unit_kind {
  UNIT_ADDRESS = 1 << 0,
  UNIT_NFS = 1 << 1,
  UNIT_NEEDED = 1 << 2, /* by the NFS server, according to its ordering */
  UNIT_MOUNT = 1 << 3,  /* any other mount, which may still be exported */
  UNIT_ADDED = 1 << 4,
};

enum unit_state {
  UNIT_ACTIVE = 1 << 0,
  UNIT_CHANGING = 1 << 1, /* it starts or stops, or is about to */
  UNIT_FAILED = 1 << 2,
  UNIT_STOPPED = 1 << 3,
  UNIT_DONE = 1 << 4, /* it has run once, or a condition has skipped it */
};

struct unit {
  char name[UNIT_NAME_SIZE];
  enum unit_kind kind;
  enum unit_state state; /* only known if the site has added any unit */
  bool oneshot;
  char *before; /* names, each between blanks */
};

struct units {
  struct unit *at; /* in the order of their starts */
  unsigned n;
};

/* ---- units_list.c ---- */

/* False, with an empty list, if systemd does not tell. */
bool units_list (const char *volume, struct units *units);
void units_clear (struct units *units);

/* Has the target been started again while its stop still runs? */
bool units_stop_is_cancelled (const char *volume);

/* Is UNIT ordered before a unit of one of these KINDS and STATES? */
bool units_precedes (const struct units *units, const struct unit *unit,
                     unsigned kinds, unsigned states);

/* The first line of systemctl's TEXT, between blanks; to be freed. */
char *units_names_in (const char *text);

/* ---- units_stopped.c: both functions are true in doubt ---- */

/* Set only VOLUME, and free NAMES.  systemd is asked once, when necessary. */
struct stopped_units {
  const char *volume;
  char *names; /* each between blanks */
  bool added;  /* the site has added a unit other than a timer */
  bool unknown;
};

/* Is the process with this name and this /proc/PID/cgroup gone after a stop of
 * the target, or one of twinlog's own?
 */
bool units_may_stop (struct stopped_units *units, const char *comm,
                     const char *groups);

/* Could the stop remove a mount, or a device such as a loop or a mapping? */
bool units_may_release (struct stopped_units *units);

/* ---- units.c ---- */

/* Start all.  Only NFS and the address are awaited, and decide the result. */
bool units_start (const char *volume);

/* Stop all, and await them.  The address goes at once.  A new start of the
 * target ends this. */
bool units_stop (const char *volume);

/* Stop the added services while NFS is still served, and kill them after LIMIT.
 * TL_NO: one is still stopping.  TL_UNKNOWN: systemctl has failed.
 */
enum tl_fact units_stop_added (const char *volume, int64_t limit);

/* Stop all other units, without waiting for such a service. */
bool units_stop_rest (const char *volume);

#endif
