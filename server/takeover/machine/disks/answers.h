/* What disks and multipathd say about reservations.  Pure.  Each function
 * returns false if the answer is incomplete or has an unknown form, and then
 * leaves its result unchanged.
 */
#ifndef TWINLOG_MACHINE_DISKS_ANSWERS_H
#define TWINLOG_MACHINE_DISKS_ANSWERS_H

#include "machine/disks/disks.h"

#include <stddef.h>

/* "Write exclusive, registrants only" */
#define SCSI_TYPE 5
#define NVME_TYPE 3

/* SCSI's READ KEYS sets OWN, PEER and STRANGER of FACTS, and READ RESERVATION
 * sets HOLDER.  Each gives the disk's count of changes to its keys.
 */
typedef bool answer_parser (const void *data, size_t length,
                            struct reservation_keys keys,
                            struct tl_keys_facts *facts, uint32_t *generation);

answer_parser answer_scsi_keys, answer_scsi_holder;

/* REPORT CAPABILITIES.  A disk need not list its types. */
bool answer_scsi_capable (const void *data, size_t length, bool *capable);

/* MODE SENSE of CACHING_PAGE, with the header of the command of TEN or six
 * bytes: is the write cache on?
 */
#define CACHING_PAGE 8
bool answer_scsi_cache (const void *data, size_t length, bool ten,
                        bool *cached);

/* multipathd show config: does it keep a key for this map? */
bool answer_mpath_key_file (const char *text, const char *wwid);

/* NVMe's Reservation Report: all of FACTS. */
bool answer_nvme_report (const void *data, size_t length, bool extended,
                         struct reservation_keys keys,
                         struct tl_keys_facts *facts);

/* The key of the host ID in such a report, or 0.  ID has 16 bytes if EXTENDED,
 * or else 8.
 */
uint64_t answer_nvme_key_of (const void *data, size_t length, bool extended,
                             const void *id);

#endif
