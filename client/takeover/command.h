/* `twinlog failover`, `twinlog move` and `twinlog pools`. */
#ifndef TWINLOG_CLIENT_TAKEOVER_COMMAND_H
#define TWINLOG_CLIENT_TAKEOVER_COMMAND_H

struct arguments;

int command_takeover (const struct arguments *arguments);

/* `twinlog takeover VERB`, which the script twinlog-VERB runs. */
int command_takeover_script (const struct arguments *arguments);

/* ---- options.c ---- */

struct options;

/* -1: continue.  Else the exit status; the help or one line was printed. */
int options_parse (struct options *options, const char *verb, char **words);
int options_refuse (const struct options *options, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

#endif
