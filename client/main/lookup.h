/* Finds the command on a command line. */
#ifndef TWINLOG_CLIENT_MAIN_LOOKUP_H
#define TWINLOG_CLIENT_MAIN_LOOKUP_H

/* NULL: there is none of that name. */
const struct command *lookup_command (const char *word);

/* The only command of which WORD is a misspelling or the beginning, or NULL. */
const struct command *lookup_similar (const char *word);

#endif
