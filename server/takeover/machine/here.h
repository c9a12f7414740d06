/* What the Linux implementation of machine.h knows of its process. */
#ifndef TWINLOG_MACHINE_HERE_H
#define TWINLOG_MACHINE_HERE_H

#include "machine/machine.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "query/in_force.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include <poll.h>

struct here {
  struct options options;
  struct in_force settings;
  char log_device[DISK_PATH_SIZE];
  bool plain_device; /* LOG_DEVICE is nbd-client's */
};

extern struct here here;

/* A ZFS command, within --timeout. */
static inline struct run
patient (const char *const *argv)
{
  return (struct run){
      .argv = argv, .limit = here.options.timeout, .patient = true};
}

/* ZFS runs exportfs, which would wait for a name server that is away.  True if
 * nobody needs its result, because twinlog-nfs has yet to start.
 */
bool services_export_later (void);

/* RUN is cleared. */
static inline struct outcome
outcome_of (struct run *run)
{
  struct outcome outcome = {run->status, ""};

  snprintf (outcome.text, sizeof outcome.text, "%s", run->output);
  run_clear (run);
  return outcome;
}

static inline bool
is (const char *field, const char *word)
{
  return strcmp (field, word) == 0;
}

/* keys.c: load the keys for ORDER, also from files in the datasets that are
 * wanted in ALL.  FAILED gets the roots whose key file or URL has failed.
 * False: a key file may become readable once other datasets are mounted.
 */
struct file_systems;
enum keys_round {
  KEYS_ONCE,
  KEYS_FIRST, /* a key file that fails is not reported yet */
  KEYS_SECOND /* only key files */
};
bool keys_load (const struct mount_order *order, const struct file_systems *all,
                enum keys_round round, FILE *failed, char *missing);

/* datasets.c: rule Z2, for those of NAMES that are about to be mounted.  False:
 * they must wait, for the logs, a move or the listing.
 */
bool datasets_reset_stale (const char *pool, const char *names);

/* Does import -m free the first block of each log, and erase its header? */
enum tl_fact datasets_import_frees_logs (void);

/* import.c: the vdevs of the pools that are not imported, with paths and GUIDs.
 */
struct outcome import_list (const struct import_order *order,
                            struct listing *listing);

/* blank_log.c: PATH leads to an empty device with the label of this LEAF of
 * POOL.  The result is its descriptor, or -1 with errno.
 */
int blank_log_open (const char *path, uint64_t pool, uint64_t leaf);
void blank_log_close (const char *path, int device);

/* mounts.c: has POINT a file?  Mounts below it leave empty directories. */
bool mounts_would_hide (const char *point);

/* mounts_remote.c: neither looks at a mountpoint itself. */
unsigned mounts_count_at (const char *point);
void mounts_detach_remote (const struct file_systems *all);

/* Run SCRIPT with its arguments in a mount namespace of its own.  As a slave,
 * that keeps no mount that the machine removes.
 */
#define IN_PRIVATE(script, ...)                                                \
  WORDS ("unshare", "--mount", "--propagation", "slave", "sh", "-c", (script), \
         "sh", __VA_ARGS__)

/* For such a script; the mode follows.  Without mount.zfs, any mountpoint= and
 * canmount= will do.
 */
#define MOUNT_ON_TMP "mount -n -i -t zfs \"$1\" /tmp -o "

/* A repair fails again and again, and must not keep its job waiting. */
#define REPAIR_LIMIT 20000 /* milliseconds */

/* flock with OPERATION.  FD, or -1 with errno after FD has been closed. */
[[nodiscard]] int lock_within (int fd, int operation, int64_t limit);

/* Z4: scrubs and resilvers yield until the result, a lock or -1, is passed to
 * scan_time_restore, or the process ends.
 */
int scan_time_lower (void);
void scan_time_restore (int lock);

/* In a new job: a command must notice the watcher's death. */
void listener_close (void);

/* Close the connections to the node: all, and that of machine_node. */
void jobs_close (void);
void node_close (void);

/* The caller's loop goes on, so a reset that it prepared was cancelled. */
void reset_retract (void);

/* Disarm the watchdog.  A signal handler may call this. */
void watchdog_close (void);

/* The nanoseconds for which the kernel threads with one of these PREFIXES have
 * run, or have waited for a CPU.  0 if there is none, or it is not known.
 */
uint64_t kernel_threads_time (const char *const *prefixes);

/* listener.c: what machine_requests would read.  Their number. */
unsigned listener_sockets (struct pollfd fds[REQUESTS_MAX]);

#endif
