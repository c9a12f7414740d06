/* Small files in /run with one KEY=VALUE a line: a node's registration, and
 * root's record of its settings.  Any thread.
 */
#ifndef TWINLOG_LIB_RECORD_H
#define TWINLOG_LIB_RECORD_H

#include <stddef.h>

#define RECORD_FORMAT "format=1\n"
#define RECORD_OF_SETTINGS "/run/twinlog-%s.settings"

/* The text of FD, which is closed; to be freed.  NULL if it is no record. */
char *record_load (int fd);

/* The same for root's record of VOLUME, unless another user could change it. */
char *record_of_settings (const char *volume);

/* The configuration FILE in root's record of the node at CONTROL. */
bool record_find_file (const char *control, char *file, size_t size);

/* Copy the value of KEY.  False, with an empty VALUE, if RECORD is NULL or the
 * value is missing, empty or too long.
 */
bool record_value (const char *record, const char *key, char *value,
                   size_t size);

#endif
