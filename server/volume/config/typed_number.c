/* Sizes and times as people type them. */
#include "config/typed.h"

#include <ctype.h>
#include <stdckdint.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

/* ---- Sizes ---- */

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
    if (ckd_mul (&size, size, 10) || ckd_add (&size, size, *c - '0'))
      return "the size is out of range";
  while (tl_typed_blank (*c))
    c++;
  factor = unit (&c);
  if (factor == 0 || *c)
    return allowed;
  if (ckd_mul (&size, size, factor) || size > INT64_MAX)
    return "the size is out of range";
  *result = size;
  return NULL;
}

/* ---- Times ---- */

#define DIGITS "0123456789"
#define POWER_MAX 1000 /* of an exponent; far beyond 64 bits */

/* A decimal number: its digits, which may have a point among them. */
struct decimal {
  const char *begin, *end;
  long power; /* of ten, that the first digit is worth */
};

/* Read 5, 0.5, .5, 5. or 5e-1, and move *TEXT past it. */
static bool
read_decimal (const char **text, struct decimal *number)
{
  const char *c = *text + (**text == '+');
  size_t whole = strspn (c, DIGITS);
  bool point = c[whole] == '.';
  size_t fraction = point ? strspn (c + whole + 1, DIGITS) : 0;

  if (whole + fraction == 0)
    return false;
  *number = (struct decimal){c, c + whole + point + fraction, (long)whole - 1};
  *text = c = number->end;
  if ((*c == 'e' || *c == 'E') &&
      strspn (c + 1 + (c[1] == '+' || c[1] == '-'), DIGITS)) {
    char *end;
    long power = strtol (c + 1, &end, 10);

    if (power < -POWER_MAX || power > POWER_MAX)
      return false;
    number->power += power;
    *text = end;
  }
  return true;
}

/* The whole part of NUMBER.  False: it does not fit. */
static bool
whole_part (const struct decimal *number, uint64_t *result)
{
  const char *c = number->begin;

  *result = 0;
  for (long power = number->power; power >= 0; power--) {
    c += c < number->end && *c == '.';
    if (ckd_mul (result, *result, 10) ||
        ckd_add (result, *result, c < number->end ? *c++ - '0' : 0))
      return false;
  }
  return true;
}

bool
tl_typed_time (uint64_t *nanoseconds, const char *text, const char *bare)
{
  static const struct {
    const char *name;
    int power; /* of ten, in nanoseconds */
  } units[] = {{"us", 3},  {"ms", 6},     {"s", 9},
               {"sec", 9}, {"second", 9}, {"seconds", 9}};
  struct decimal number;

  while (tl_typed_blank (*text))
    text++;
  if (!read_decimal (&text, &number))
    return false;
  while (tl_typed_blank (*text))
    text++;
  for (size_t i = 0; i < countof (units); i++)
    if (strcmp (*text ? text : bare, units[i].name) == 0) {
      number.power += units[i].power;
      return whole_part (&number, nanoseconds);
    }
  return false;
}

/* A fraction is refused: 0.5 would become 0, which turns a feature off. */
bool
tl_typed_microseconds (uint64_t *result, const char *text, uint64_t most)
{
  uint64_t time;

  if (!tl_typed_time (&time, text, "us") || time % 1000 || time / 1000 > most ||
      (time == 0 && strpbrk (text, "123456789")))
    return false;
  *result = time / 1000;
  return true;
}

bool
tl_typed_seconds (uint64_t *result, const char *text, uint64_t least,
                  uint64_t most)
{
  uint64_t time;

  if (!tl_typed_time (&time, text, "s") || time < least * 1000 ||
      time > most * 1000)
    return false;
  *result = time / 1000;
  return true;
}

bool
tl_typed_option_seconds (uint64_t *result, const char *text, uint64_t least,
                         uint64_t most)
{
  static const struct {
    const char *name;
    uint64_t seconds;
  } units[] = {{"m", 60}, {"min", 60}, {"h", 3600}};
  const char *unit = text;
  struct decimal number;
  uint64_t time;

  if (tl_typed_seconds (result, text, least, most))
    return true;
  if (!read_decimal (&unit, &number))
    return false;
  while (tl_typed_blank (*unit))
    unit++;
  number.power += 6;
  for (size_t i = 0; i < countof (units); i++)
    if (strcmp (unit, units[i].name) == 0 && whole_part (&number, &time) &&
        time <= most / units[i].seconds && time * units[i].seconds >= least) {
      *result = time * units[i].seconds;
      return true;
    }
  return false;
}
