/* Kernel modules. */
#ifndef TWINLOG_LIB_MODULE_H
#define TWINLOG_LIB_MODULE_H

#include <stdint.h>

/* Load the module NAME, unless it is blacklisted.  Does the kernel have it now?
 * For a user other than root: is it installed?  LIMIT is in milliseconds.
 */
bool module_load (const char *name, int64_t limit);

#endif
