/* Can spool= be used?  Each int is 0, or -1 with one line in ERROR. */
#ifndef TWINLOG_RESOURCES_SPOOL_PATH_H
#define TWINLOG_RESOURCES_SPOOL_PATH_H

#include "config/config.h"
#include "spool/spool.h"

#define TL_SPOOL_WHY 900 /* bytes of a line; it begins with the path */

#define TL_SPOOL_IN_RAM                                                        \
  "the spool is in RAM (%s) and will not survive a power failure; put it on "  \
  "a disk"

struct tl_spool_config tl_spooling_config (const struct tl_node_config *config,
                                           const char *path);

int tl_spooling_fail (const char *path, const char *problem, char *error,
                      size_t error_size);

/* Is it none of the node's other files? */
int tl_spooling_check_name (const struct tl_node_config *config, char *error,
                            size_t error_size);

/* Do both paths lead to one file, or one block device? */
bool tl_is_same_file (const char *one, const char *other);

/* What would tl_spooling_open refuse, or show as trouble?  IN_USE: the spool=
 * of the node that runs, or NULL.  Changes nothing.
 */
int tl_spooling_check (const struct tl_node_config *config,
                       const struct tl_record *record, const char *in_use,
                       char *error, size_t error_size);

#endif
