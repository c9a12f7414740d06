/* The table of parameters: their words, and what each takes for a value.
 * Internal to the parameters.
 */
#ifndef TWINLOG_CONFIG_VALUES_H
#define TWINLOG_CONFIG_VALUES_H

#include "config/parameters.h"

/* Take the text of a value, which lives as long as P does, and fill in the
 * field of P.  NULL, or what is allowed, to be read after "KEY=VALUE: "; it may
 * be in SPACE.
 */
typedef const char *tl_parse (struct tl_parameters *p, const char *text,
                              char *space, size_t space_size);

struct tl_parameter {
  const char *key;
  tl_parse *parse;
  bool required;
  bool command; /* for a shell, whose quotes it keeps */
  bool several; /* given again, it adds to what there is */
};

extern const struct tl_parameter tl_parameter_table[TL_KEYS];

/* machine.c */
tl_parse tl_parse_arbiter_disks, tl_parse_arbiter_timeout, tl_parse_takeover,
    tl_parse_watch_link, tl_parse_serve_address, tl_parse_serve_nfs,
    tl_parse_write_through, tl_parse_log_loss, tl_parse_detection;

/* The arbiter on DISKS, as a command line for a shell, to be freed.  NULL where
 * memory is short.
 */
char *tl_arbiter_disks_command (const char *disks);

/* TEXT as a switch.  NULL, or what is allowed. */
const char *tl_on_or_off (bool *field, const char *text);

/* Put one line into ERROR.  Returns -1. */
int tl_refuse (char *error, size_t error_size, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
