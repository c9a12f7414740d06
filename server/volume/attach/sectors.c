#include "attach/sectors.h"

#include <string.h>

#define LEAST 512

/* Where the first label of ZFS has its list of names and values. */
#define LABEL (16 << 10)
#define XDR 1 /* the first byte of that list */

/* A GPT begins in the second sector. */
static bool
has_gpt (const unsigned char *head, uint64_t sector)
{
  return memcmp (head + sector, "EFI PART", 8) == 0;
}

static bool
has_ashift (const unsigned char *head, unsigned char ashift)
{
  unsigned char pair[] = "\0\0\0\6ashift\0\0" /* the name, behind its length */
                         "\0\0\0\10"          /* numbers of 64 bits */
                         "\0\0\0\1"           /* one of them */
                         "\0\0\0\0\0\0\0";

  pair[sizeof pair - 1] = ashift;
  return head[LABEL] == XDR &&
         memmem (head + LABEL, SECTORS_HEAD - LABEL, pair, sizeof pair);
}

uint64_t
sectors_needed (const unsigned char head[SECTORS_HEAD], uint64_t usual)
{
  /* With a table of partitions, a label there is left from an earlier use. */
  if (head[510] == 0x55 && head[511] == 0xaa)
    return has_gpt (head, LEAST) && !has_gpt (head, usual) ? LEAST : usual;
  for (unsigned char ashift = 9; UINT64_C (1) << ashift < usual; ashift++)
    if (has_ashift (head, ashift))
      return UINT64_C (1) << ashift;
  return usual;
}
