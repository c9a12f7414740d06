/* Text as people type it.  Nothing here depends on what it is for. */
#ifndef TWINLOG_CONFIG_TYPED_H
#define TWINLOG_CONFIG_TYPED_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define TL_TYPED_SECOND UINT64_C (1000000) /* microseconds */

/* Take from TEXT, the value of a parameter, what is not part of it: white space
 * at its ends, quotes around it, and a comment behind it, which begins with
 * '#', and with ';' too where IN_FILE.  A COMMAND keeps the quotes that are for
 * the shell.  NULL, or what is wrong with it, to be read after "KEY=VALUE: ";
 * it may be in SPACE.
 */
const char *tl_typed_clean (char *text, bool command, bool in_file, char *space,
                            size_t space_size);

/* The comment in TEXT, from its ';' or '#' on, which may be meant as the rest
 * of the value.  NULL if it is missing or empty, or begins with "# ".
 */
const char *tl_typed_rest (const char *text, bool command, bool in_file);

/* The characters between the start of such a comment and its first word. */
#define TL_TYPED_LEAD ";# \t\"'"

/* The first character of TEXT that is there by mistake, as it looks like a
 * space, a quote or nothing, but is something else.  NULL: there is none.
 */
const char *tl_typed_odd (const char *text, char *space, size_t space_size);

/* TEXT, a path, with the home directory for '~'; *PATH is to be freed.  NULL,
 * or what is wrong where nobody can mean it; it may be in SPACE.
 */
const char *tl_typed_path (const char *text, char **path, char *space,
                           size_t space_size);

/* The same of a directory, which may end with a slash.  TEXT is not empty. */
const char *tl_typed_directory (const char *text, char **path, char *space,
                                size_t space_size);

/* Like strcmp, for words that may be in upper case, with '_' for '-'. */
int tl_typed_compare (const char *text, const char *word);

bool tl_typed_blank (char c);

/* The GROUP of that name or number.  What is wrong with TEXT, or NULL. */
const char *tl_typed_group (const char *text, gid_t *group);

/* Bytes: a whole number with the suffixes that nbdkit knows, the sector one
 * included.  4K, 4KB and 4KiB are one size.  NULL, or what is wrong with TEXT.
 */
const char *tl_typed_size (uint64_t *result, const char *text);

/* A time: a decimal number and a unit (s, ms or us), such as 30, 0.5s or 500ms.
 * A number without a unit is in the unit BARE.  Digits beyond nanoseconds are
 * dropped.  No locale changes the syntax.  False: TEXT is not a time.
 */
bool tl_typed_time (uint64_t *nanoseconds, const char *text, const char *bare);

/* A time whose default unit is seconds.  RESULT, LEAST and MOST are in
 * microseconds.
 */
bool tl_typed_seconds (uint64_t *result, const char *text, uint64_t least,
                       uint64_t most);

/* The same with m, min and h.  Parameters for short times lack these units,
 * because there an m is more likely a mistyped ms.
 */
bool tl_typed_option_seconds (uint64_t *result, const char *text,
                              uint64_t least, uint64_t most);

/* A time in whole microseconds, which are also its default unit. */
bool tl_typed_microseconds (uint64_t *result, const char *text, uint64_t most);

#endif
