/* The intent logs of datasets that nobody mounts: rules Z1 and Z2 of
 * twinlog-agent(7).  Pure.
 */
#ifndef TWINLOG_RULES_REPLAY_H
#define TWINLOG_RULES_REPLAY_H

struct tl_dataset {
  bool zvol, mounted, readonly;
  bool encrypted;
  bool locked;    /* its key is not loaded */
  bool hidden;    /* volmode=none */
  bool unlogged;  /* sync=disabled */
  bool receiving; /* a receive is incomplete */
  bool replayed;  /* known, since the import */
  bool exported;  /* before the import, and ZFS has refused no offline since */
  bool stale;     /* its header may describe a log that was dropped */
};

enum tl_replay {
  TL_REPLAY_DONE,
  TL_REPLAY_MOUNT,
  TL_REPLAY_RESET,   /* the header; this replays too */
  TL_REPLAY_BLOCKED, /* the log cannot be replayed now */
  TL_REPLAY_STALE,   /* the header cannot be reset now */
};

enum tl_replay tl_replay_next (const struct tl_dataset *dataset);

/* Can the header be reset now? */
bool tl_replay_can_reset (const struct tl_dataset *dataset);

/* The log was dropped.  Can DATASET have missed every replay since the import
 * before, and get synchronous writes later?
 */
bool tl_replay_may_be_stale (const struct tl_dataset *dataset);

#endif
