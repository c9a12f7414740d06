/* The volume that a user means, without its name or by the name of its pool. */
#ifndef TWINLOG_CLIENT_NAMES_H
#define TWINLOG_CLIENT_NAMES_H

#include <jansson.h>

#define NAMES_ERROR 512

/* The first line of a file of twinlog setup continues with "GUID (POOL)". */
#define NAMES_HEAD "# For the pool with GUID "

/* This machine's only volume, whether or not its node runs; valid until the
 * next call.  Otherwise NULL, and ERROR lists the volumes.
 */
const char *names_only_volume (char error[NAMES_ERROR]);

/* A new array with the names of the pools that VOLUME's agent remembers. */
json_t *names_pools (const char *volume);

/* The volume whose agent remembers POOL, or NULL; valid until the next call. */
const char *names_volume_of (const char *pool);

/* The same for a volume whose VOLUME.pools exists, but cannot be read. */
const char *names_unreadable (void);

/* Does this machine have a volume NAME, whether or not its node runs? */
bool names_is_volume (const char *name);

/* The volume that WORD means on a command line.  That is WORD itself, the same
 * pointer, unless it is no volume but the pool of one.  NULL with ERROR if
 * several volumes have such a pool.  The result stays valid.
 */
const char *names_resolve (const char *word, char *error, size_t error_size);

/* No node of NAME was reached.  Replace ERROR if this machine has only other
 * volumes.
 */
void names_explain (const char *name, char *error, size_t error_size);

#endif
