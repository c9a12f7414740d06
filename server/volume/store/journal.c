/* The process may be killed between any two instructions: the order of the
 * stores is all that counts.
 */
#include "journal.h"

#include "core/kept.h"

#include <assert.h>
#include <string.h>

static void
begin (struct tl_journal *journal, uint64_t kind, uint64_t offset,
       uint64_t length)
{
  journal->offset = offset;
  journal->length = length;
  TL_KEPT_FENCE ();
  journal->kind = kind;
  TL_KEPT_FENCE ();
}

void
tl_journal_write (struct tl_journal *journal, uint64_t offset, uint64_t length,
                  const void *bytes, uint64_t given)
{
  if (journal == NULL)
    return;
  assert (length <= TL_JOURNAL_MAX);
  tl_copy_padded (journal->bytes, length, bytes, given);
  TL_KEPT_FENCE ();
  begin (journal, 1, offset, length);
}

void
tl_journal_zero (struct tl_journal *journal, uint64_t offset, uint64_t length)
{
  if (journal != NULL)
    begin (journal, 2, offset, length);
}

void
tl_journal_done (struct tl_journal *journal)
{
  if (journal == NULL)
    return;
  TL_KEPT_FENCE ();
  journal->kind = 0;
  TL_KEPT_FENCE ();
}
