/* Hides the site's commands and keys in the text of a bug report.  Pure.
 * SECRETS is an object whose keys are the words to hide.  The value is false
 * for a plain word, which is hidden only where a program may have repeated it.
 */
#ifndef TWINLOG_CLIENT_REDACT_H
#define TWINLOG_CLIENT_REDACT_H

#include <jansson.h>
#include <stdio.h>

/* Collect the words of the commands in TEXT, which is a LOG or a file. */
void redact_learn (json_t *secrets, const char *text, bool log);

/* Collect the passwords of the kernel's command LINE. */
void redact_learn_kernel (json_t *secrets, const char *line);

enum redact_text {
  REDACT_LOG,    /* it may quote the output of a command */
  REDACT_STATUS, /* indented JSON, whose values may do so */
  REDACT_LISTING,
};

void redact_write (json_t *secrets, const char *text, enum redact_text kind,
                   FILE *out);

/* A volume's file: only its valid lines, without comments. */
void redact_write_file (json_t *secrets, const char *text, FILE *out);

/* ---- redact_words.c ---- */

/* Do twinlog's own messages use WORD, which is not empty? */
bool redact_is_ordinary (const char *word);

/* Is the value of the option or variable NAME a password? */
bool redact_names_secret (const char *name, size_t length);

/* The next such value in LINE, or the credentials of iscsi:USER:PASSWORD@HOST.
 * NULL if there is none after FROM.
 */
const char *redact_next_password (const char *line, const char *from,
                                  size_t *length);

#endif
