/* What the programs for persistent reservations print.  Pure.  Each function
 * returns false if the answer is incomplete or has an unknown form, and then
 * leaves its result unchanged.
 */
#ifndef TWINLOG_CLIENT_DISKS_ANSWERS_H
#define TWINLOG_CLIENT_DISKS_ANSWERS_H

#include "disks/disks.h"

#include <stddef.h>

/* SCSI's READ KEYS sets OWN, PEER and STRANGER of FACTS, and READ RESERVATION
 * sets HOLDER.  Each gives the disk's count of changes to its keys.
 */
typedef bool answer_parser (const char *text, struct reservation_keys keys,
                            struct tl_keys_facts *facts, uint32_t *generation);

answer_parser answer_sg_keys;      /* sg_persist -HHH --read-keys */
answer_parser answer_sg_holder;    /* sg_persist -HHH --read-reservation */
answer_parser answer_mpath_keys;   /* mpathpersist --read-keys */
answer_parser answer_mpath_holder; /* mpathpersist --read-reservation */

/* sg_persist -H --report-capabilities.  A disk need not list its types. */
bool answer_sg_capable (const char *text, bool *capable);

/* multipathd show config: does it keep the keys of mpathpersist? */
bool answer_mpath_key_file (const char *text);

/* nvme resv-report --raw-binary, with or without --eds: all of FACTS. */
bool answer_nvme_report (const void *data, size_t length, bool extended,
                         struct reservation_keys keys,
                         struct tl_keys_facts *facts);

/* nvme id-ns --raw-binary */
bool answer_nvme_capable (const void *data, size_t length, bool *capable);

#endif
