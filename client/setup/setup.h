/* The parts of `twinlog setup`.  setup/rules/setup.h chooses the steps.  One
 * thread.
 *
 * A function that cannot continue exits with one line.  Nothing is undone,
 * because the next run continues from what exists.
 */
#ifndef TWINLOG_CLIENT_SETUP_SETUP_H
#define TWINLOG_CLIENT_SETUP_SETUP_H

#include "machine/disks/disks.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/line.h"
#include "lib/run.h"
#include "lib/say.h"
#include "query/status.h"
#include "query/volume.h"

#include "lib/exit.h"
#include "setup/rules/setup.h"
#include "config/address.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define SETUP_LIMIT 60000  /* milliseconds for a program or a disk */
#define SETUP_INTERVAL 200 /* milliseconds between two looks */
#define SETUP_PAUSE                                                            \
  "clients pause for seconds, or for the grace period\n(90 s), and lose "      \
  "their locks once, so first stop the programs that hold locks."
#define SETUP_LINE 2048
#define SETUP_DEVICE "/dev/disk/by-id/twinlog-%s"
#define SETUP_UNDO "/etc/twinlog/%s.undo"
#define GIVE_UP(...) exit (command_complain (__VA_ARGS__))

/* Of a configuration file. */
struct setup_lines {
  struct setup_line {
    char *key, *value;
  } *at;
  unsigned n;
};

struct setup_job {
  /* The command line. */
  const char *pool, *peer, *node, *address, *search, *fingerprint;
  const char *hosts; /* or, with the pool, the value for the peer */
  bool nfs, yes, dry_run, no_wait, undo, fenced;
  uint64_t guid;   /* of the pool; 0 until it is given or found */
  int64_t timeout; /* milliseconds */
  struct setup_lines wanted;

  bool compares_sectors; /* zpool add does, unless it is told not to */
  struct scan scan;
  struct labelled *disks;
  bool sought_spares; /* since the scan */
  char volume[TL_NAME_SIZE], file[PATH_MAX];
  char node_unit[128], pools_unit[128];
  bool corrects;            /* FILE exists, and is to be replaced */
  char name[TL_NAME_SIZE];  /* of this node */
  struct setup_lines lines; /* of the file, as it is or will be */
  struct tl_parameters parameters;

  struct tl_setup_facts facts;
  struct tl_record state;
  bool exports; /* the pool is imported, and has NFS exports */
  char other_log[DISK_PATH_SIZE];
  char arbiter_problem[SETUP_LINE];
  json_t *closings; /* the changes of acks_find, as they were listed */
  int lock;         /* a step that outlives this process keeps it */
};

/* ---- lines.c ---- */

/* The lines KEY@NODE of the node that is not NODE. */
const struct tl_side *lines_of_peer (const struct tl_parameters *p,
                                     const char *node);

/* Add KEY, or KEY@NODE unless NODE is NULL, in the order of the parameters. */
void lines_add (struct setup_lines *lines, const char *key, const char *node,
                const char *value);

/* The first value of KEY, for any node; or NULL. */
const char *lines_find (const struct setup_lines *lines, enum tl_key key);

/* NODE is that of KEY@NODE, or NULL for a plain line. */
const char *line_node (const struct setup_line *line);
bool line_is (const struct setup_line *line, enum tl_key key, const char *node);
const char *lines_value (const struct setup_lines *lines, enum tl_key key,
                         const char *node);

bool lines_have_command (const struct setup_lines *lines);
void lines_read (struct setup_lines *lines, const char *file);

/* The pool for which FILE was written; 0 if FILE does not say. */
uint64_t lines_pool (const char *file);

/* The first line of such a file. */
const char *lines_head (const struct setup_job *job);

/* As in the file, and as the command that writes the file on the peer. */
void lines_print (const struct setup_job *job, const char *indent,
                  FILE *stream);
void lines_print_command (const struct setup_job *job);

/* In quotes, if a shell needs them. */
void setup_print_word (const char *prefix, const char *word);

/* ---- act.c ---- */

/* Exits unless the answer is yes. */
void setup_ask (void);

bool setup_exists (const char *path); /* true in doubt */

/* The file appears whole or not at all, and survives a power cut. */
void setup_write (const char *path, const char *text, bool replaces);
void setup_write_pending (struct setup_job *job);

/* Delete the files and empty directories that STEM and a glob PATTERN name, in
 * the order of its braces.
 */
void setup_delete (const char *stem, const char *pattern);

void setup_print_words (const char *indent, const char *const *argv);

/* The command outlives an interruption.  setup_do also prints it, and exits if
 * it fails.
 */
int setup_run (const struct setup_job *job, const char *const *argv);
void setup_do (const struct setup_job *job, const char *const *argv);

/* QUESTION is is-enabled or is-active. */
bool setup_unit_is (const char *question, const char *unit);

/* ---- pool.c ---- */

/* Set GUID, COMPARES_SECTORS and DISKS.  If POOL names no pool but a volume,
 * this also sets VOLUME, and replaces POOL.
 */
void setup_find_pool (struct setup_job *job);

/* The facts from IMPORTED to TAKEN.  If VOLUME is empty and the pool has its
 * log on a volume, this sets VOLUME.
 */
void setup_look_at_pool (struct setup_job *job);

bool setup_is_on_volume (const struct setup_job *job, const char *path);

/* Add the spares and caches that the pool lists, or that have only KEYS, to
 * DISKS.
 */
void setup_add_spares (struct setup_job *job, struct reservation_keys keys);

/* Of the pair, as setup_read_keys has found. */
bool setup_has_key (const struct tl_leaf *leaf);

/* The result is a disk in use that did not answer, or NULL. */
const struct disk *setup_read_keys (struct labelled *pool,
                                    struct reservation_keys keys);
void setup_require_reservations (struct setup_job *job);

/* ---- shelf.c ---- */

/* Add arbiter-disks=, or exit with the places that the user could choose. */
void setup_propose_arbiter (struct setup_job *job);

/* ---- watch.c ---- */

/* Add watch-link= to the proposal, for the floating addresses. */
void setup_propose_watch (struct setup_job *job);

/* Was LINE of OLD proposed for addresses that the command replaces? */
bool setup_watch_is_stale (const struct setup_job *job,
                           const struct setup_lines *old,
                           const struct setup_line *line);

/* ---- latency.c ---- */

/* Add cpu-latency= to a new pair's proposal, or turn it off for a second
 * machine whose node could not start with it.
 */
void setup_propose_latency (struct setup_job *job);
void setup_explain_latency (const struct setup_job *job);

/* ---- network.c ---- */

struct setup_peer {
  char name[TL_NAME_SIZE];   /* empty: not given */
  struct tl_address address; /* port 0: not given */
};

struct setup_peer setup_parse_peer (const char *text);

/* Add the lines listen@, and set NAME if it is empty. */
void setup_propose_link (struct setup_job *job);

/* Add the lines of --address to WANTED. */
void setup_want_address (struct setup_job *job);

/* Set NAME to the only node whose address this machine has. */
void setup_name_by_address (struct setup_job *job,
                            const struct tl_side sides[2]);
void setup_require_addresses (const struct setup_job *job);
void setup_require_unused (const struct tl_node_config *config);

/* ---- claims.c ---- */

/* Exits if another host answers for a floating address. */
void setup_require_unclaimed (const struct tl_node_config *config);

/* ---- propose.c ---- */

/* Set VOLUME to PARAMETERS, from the existing file or as a proposal. */
void setup_configure (struct setup_job *job);

/* The same without a proposal. */
void setup_read_file (struct setup_job *job);

/* ---- look.c ---- */

/* All facts, or only those of the node and its device, or of its files. */
void setup_look (struct setup_job *job);
void setup_look_at_node (struct setup_job *job);
void setup_look_at_state (struct setup_job *job);

/* Run twinlog-arbiter-disk, and set ARBITER_PROBLEM. */
struct run setup_ask_disks (struct setup_job *job, const char *verb,
                            const char *option);

/* Could the node and the services start? */
void setup_require_start (struct setup_job *job);

/* ---- hazards.c ---- */

/* Print what a move of the pool would break.  If any CHANGES remain, this exits
 * for a line of /etc/fstab that would stop the next boot.  With the pool, it
 * sets HOSTS and EXPORTS.
 */
void setup_name_hazards (struct setup_job *job, unsigned changes);

/* ---- losses.c: STEP is TL_SETUP_OPTIONS or TL_SETUP_SETTINGS ---- */

/* Set CLOSINGS and their facts, and print the losses that would remain. */
void setup_find_losses (struct setup_job *job);
void setup_show_closings (const struct setup_job *job, enum tl_setup_step step);
void setup_close_losses (struct setup_job *job, enum tl_setup_step step);
bool setup_restarts_nfs (const struct setup_job *job);

/* For --undo.  NOTE is a local property of DATASET, and may be setup's. */
void setup_undo_property (const struct setup_job *job, const char *note,
                          const char *dataset, const char *value);
void setup_undo_options (const struct setup_job *job);

/* ---- risks.c: after setup_name_hazards ---- */

void setup_name_risks (const struct setup_job *job);

/* ---- pin.c ---- */

/* The option that names this node's key, if it has its own. */
void setup_print_fingerprint (const struct setup_job *job);

/* Store FINGERPRINT for a node that does not run, and has no volume yet. */
void setup_pin (struct setup_job *job);

/* Exits if the node has pinned another key than FINGERPRINT.  Says once if a
 * pin keeps the nodes apart.
 */
void setup_require_pin (const struct setup_job *job);

/* ---- steps.c ---- */

/* The next step.  Exits if that is a refusal. */
enum tl_setup_step setup_next (const struct setup_job *job);
void setup_refuse (const struct setup_job *job, enum tl_setup_step refusal)
    __attribute__ ((noreturn));

void setup_show_step (const struct setup_job *job, const char *indent,
                      enum tl_setup_step step);
/* The pool's file of zfs-mount-generator goes aside, or BACK. */
void setup_move_mount_list (const struct setup_job *job, bool back);

void setup_take_step (struct setup_job *job, enum tl_setup_step step);

/* ---- undo.c and verdict.c: each returns an exit status ---- */

int setup_undo (struct setup_job *job);
int setup_conclude (const struct setup_job *job);

/* ---- nfs_dataset.c: for this value of serve-nfs= only ---- */

#define SETUP_NFS_STATE "/var/lib/twinlog-nfs"

void setup_create_nfs_dataset (const struct setup_job *job, bool only_shown);

/* Unless it has other files. */
void setup_destroy_nfs_dataset (const struct setup_job *job);

#endif
