/* Is a partition still where this machine's kernel has it?  Rule A10 of
 * twinlog-views(7).  These functions wait for the disk.  One thread.
 */
#ifndef TWINLOG_ARBITER_TABLE_H
#define TWINLOG_ARBITER_TABLE_H

#include <errno.h>
#include <sys/types.h>

/* Results, beside 0 (it is, or it is no partition) and the disk's errors. */
#define TABLE_MOVED EREMCHG
#define TABLE_DAMAGED EUCLEAN  /* a protective MBR without a valid GPT */
#define TABLE_UNCHECKED EACCES /* this process cannot open the whole disk */
#define TABLE_NO_HELPER ECONNREFUSED

/* Where twinlog-unit answers for a volume.  A request is a dev_t, and the reply
 * is the int of table_compare.  The helper outlives an upgrade of the package.
 */
#define TABLE_SOCKET "/run/twinlog-%s.tables"

int table_compare (dev_t partition);

/* A connection to the helper at PATH, or -1 with errno. */
int table_connect (const char *path);

/* The same as table_compare for the file FD, if necessary through the helper.
 */
int table_check (int fd, const char *volume);

#endif
