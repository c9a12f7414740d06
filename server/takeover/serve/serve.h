/* The services that move with the pools: the floating addresses and the NFS
 * server.  The units that twinlog-serving@.target wants run these functions
 * through twinlog-serve.  An int is an exit status; after a failure, one line
 * is on standard error.
 */
#ifndef TWINLOG_SERVE_SERVE_H
#define TWINLOG_SERVE_SERVE_H

#include "config/serve_address.h"
#include "lib/exit.h"
#include "lib/fact.h"
#include "lib/log.h"
#include "lib/say.h"

#include <limits.h>
#include <net/ethernet.h>
#include <stddef.h>
#include <sys/types.h>

#define SERVE_WHY 1024

/* Exists while an NFS server of ours may run. */
#define SERVE_NFS_RUN "/run/twinlog-nfs"
#define SERVE_NFS_OWNER SERVE_NFS_RUN "/volume" /* a link to its name */

/* Exists while exportfs alone would not export all that is configured. */
#define SERVE_EXPORTS_FAULT SERVE_NFS_RUN "/exports"

#define SERVE_KEYTAB "/etc/krb5.keytab"
#define SERVE_SEVERAL_POOLS                                                    \
  "\"Several pools on one volume\" in twinlog-guide(7)"

#define SERVE_CONNECTIONS "connections" /* in the directory of serve-nfs= */

/* Each has one line in the form of serve-address=. */
#define SERVE_ADDRESS_NOTE "/run/twinlog-%s.address"  /* for the stop */
#define SERVE_ADDRESS_LIST SERVE_ADDRESS_NOTE "-list" /* for the keepers */

struct serve_config {
  const char *file;
  char volume[NAME_MAX + 1]; /* the name of FILE, without .conf */
  struct serve_addresses addresses;
  char nfs[PATH_MAX]; /* empty: NFS is not served */
};

/* ---- config.c ---- */

/* Read serve-address= and serve-nfs= only, so that a mistake in another line
 * does not stop a takeover.  False: WHY says what is wrong.
 */
bool serve_configure (struct serve_config *config, const char *file,
                      char why[SERVE_WHY]);

/* The same from root's record of the last usable FILE; false without one. */
bool serve_recall (struct serve_config *config, const char *file);

/* False with errno, and then LIST is unchanged. */
bool serve_list_load (struct serve_addresses *list, const char *path);

/* Atomically.  Unless CREATE, PATH must exist, so that no stop is undone. False
 * with errno.
 */
bool serve_list_store (const struct serve_addresses *list, const char *path,
                       bool create);

/* Update CONFIG to the addresses of the last start or reload, if they are
 * served. */
void serve_refresh (struct serve_config *config);

/* Find a file in DIRECTORY, other than that of the volume EXCEPT, that has
 * serve-nfs=.  EXCEPT may be NULL.
 */
bool serve_find_nfs (const char *directory, const char *except,
                     char file[PATH_MAX]);

#define serve_complain command_complain

/* Replace the contents of PATH, or create it.  False with errno. */
bool serve_write (const char *path, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* The same atomically, for a file in /run.  A failure leaves the old file. */
void serve_publish (const char *path, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* ---- settings.c ---- */

bool serve_find_program (const char *program, char file[PATH_MAX]);

/* Read nfs.conf once for this process, or AGAIN.  The status of nfsconf. */
int serve_settings_read (bool again);

/* NAME is "SECTION KEY".  Valid until the next call.  The second function turns
 * each word for yes or no into "y" or "n".
 */
const char *serve_setting (const char *name, const char *preset);
const char *serve_switch (const char *name, const char *preset);

/* The path of etab or rmtab, as host_path returns it. */
const char *serve_nfs_table (const char *name);

/* False only if nfs.conf turns NFSv3 off. */
bool serve_nfs_has_v3 (void);
bool serve_nfs_has_v4 (void);

/* 0 without TCP, or with an unknown name. */
uint16_t serve_nfs_port (void);
bool serve_nfs_would_listen (const struct serve_address *address);

/* ---- nfs_v42.c ---- */

/* This file in STATE, the directory of serve-nfs=, turns NFSv4.2 off for both
 * machines at once, unless nfs.conf has that version.  STATE may be NULL.
 */
#define SERVE_NO_V42 "no-nfs-4.2"
bool serve_nfs_has_v42 (const char *state);

/* In the kernel's server, whoever has started it. */
enum serve_v42 {
  SERVE_V42_STOPPED,
  SERVE_V42_OFF,
  SERVE_V42_USED,
  SERVE_V42_UNKNOWN, /* in the grace period, or without 4.1 to replace it */
  SERVE_V42_UNUSED,
};

enum serve_v42 serve_nfs_v42_use (void);

/* A mount keeps its version.  So if a client has mounted 4.2 before that file
 * has taken effect, remove the file.
 */
void serve_nfs_keep_v42 (const char *state);

/* ---- check.c ---- */

#define SERVE_ALREADY_HAS                                                      \
  "%s: serve-address: this machine already has %s; choose an unused address, " \
  "or remove it from the network configuration"

/* PARTIAL: the clients of other addresses would be served. */
typedef void serve_problem (void *opaque, const char *line, bool partial);

/* Call PROBLEM with one line for each reason why the services that FILE
 * configures could not start on this machine.  Changes nothing, and does not
 * touch the pool.  Returns the number of problems.
 */
unsigned serve_check (const char *file, serve_problem *problem, void *opaque);
unsigned serve_check_config (const struct serve_config *config,
                             serve_problem *problem, void *opaque);

/* The part of these checks that a start needs.  Complains about the first
 * problem that is not partial.
 */
int serve_can_start (const struct serve_config *config);
int serve_can_start_nfs (const struct serve_config *config);

/* The same for a reload from the addresses BEFORE: each new one must be usable.
 */
int serve_can_change (const struct serve_config *config,
                      const struct serve_addresses *before);

/* ---- network.c ---- */

/* Does this machine have ADDRESS, although the unit has not added it? */
bool serve_address_is_taken (const struct serve_config *config,
                             const struct serve_address *address);

/* A TCP connection to this machine's address AT. */
enum tl_fact serve_accepts (union serve_socket at, uint16_t port);

/* On its local socket, which no firewall covers. */
bool serve_rpcbind_listens (void);

/* The IFF_ flags of the address's interface, or -1. */
int serve_link_flags (const struct serve_address *address);

/* IP may be NULL, or of any family. */
bool serve_address_is (const struct serve_address *address,
                       const union serve_socket *ip);

/* Does an interface of this machine have ADDRESS? */
bool serve_address_is_here (const struct serve_address *address);

/* How many of LIST does this machine have? */
unsigned serve_count_here (const struct serve_addresses *list);

/* ---- carrier.c ---- */

/* TL_NO if INTERFACE is down or has no carrier, or if it has physical ports
 * below it and none works.  TL_UNKNOWN: it is not in sysfs.  This never waits.
 */
enum tl_fact serve_carrier (const char *interface);

/* ---- reload.c: for root; a machine that does not serve is left alone ---- */

/* Would serve_reload accept FILE?  Changes nothing. */
int serve_can_reload (const char *file);

/* Give the keeper the addresses of FILE, and wait for the result. */
int serve_reload (const char *file);

/* ---- address.c, keeper_loop.c, packets.c ---- */

int serve_address_start (const struct serve_config *config);

/* Remove the addresses that were added, whatever the file says by now. */
int serve_address_stop (const struct serve_config *config);

/* 0, or an error of libnl. */
int serve_address_add (const struct serve_address *address);
int serve_address_remove (const struct serve_address *address);

/* Repeat the announcements, restore lost addresses, give way to another machine
 * after a standstill, and follow reloads.  Runs until it is killed or the open
 * file NOTE is deleted.  OURS is the content of NOTE.
 */
void serve_keep (const struct serve_config *config,
                 const struct serve_addresses *ours, int note)
    __attribute__ ((noreturn));

/* Tell the neighbours that ADDRESS is on this machine.  False with errno. */
bool serve_announce (const struct serve_address *address);

/* Ask whether another machine has ADDRESS.  False with errno. */
bool serve_probe (const struct serve_address *address);

/* A socket for serve_hear; -1 if the interface cannot announce or probe. */
int serve_listen (const struct serve_address *address);

/* What another machine has said about an address. */
enum serve_heard { SERVE_HEARD_NOTHING, SERVE_HEARD_PROBE, SERVE_HEARD_CLAIM };

/* Read one packet. */
enum serve_heard serve_hear (const struct serve_address *address, int listener);

/* Make CLIENT notice that its TCP connection to SERVER is gone.  False with
 * errno.
 */
bool serve_tickle (const union serve_socket *server,
                   const union serve_socket *client);

/* ---- nfs.c, nfs_state.c, nfs_place.c, nfs_clients.c, stock.c ---- */

/* Stop the distribution's server now, instead of during a takeover. */
int serve_nfs_prepare (const struct serve_config *config);

int serve_nfs_start (const struct serve_config *config);

/* Run after the service manager has ended the daemons of the start. */
int serve_nfs_stop (const struct serve_config *config);

/* Create the directories of serve-nfs=, and queue the NFSv3 lock holders for
 * their notification.  If that is full or unusable, this happens in RAM.
 */
int serve_state_prepare (const struct serve_config *config);

/* Move the state from the pool to RAM, or back.  The daemons must not run. */
int serve_state_move (const struct serve_config *config);

/* Note for the keeper whether the state can be on the pool. */
void serve_state_measure (const struct serve_config *config);

/* The directory that has the state now, or -1. */
int serve_state_open (const struct serve_config *config);

/* Keep a second link to the record of each NFSv3 lock holder. */
void serve_state_remember (int directory);

/* Drop those links, for hosts that have had their time to reclaim. */
void serve_state_forget (int directory);

/* Enter a mount namespace that has the state in SERVE_NFS_RUN/cld and
 * SERVE_NFS_RUN/statd.  False with errno.
 */
bool serve_state_mount (const struct serve_config *config);

/* Wait for an address, call the clients back, and then keep the state current.
 * NOTIFY: a grace period of NFSv3 has begun.  Runs until it is killed.
 */
void serve_clients (const struct serve_config *config, bool notify)
    __attribute__ ((noreturn));

/* The distribution's units that run the same daemons. */
#define SERVE_STOCK_UNITS                                                      \
  "nfs-server.service", "nfs-mountd.service", "nfs-idmapd.service",            \
      "nfsdcld.service", "rpc-statd.service", "rpc-statd-notify.service"
#define SERVE_STOCK_DROP_IN "twinlog.conf"

/* From the first change of twinlog setup until the handover, the stock server
 * may run.  A generator cannot rely on /var.
 */
#define SERVE_PENDING "/etc/twinlog/%s.pending"
bool serve_is_pending (const char *volume);
bool serve_end_pending (const char *volume); /* false with errno */

/* If a file in CONFIGURATION has serve-nfs=, write drop-ins into OUTPUT that
 * keep those units from starting.
 */
int serve_generate (const char *configuration, const char *output);

#endif
