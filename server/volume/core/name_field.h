/* The name of a node or a volume in a buffer. */
#ifndef TWINLOG_CORE_NAME_FIELD_H
#define TWINLOG_CORE_NAME_FIELD_H

#include "lib/byte.h"
#include "view.h"

/* A name field: TL_NAME_SIZE bytes, padded with zeroes and ended by one. */
static inline void
tl_get_name (struct tl_reader *reader, char name[TL_NAME_SIZE])
{
  tl_get_bytes (reader, name, TL_NAME_SIZE);
  if (name[TL_NAME_SIZE - 1] != '\0') {
    reader->failed = true;
    name[TL_NAME_SIZE - 1] = '\0';
  }
}

static inline void
tl_put_name (unsigned char **at, const char *name)
{
  char field[TL_NAME_SIZE] = {0};

  memcpy (field, name, strnlen (name, TL_NAME_SIZE - 1));
  tl_put_bytes (at, field, sizeof field);
}

#endif
