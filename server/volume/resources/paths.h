/* The files of a node. */
#ifndef TWINLOG_RESOURCES_PATHS_H
#define TWINLOG_RESOURCES_PATHS_H

#include "file/place.h"

#include "file/file.h"

#include <stddef.h>

/* Make the directory of PATH, mode 0700, where there is none; its parents must
 * exist.  KEY names the parameter in the error line.  1 if it was made, 0 if
 * it was there, or -1.
 */
int tl_path_make_parent (const char *key, const char *path, char *error,
                         size_t error_size);

/* Remove the directory of PATH, if it is empty. */
void tl_path_remove_parent (const char *path);

/* Can files be written beside PATH?  Tries it.  0, or -1 with one line. */
int tl_path_check_writable (const char *key, const char *path, char *error,
                            size_t error_size);

/* Its test, with only the cause in WHY. */
int tl_path_try_beside (const char *path, char why[TL_WHY]);

#endif
