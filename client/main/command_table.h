/* The commands of `twinlog`.  The table calls the commands, so no command may
 * use the table: only main.c, the parser and the help include this header.
 */
#ifndef TWINLOG_CLIENT_MAIN_COMMAND_TABLE_H
#define TWINLOG_CLIENT_MAIN_COMMAND_TABLE_H

#include "arguments.h"

/* An option, and what it means to one command. */
struct command_option {
  enum option option;
  const char *help; /* NULL: the end of the list */
  bool required;
  option_set needs, excludes;
  double least, most; /* unless MOST is 0, the value is a time in seconds */
};

#define COMMAND_OPTIONS 16 /* of one command, with the end of the list */
#define TIMEOUT_MAX 1e6

struct subcommand {
  const char *name; /* NULL: the end of the list */
  const char *help;
  option_set refuses; /* of the command's options */
  const char *second; /* the operand after the volume, or NULL */
};

enum command_operands {
  TAKES_VOLUME,
  TAKES_VOLUMES,
  TAKES_SETTING,  /* a volume, and then on or off */
  TAKES_DURATION, /* ... or a time, which the command checks */
  TAKES_TWO,      /* a volume, and then a word that the command checks */
  TAKES_WORDS,    /* any words */
  TAKES_COMMAND,  /* the name of another command */
};

struct command {
  const char *name; /* NULL: the end of the list */
  enum command_operands takes;
  bool no_control;      /* it does not take --control */
  bool overwrites;      /* the volume, so a pool's name does not select it */
  bool repeats;         /* options; the last value wins, but --pool adds up */
  const char *operands; /* for the help; NULL: "[VOLUME]" */
  const char *help;     /* one line */
  const char *details;  /* a paragraph, or NULL */
  const char *example;  /* the words after the name; NULL: "slog0" */
  const struct subcommand *subcommands; /* NULL: it has none */
  /* Unless NULL, checks the options' values.  0, or -1 with ERROR. */
  int (*check) (const struct arguments *arguments, char *error,
                size_t error_size);
  /* Does it and returns the exit status. */
  int (*run) (const struct arguments *arguments);
  struct command_option options[COMMAND_OPTIONS];
};

struct command_group {
  const char *title; /* NULL: the end of the list */
  const struct command *commands;
};

extern const struct command_group command_groups[];
extern const struct command daily_commands[]; /* the first group */

#define FOR_EACH_COMMAND(c)                                                    \
  for (const struct command_group *c##_group = command_groups;                 \
       c##_group->title; c##_group++)                                          \
    for (const struct command *(c) = c##_group->commands; (c)->name; (c)++)

#define JSON_OPTION {OPTION_JSON, .help = "print JSON, for programs"}
#define CONFIG_OPTION                                                          \
  {OPTION_CONFIG, .help = "read FILE instead of /etc/twinlog/VOLUME.conf"}
#define SEARCH_OPTION                                                          \
  {OPTION_SEARCH, .help = "where the disks are (default: /dev/disk/by-id)"}
#define SOCKET_OPTION                                                          \
  {OPTION_SOCKET,                                                              \
   .help = "the NBD socket (default: the node's built-in NBD server)"}
#define DEVICE_OPTION                                                          \
  {OPTION_DEVICE, .help = "/dev/nbdN or /dev/ublkbN (default: a free device)"}

/* "IMPORTS AND EXPORTS" in twinlog(1). */
#define IMPORT_OPTIONS                                                         \
  {OPTION_DRY_RUN, .help = "print the steps, and change nothing"},             \
      CONFIG_OPTION, SEARCH_OPTION,                                            \
      {OPTION_SHARE,                                                           \
       .help = "runs after ZFS has shared the mounted datasets"},              \
      {OPTION_TIMEOUT, .least = 1, .most = 999999,                             \
       .help = "how long a ZFS command may be idle (default: 30)"}
#define REPEATABLE "  Completed steps are skipped, so you can run it again."

/* command_line.c.  0, or -1 with one line in ERROR.  The strings stay those of
 * ARGV, except that a pool is replaced by its volume.  OPTION_HELP or
 * OPTION_VERSION is given if the caller is to answer it.
 */
int arguments_parse (struct arguments *arguments, int argc, char **argv,
                     char *error, size_t error_size);

#endif
