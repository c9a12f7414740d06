/* The data that twinlog-sim --files adds to data.h. */
#ifndef TWINLOG_SIM_MACHINES_FILES_DATA_H
#define TWINLOG_SIM_MACHINES_FILES_DATA_H

#include "../parts.h"
#include "rules/write_through.h"

#define POOLS 2
#define SLOGS 4 /* of one pool; each interrupted renewal leaves one more */

/* The log devices of a pool, on its disks or in a kernel: zpool.c */
struct slogs {
  struct slog {
    unsigned id; /* 0: the slot is free */
    enum tl_log_state state;
    bool temporary; /* offline -t or -ft */
    bool faulted;   /* offline -f, which hides the state */
    bool refused; /* it has failed for a refused write, and is listed as FAULTED
                   */
    bool noted;
    bool parked; /* an operator took it offline */
    bool typed;  /* an operator's online or offline -t has made it needed */
    bool rushed; /* ... outside of write-through, which is not crash-safe */
    uint64_t added_at;
  } of[SLOGS];
  unsigned removed;   /* the id of the last one */
  bool removed_noted; /* the note still names that log */
};

/* Acknowledged writes that no transaction group has committed: files.c */
struct intent {
  unsigned slog;  /* that has some of them; 0: none */
  uint64_t index; /* of the version of its last block */
  bool rushed;    /* as that log was */
  bool on_disks;  /* the ZIL on the pool's own disks has some */
  bool given_up;  /* their loss was accepted */
};

/* The sectors of a pool's partition of the volume. */
enum log_sector { LOG_IDLE, LOG_LABEL, LOG_PROBE, LOG_BLOCK };

/* The write that a pool has outstanding on the volume: device.c */
struct log_write {
  enum log_sector sector;
  unsigned slog;
  uint64_t import, txg; /* at its start */
  struct op *op;
  uint32_t version;
};

/* A zpool command for a log.  It continues if its caller dies. */
struct zpool {
  bool runs;
  unsigned pool, slog;
  bool onlines;
  bool opens;  /* it waits for its write to the device ... */
  bool failed; /* ... which was refused */
};

enum caller { BY_AGENT, BY_HAND, CALLERS };

#endif
