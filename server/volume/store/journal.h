/* The change to a store that is under way, kept in its header: a process that
 * is killed in the middle leaves no block torn.
 */
#ifndef TWINLOG_STORE_JOURNAL_H
#define TWINLOG_STORE_JOURNAL_H

#include <stdint.h>
#include <string.h>

#define TL_JOURNAL_MAX (1u << 20) /* bytes of one write */

/* A change that is under way. */
struct tl_journal {
  uint64_t kind; /* 0: none; 1: a write; 2: zeroes */
  uint64_t offset, length;
  unsigned char bytes[TL_JOURNAL_MAX];
};

/* Fill LENGTH bytes at TO with the GIVEN bytes at FROM, then with zeroes. */
static inline void
tl_copy_padded (unsigned char *to, uint64_t length, const void *from,
                uint64_t given)
{
  memcpy (to, from, given);
  if (given < length)
    memset (to + given, 0, length - given);
}

/* Around a change to the store.  Nothing where JOURNAL is NULL. */
void tl_journal_write (struct tl_journal *journal, uint64_t offset,
                       uint64_t length, const void *bytes, uint64_t given);
void tl_journal_zero (struct tl_journal *journal, uint64_t offset,
                      uint64_t length);
void tl_journal_done (struct tl_journal *journal);

#endif
