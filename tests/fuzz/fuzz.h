/* What the targets of scripts/fuzz share.  Each is a program of libFuzzer that
 * defines fuzz_one and fuzz_seeds.  The same input must take the same course:
 * no clock, no chance, and nothing that an earlier input has left.
 */
#ifndef TWINLOG_FUZZ_H
#define TWINLOG_FUZZ_H

#include "lib/byte.h"

#include <stdio.h>
#include <stdlib.h>

#define COUNT(array) (sizeof (array) / sizeof (array)[0])

/* Try one input.  Numbers beyond its end are 0. */
void fuzz_one (struct tl_reader *in);

/* Make the inputs that the search begins with. */
void fuzz_seeds (void);

/* ---- Properties ---- */

/* A finding: say what is wrong, and end. */
void fuzz_fail (const char *format, ...)
    __attribute__ ((noreturn, format (printf, 1, 2)));

#define HOLDS(condition)                                                       \
  ((condition) ? (void)0                                                       \
               : fuzz_fail ("%s:%d: %s", __FILE__, __LINE__, #condition))

/* A refusal says something, in one line, and nothing that a terminal obeys. */
void fuzz_one_line (const char *text);

/* ---- Inputs ---- */

/* The next LENGTH bytes, or as many as are left. */
struct tl_reader fuzz_part (struct tl_reader *in, size_t length);

/* Copy them to BYTES; where they are missing, zeroes. */
void fuzz_copy (struct tl_reader *in, void *bytes, size_t length);

/* Fill BYTES with PATTERN, again and again; with an empty one, zeroes. */
void fuzz_repeat (struct tl_reader pattern, unsigned char *bytes,
                  size_t length);

/* The path of NAME in a folder of this process, until the next call. */
const char *fuzz_path (const char *name);

/* Make that file hold these bytes: its path. */
const char *fuzz_file (const char *name, const void *bytes, size_t length);

/* ---- Seeds: add to one, then end it ---- */

void seed_number (uint64_t value, unsigned bytes);
void seed_bytes (const void *bytes, size_t length);
void seed_text (const char *text);
void seed_end (void);

/* That view of a volume of the nodes a and b; an odd one has both. */
struct tl_view seed_view (uint64_t number);

#endif
