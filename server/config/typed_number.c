/* Sizes and times as people type them. */
#include "config/typed.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* The factor of a unit, where *TEXT moves to behind it; 0: there is none.
 * Units of 1024 whatever they are called: 8G, 8GB and 8GiB are one size.
 */
static uint64_t
unit (const char **text)
{
  static const char letters[] = "bkmgtpe";
  const char *c = *text, *letter = strchr (letters, tolower (*c));

  if (!*c)
    return 1;
  *text = c + 1;
  if (!letter)
    return tolower (*c) == 's' ? 512 : 0;
  if (letter == letters)
    return 1;
  if (tolower (c[1]) == 'i')
    c++;
  if (tolower (c[1]) == 'b')
    c++;
  *text = c + 1;
  return UINT64_C (1) << (10 * (letter - letters));
}

const char *
tl_typed_size (uint64_t *result, const char *text)
{
  static const char allowed[] =
      "expected a size in bytes, with K, M, G or T for larger units";
  const char *c = text;
  uint64_t size = 0, factor;

  if (*c < '0' || *c > '9')
    return allowed;
  for (; *c >= '0' && *c <= '9'; c++)
    if (__builtin_mul_overflow (size, 10, &size) ||
        __builtin_add_overflow (size, *c - '0', &size))
      return "the size is out of range";
  while (tl_typed_blank (*c))
    c++;
  factor = unit (&c);
  if (factor == 0 || *c)
    return allowed;
  if (__builtin_mul_overflow (size, factor, &size) || size > INT64_MAX)
    return "the size is out of range";
  *result = size;
  return NULL;
}

/* Is TEXT, behind a number, nothing more than its unit? */
static bool
only_unit (const char *text, const char *word)
{
  while (tl_typed_blank (*text))
    text++;
  return !*text || strcmp (text, word) == 0;
}

bool
tl_typed_microseconds (uint64_t *result, const char *text, uint64_t most)
{
  char *end;

  *result = strtoull (text, &end, 10);
  return *text >= '0' && *text <= '9' && only_unit (end, "us") &&
         *result <= most;
}

bool
tl_typed_seconds (uint64_t *result, const char *text, uint64_t least,
                  uint64_t most)
{
  uint64_t time = 0, unit = 1000000;
  const char *c = text;

  if (*c < '0' || *c > '9')
    return false;
  for (; *c >= '0' && *c <= '9'; c++) {
    time = time * 10 + (unsigned)(*c - '0') * UINT64_C (1000000);
    if (time > most)
      return false;
  }
  if (*c == '.') {
    if (c[1] < '0' || c[1] > '9')
      return false;
    for (c++; *c >= '0' && *c <= '9' && unit > 1; c++) {
      unit /= 10;
      time += (unsigned)(*c - '0') * unit;
    }
  }
  if (!only_unit (c, "s") || time < least || time > most)
    return false;
  *result = time;
  return true;
}
