/* twinlog-unit: what root does for a node that runs as a user of its own.
 * All of it is decided by the configuration file, which only root can change.
 *
 * Each function returns an exit status; where that is not 0, one line is on
 * standard error.  One thread.
 */
#ifndef TWINLOG_UNIT_UNIT_H
#define TWINLOG_UNIT_UNIT_H

#include "config/config.h"

#include <pwd.h>

/* Give USER what the node of CONFIG has to open. */
int unit_prepare (const struct tl_node_config *config,
                  const struct passwd *user);

/* Add what a reload of the node, which runs, may have to open. */
int unit_reload (const struct tl_node_config *config,
                 const struct passwd *user);

/* Was the partition PATH lent for the configuration FILE? */
bool unit_has_lent (const char *file, const char *path);

/* Let USER use the partition FD, which the configuration FILE names as PATH. */
int unit_lend_partition (const char *file, const char *path, int fd,
                         const struct passwd *user);

/* Let USER use the partitions of arbiter-disks=, also those that appear later.
 * It only warns of a partition that it cannot lend.
 */
void unit_lend_arbiter (const struct tl_node_config *config,
                        const struct passwd *user);

/* Inside twinlog@.service: load the RDMA modules, and let the unit open their
 * devices.  It only warns of a failure.
 */
void unit_allow_rdma (void);

/* Compare partition tables for the arbiter of VOLUME, which runs as the user
 * NAME.  The process detaches once it listens.
 */
int unit_serve_tables (const char *volume, const char *name);

/* Start that process, unless it runs.  It only warns of a failure. */
void unit_start_tables (const char *volume, const struct passwd *user);

/* Take back what was lent, whatever FILE says by now: all partitions, or those
 * of the arbiter.
 */
int unit_release (const char *file);
int unit_release_arbiter (const char *file);

/* The ExecCondition= of the units of OpenZFS that import all pools of the file
 * CACHE, or of all disks if that is NULL.  0: the unit may run.  1: this
 * function has done its work, without the pools of twinlog-pools.  255: one of
 * those imports has failed.
 */
int unit_import (const char *cache);

/* Become the command of notify=, if it is one for a failover.  TOLD is what the
 * node sent; it is changed.
 */
int unit_failover (const struct tl_node_config *config, char *told);

#endif
