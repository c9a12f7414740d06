/* The settings with which a write is acknowledged before it is in the log, or
 * is not replayed from there; see twinlog-services(7).  Nothing here
 * changes a setting.
 */
#ifndef TWINLOG_MACHINE_INSPECT_ACKS_H
#define TWINLOG_MACHINE_INSPECT_ACKS_H

#include "config/config.h"

#include <jansson.h>
#include <stdint.h>

#define ACKS_PATIENCE 120000 /* milliseconds, if a person waits */

#define ACKS_PARAMETERS "/sys/module/zfs/parameters/"
#define ACKS_OPTIONS "/etc/modprobe.d/twinlog.conf" /* setup's */
#define ACKS_FALLOCATE "zfs_fallocate_reserve_percent"
#define ACKS_FALLOCATE_DEFAULT "110"

struct acks {
  /* Each is one of these, and ends with the loss that it would close:
   *   ["option", NAME, VALUE, LOSS]             of the ZFS module
   *   ["property", NAME, VALUE, LOSS, DATASET]
   *   ["nfs", "4.2", "off", LOSS, DATASET]
   */
  json_t *changes;

  /* The losses that setup leaves.  The first N_REMEDIES have a remedy, and no
   * setting closes the other.
   */
  json_t *lines;
  size_t n_remedies;

  /* [SERVER, PATH, DATASET] for each LUN and each writable Samba share.
   * DATASET is empty outside the pools.
   */
  json_t *served;
  bool listed; /* ZFS has listed the pools in time; else a line says so */
};

enum { CHANGE_NAME = 1, CHANGE_VALUE, CHANGE_LOSS, CHANGE_DATASET };

/* Of this machine and of the imported POOLS, an array of names.  A pair without
 * takeover= has no setup, and so gets lines instead of changes.  CONFIG may be
 * NULL.
 */
struct acks acks_find (const struct tl_node_config *config, const json_t *pools,
                       int64_t limit);
void acks_clear (struct acks *acks);

/* ---- acks_report.c ---- */

struct inspection;
struct subject;

/* Add the findings, and as many lines as a report has room for, to the
 * inspection INTO.  The pools are left out unless this machine SERVES them.
 */
void acks_inspect (const struct subject *m, bool serves,
                   struct inspection *into);

/* Replace early-ack in the WARNINGS of a verdict by one entry for each
 * setting.  NODE is this node's status.
 */
void acks_expand (const struct tl_node_config *config, const json_t *node,
                  json_t *warnings);

/* Without takeover=: append a sentence for each setting to WARNINGS. */
void acks_warn (const struct tl_node_config *config, json_t *warnings);

#endif
