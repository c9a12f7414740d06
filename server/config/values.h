/* The table of parameters: their words, and what each takes for a value.
 * Internal to the parameters.
 */
#ifndef TWINLOG_CONFIG_VALUES_H
#define TWINLOG_CONFIG_VALUES_H

#include "config/parameters.h"

struct tl_parameter {
  const char *key;
  /* Take the text of a value, which lives as long as P does, and fill in the
   * field of P.  NULL, or what is allowed, to be read after "KEY=VALUE: "; it
   * may be in SPACE.
   */
  const char *(*parse) (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size);
  bool required;
  bool command; /* for a shell, whose quotes it keeps */
  bool several; /* given again, it adds to what there is */
};

extern const struct tl_parameter tl_parameter_table[TL_KEYS];

/* Put one line into ERROR.  Returns -1. */
int tl_refuse (char *error, size_t error_size, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
