/* What `nbdkit twinlog --help` says of the parameters. */
#ifndef TWINLOG_HELP_H
#define TWINLOG_HELP_H

#include <stddef.h>

void tl_help_write (char *text, size_t size);

#endif
