/* The table of parameters.  Parsing, printing, copying, the reload and the
 * plugin's help all follow from its rows.
 */
#ifndef TWINLOG_CONFIG_TABLE_H
#define TWINLOG_CONFIG_TABLE_H

#include "config/parameters.h"

/* Take the text of a value, which lives as long as P does, and fill in the
 * field of P.  NULL, or what is allowed, to be read after "KEY=VALUE: "; it may
 * be in SPACE.
 */
typedef const char *tl_parse (struct tl_parameters *p, const char *text,
                              char *space, size_t space_size);

/* The value as it may be given again; it may be in TEXT. */
typedef const char *tl_show (const struct tl_parameters *p,
                             char text[TL_TAKEN_TEXT]);

/* The cause for tl_parameters_mistake, or NULL.  The value has been parsed. */
typedef const char *tl_mistake (const struct tl_parameters *p);

enum tl_type {
  TL_TYPE_SWITCH,  /* bool */
  TL_TYPE_WORD,    /* an enum or a bool: the index in WORDS */
  TL_TYPE_NUMBER,  /* uint64_t; needs PARSE */
  TL_TYPE_SECONDS, /* uint64_t: microseconds from LEAST to MOST */
  TL_TYPE_TEXT,    /* this and the rest are strings */
  TL_TYPE_NAME,
  TL_TYPE_ADDRESSES,
  TL_TYPE_FILE, /* this and the rest are paths */
  TL_TYPE_DIRECTORY,
  TL_TYPE_SOCKET,
};

/* When a new value takes effect. */
enum tl_reload_rule {
  TL_AT_RESTART,
  TL_LIVE,
  TL_WITH_ARBITER, /* when the core changes to the new arbiter */
  TL_WITH_KEYS,    /* the node keeps the TLS keys, and not the parameter */
};

/* Of struct tl_node_config. */
struct tl_field {
  size_t offset, size;
};

struct tl_parameter {
  const char *key, *syntax, *help;
  struct tl_field field;
  struct tl_field also; /* no string; a reload changes it with FIELD */
  const char *const *words;
  uint64_t least, most;
  tl_parse *parse; /* NULL: by TYPE */
  tl_show *show;   /* NULL: by TYPE */
  tl_mistake *mistake;
  enum tl_type type;
  enum tl_reload_rule reload;
  enum { TL_IF_SET, TL_IF_GIVEN, TL_IF_SPOOL, TL_IF_TAKEOVER } shown;
  /* In a file for both machines: only as KEY, or only as KEY@NODE. */
  bool common, own;
  bool required;
  bool command; /* for a shell, whose quotes it keeps */
  bool several; /* given again, it adds to what there is */
  bool list;    /* has entries with commas between them, even without SEVERAL */
};

extern const struct tl_parameter tl_parameter_table[TL_KEYS];

/* The command line wins over the file. */
static inline const struct tl_given *
tl_effective (const struct tl_parameters *p, enum tl_key key)
{
  return p->command[key].text ? &p->command[key] : &p->file[key];
}

/* Replace GIVEN with a copy of OLD.  -1 if memory is short. */
int tl_given_copy (struct tl_given *given, const struct tl_given *old);

/* values.c */
const char *tl_parse_value (struct tl_parameters *p, enum tl_key key,
                            const char *text, char *space, size_t space_size);
tl_parse tl_parse_size, tl_parse_resync_rate, tl_parse_status_group,
    tl_parse_nbd, tl_parse_rdma, tl_parse_busy_poll, tl_parse_cpu_latency,
    tl_parse_flush, tl_parse_spool_failure, tl_parse_write_through;

/* taken.c */
tl_show tl_show_nbd, tl_show_spool_failure, tl_show_flush, tl_show_cpu_latency,
    tl_show_takeover;
const char *tl_print_seconds (char text[TL_TAKEN_TEXT], uint64_t time);

/* sides.c: the place of a line KEY@NODE; or NULL, with one line in ERROR. */
struct tl_given *tl_side_line (struct tl_parameters *p, const char *where,
                               enum tl_key key, const char *node, char *error,
                               size_t error_size);

/* Make GIVEN the file's line for KEY; or apply all lines of SIDES[SIDE].  0, or
 * -1 with one line in ERROR.
 */
int tl_side_apply (struct tl_parameters *p, enum tl_key key,
                   const struct tl_given *given, char *error,
                   size_t error_size);
int tl_side_select (struct tl_parameters *p, const struct tl_side *sides,
                    int side, char *error, size_t error_size);

/* other_side.c */
bool tl_is_invalid_anywhere (const struct tl_parameters *p, enum tl_key key,
                             const char *text);
/* The mistakes from TL_OTHER_VALUES on. */
bool tl_other_mistake (const struct tl_parameters *p, unsigned which,
                       char *text, size_t text_size);

/* doubt.c: keep the comment of TYPED in GIVEN if it could belong to VALUE, the
 * cleaned text.  False if memory is short.
 */
bool tl_note_rest (const struct tl_parameters *p, enum tl_key key,
                   struct tl_given *given, const char *typed, const char *value,
                   unsigned line);
/* Has the value of KEY such a comment?  If so, one line is in TEXT. */
bool tl_value_in_doubt (const struct tl_parameters *p, enum tl_key key,
                        char *text, size_t text_size);

/* mistakes.c */
bool tl_value_mistake (const struct tl_parameters *p, enum tl_key key,
                       char *text, size_t text_size);
tl_mistake tl_mistaken_link, tl_mistaken_address, tl_mistaken_nfs;

/* together.c: KEY=VALUE, with its line if it is from the file. */
const char *tl_cite (const struct tl_parameters *p, enum tl_key key,
                     char *space, size_t size);

/* machine.c */
#define TL_DISK_COUNT                                                          \
  "expected one or three partitions, since a majority must answer"
tl_parse tl_parse_arbiter_disks, tl_parse_takeover, tl_parse_watchdog,
    tl_parse_watch_link, tl_parse_serve_address, tl_parse_serve_nfs,
    tl_parse_alert_mail;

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
