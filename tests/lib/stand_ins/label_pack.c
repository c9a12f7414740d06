#include "label_pack.h"

#include <endian.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum { BOOLEAN = 1, NUMBER = 8, STRING, NUMBERS = 16, LIST = 19, LISTS };

struct packer {
  const char *line;
  char *at, *end;
};

static char *
put (struct packer *p, const void *bytes, size_t length)
{
  if (length > (size_t)(p->end - p->at))
    abort ();
  p->at += length;
  return memcpy (p->at - length, bytes, length);
}

static char *
put_word (struct packer *p, uint32_t word)
{
  return put (p, &(uint32_t){htobe32 (word)}, 4);
}

static void
set_word (char *at, uint32_t word)
{
  memcpy (at, &(uint32_t){htobe32 (word)}, 4);
}

static void
put_string (struct packer *p, const char *text, size_t length)
{
  put_word (p, length);
  put (p, text, length);
  put (p, "\0\0", -length % 4);
}

static void put_list (struct packer *p, size_t indent);

/* The elements of an array are consecutive lines KEY[0], KEY[1] and so on. */
static void
put_pair (struct packer *p, size_t indent) /* NOLINT(*-no-recursion) */
{
  const char *first = p->line, *value = first + strcspn (first, ":\n");
  size_t key = strcspn (first, "[:\n");
  bool array = first[key] == '[';
  int type = strncmp (value, ": '", 3) == 0   ? STRING
             : strncmp (value, ": ", 2) == 0  ? (array ? NUMBERS : NUMBER)
             : strncmp (value, ":\n", 2) == 0 ? (array ? LISTS : LIST)
                                              : BOOLEAN;
  char *size = put_word (p, 0), *count, *again;
  uint32_t n = 0;

  put_word (p, 0);
  put_string (p, first + indent, key - indent);
  put_word (p, type);
  count = put_word (p, 0);
  again = type == NUMBERS ? put_word (p, 0) : count;
  do {
    const char *end = strchrnul (p->line, '\n');

    value = strchrnul (p->line, ':');
    p->line = *end ? end + 1 : end;
    n += type != BOOLEAN;
    if (type == STRING)
      put_string (p, value + 3, end - value - 4);
    else if (type == NUMBER || type == NUMBERS)
      put (p, &(uint64_t){htobe64 (strtoull (value + 1, NULL, 10))}, 8);
    else if (type != BOOLEAN)
      put_list (p, indent + 4);
  } while (array && strncmp (p->line, first, key + 1) == 0);
  set_word (count, n);
  set_word (again, n);
  set_word (size, p->at - size);
}

static void
put_list (struct packer *p, size_t indent) /* NOLINT(*-no-recursion) */
{
  put_word (p, 0); /* the version */
  put_word (p, 1); /* NV_UNIQUE_NAME */
  while (strspn (p->line, " ") >= indent)
    put_pair (p, indent);
  put (p, &(uint64_t){0}, 8);
}

size_t
label_pack (const char *text, void *bytes, size_t size)
{
  const char *first = strstr (text, "\n    ");
  struct packer p = {first ? first + 1 : "", bytes, (char *)bytes + size};

  put (&p, "\1\1\0", 4); /* XDR, from a little-endian machine */
  put_list (&p, 4);
  return p.at - (char *)bytes;
}
