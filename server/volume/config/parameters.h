/* The parameters of a node: the words of the command line and of the file
 * that config= names.  Pure but for reading that file; nothing here depends on
 * nbdkit, what is needed of it is handed in.  One thread at a time.
 */
#ifndef TWINLOG_CONFIG_PARAMETERS_H
#define TWINLOG_CONFIG_PARAMETERS_H

#include "config/config.h"

#include <stddef.h>
#include <stdint.h>

/* Its one line selects the lines KEY@NODE of a file for both machines. */
#define TL_NODE_FILE "/etc/twinlog-node"

enum tl_key {
  TL_KEY_SIZE,
  TL_KEY_NAME,
  TL_KEY_NODE,
  TL_KEY_LISTEN,
  TL_KEY_PEER,
  TL_KEY_CONTROL,
  TL_KEY_STATUS_GROUP,
  TL_KEY_NBD,
  TL_KEY_STATE,
  TL_KEY_STORE,
  TL_KEY_SPOOL,
  TL_KEY_SPOOL_LAG,
  TL_KEY_SPOOL_FAILURE,
  TL_KEY_LOCK,
  TL_KEY_FLUSH,
  TL_KEY_POLICY,
  TL_KEY_ARBITER,
  TL_KEY_ARBITER_DISKS,
  TL_KEY_ARBITER_TIMEOUT,
  TL_KEY_DEADLINE,
  TL_KEY_READS,
  TL_KEY_AUTO_PROMOTE,
  TL_KEY_RESYNC_RATE,
  TL_KEY_COMPRESS,
  TL_KEY_MPTCP,
  TL_KEY_RDMA,
  TL_KEY_BUSY_POLL,
  TL_KEY_CPU_LATENCY,
  TL_KEY_NOTIFY,
  TL_KEY_TAKEOVER,
  TL_KEY_WATCH_LINK,
  TL_KEY_SERVE_ADDRESS,
  TL_KEY_SERVE_NFS,
  TL_KEY_SERVE_CHECK,
  TL_KEY_WRITE_THROUGH,
  TL_KEY_LOG_LOSS,
  TL_KEY_DETECTION,
  TL_KEY_HANG,
  TL_KEY_HANG_TIMEOUT,
  TL_KEY_WATCHDOG,
  TL_KEY_ALERT_MAIL,
  TL_KEY_ALERT_COMMAND,
  TL_KEY_ALERT_DELAY,
  TL_KEY_TLS,
  TL_KEY_TLS_PSK,
  TL_KEY_TLS_CERTIFICATES,
  TL_KEY_TLS_PEER,
  TL_KEYS
};

enum tl_flush { TL_FLUSH_AUTO, TL_FLUSH_ON, TL_FLUSH_OFF };

/* What the host supplies. */
struct tl_host {
  /* Make a path absolute; the caller frees it.  NULL where it cannot. */
  char *(*absolute_path) (const char *path);
  /* As tl_address_check.  NULL: any address passes. */
  int (*check_address) (const char *text, char *error, size_t error_size);
  /* As tl_link_check, or NULL. */
  int (*check_link) (const char *listen, const char *peer, char *error,
                     size_t error_size);
};

/* A value as it was given. */
struct tl_given {
  char *text;    /* NULL: not given */
  unsigned line; /* of the file */
  bool standard; /* it was not, and this is the default */
  char *rest;    /* the first comment that could belong to the value, or NULL */
  unsigned rest_line;
};

/* The lines KEY@NODE of one node. */
struct tl_side {
  char node[TL_NAME_SIZE]; /* empty: there are none */
  struct tl_given given[TL_KEYS];
};

struct tl_parameters {
  /* Set by tl_parameters_check; the strings live until tl_parameters_clear. */
  struct tl_node_config config;
  enum tl_flush flush; /* the plugin's own affair */
  struct tl_side sides[2];

  /* Private. */
  struct tl_host host;
  struct tl_given command[TL_KEYS]; /* command line; wins over ... */
  struct tl_given file[TL_KEYS];    /* ... the file */
  char *path;                       /* that config= named, or NULL */
  char *paths[TL_KEYS];             /* made absolute, or otherwise rewritten */
  bool selected;                    /* one of SIDES is in FILE */
  int side;                         /* ... and which */
  struct tl_given plain[TL_KEYS];   /* FILE before that */
  bool foreign;                     /* they are the other machine's */
};

void tl_parameters_init (struct tl_parameters *parameters,
                         const struct tl_host *host);

/* Take one KEY=VALUE of the command line; for `config` the file is read at
 * once.  A value is checked by itself here, against the others in
 * tl_parameters_check.  0, or -1 with one line in ERROR.
 */
int tl_parameters_set (struct tl_parameters *parameters, const char *key,
                       const char *value, char *error, size_t error_size);

/* Take one line of the file PATH, for a caller that reads the file itself. */
int tl_parameters_line (struct tl_parameters *parameters, const char *path,
                        const char *key, const char *value, unsigned line,
                        char *error, size_t error_size);

/* The parameter of KEY or KEY@NODE; TL_KEYS if there is none. */
enum tl_key tl_parameters_key (const char *key);

/* Apply this node's lines KEY@NODE, if the file has such lines.  It is part of
 * tl_parameters_check, and returns the same.
 */
int tl_parameters_select (struct tl_parameters *parameters, char *error,
                          size_t error_size);

/* Read TL_NODE_FILE.  0; 1 if it does not exist; or -1 with one line in ERROR.
 */
int tl_node_file_read (char node[TL_NAME_SIZE], char *error, size_t error_size);

/* All have been given: is anything missing or contradictory?  Fills in the
 * defaults.  0, or -1 with one line in ERROR.
 */
int tl_parameters_check (struct tl_parameters *parameters, char *error,
                         size_t error_size);

/* Take the command line of STARTED, and its file as that is now; then as
 * tl_parameters_check.  Unless CHANGES is NULL, the keys for which it is false
 * stay as STARTED has them.
 */
int tl_parameters_again (struct tl_parameters *parameters,
                         const struct tl_parameters *started,
                         bool (*changes) (enum tl_key key), char *error,
                         size_t error_size);

/* Mistakes with which a pair may be serving.  Each key stands for a value that
 * nobody can mean; these follow, for a file for both machines.
 */
enum {
  TL_OTHER_VALUES = TL_KEYS,   /* plus a key: the other node's value */
  TL_WHOLE_FILE = 2 * TL_KEYS, /* a contradiction between lines */
  TL_MISTAKES
};

/* Have the checked PARAMETERS the mistake WHICH?  It must not stop this node or
 * a service.  If so, one line is in TEXT.
 */
bool tl_parameters_mistake (const struct tl_parameters *parameters,
                            unsigned which, char *text, size_t text_size);

/* Has NEXT a mistake that STARTED has not?  If so, one line is in TEXT. */
bool tl_parameters_new_mistake (const struct tl_parameters *started,
                                const struct tl_parameters *next, char *text,
                                size_t text_size);

#define TL_TAKEN_TEXT 32

/* What the node takes for KEY, once all was checked: as it may be given again,
 * with paths absolute.  It may be in TEXT.  NULL: there is none.  Fills in the
 * NAME of the parameter, and whether this is its STANDARD value.
 */
const char *tl_parameters_taken (const struct tl_parameters *parameters,
                                 enum tl_key key, const char **name,
                                 bool *standard, char text[TL_TAKEN_TEXT]);

void tl_parameters_clear (struct tl_parameters *parameters);

/* Read the INI file at PATH and hand each KEY = VALUE to SET, which returns 0
 * or -1 with one line in ERROR.  Sections count for nothing.  0, or -1 with
 * one line in ERROR.
 */
int tl_ini_read (const char *path,
                 int (*set) (void *opaque, const char *key, const char *value,
                             unsigned line, char *error, size_t error_size),
                 void *opaque, char *error, size_t error_size);

#endif
