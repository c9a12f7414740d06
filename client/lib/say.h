/* Messages for people.  Any thread. */
#ifndef TWINLOG_CLIENT_LIB_SAY_H
#define TWINLOG_CLIENT_LIB_SAY_H

#include <stddef.h>

/* Put what went wrong into ERROR, in one line; RESULT is returned. */
int command_explain (int result, char *error, size_t error_size,
                     const char *format, ...)
    __attribute__ ((format (printf, 4, 5)));

/* Copy TEXT, which came from outside, without its control characters. */
const char *control_clean (const char *text, char *buffer, size_t size);

#endif
