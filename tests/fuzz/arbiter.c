/* What the command of arbiter= prints, and how it ends; none is run.  A swap
 * counts by status 0 alone, a record only as we would write it, and all else
 * has a reason.
 *
 * Input: `enum how` 1, status 1, length 1 and bytes of standard error, standard
 * output.
 */
#include "fuzz.h"

#include "resources/arbiter_call.h"
#include "state/state.h"

#include <sys/wait.h>

enum how { READS = 1, KILLED = 2 };

static struct tl_said says;

int
__wrap_tl_arbiter_command (struct tl_arbiter *arbiter, const char *command,
                           char *const words[4], uint64_t limit,
                           struct tl_said *said)
{
  *said = says;
  return 0;
}

static void
print (struct tl_output *output, struct tl_reader text)
{
  output->overflow = text.left > TL_ARBITER_OUTPUT;
  output->filled = output->overflow ? TL_ARBITER_OUTPUT : text.left;
  fuzz_copy (&text, output->text, TL_ARBITER_OUTPUT);
}

/* All LENGTH bytes of the output are the record, if any, and white space. */
static void
check_record (const struct tl_arbiter *arbiter, size_t length)
{
  char text[TL_VIEW_TEXT] = "";
  size_t used;

  if (arbiter->known) {
    HOLDS (arbiter->view.number > 0 && tl_view_valid (&arbiter->view));
    tl_view_format (&arbiter->uuid, &arbiter->view, text);
  }
  used = strlen (text);
  HOLDS (memcmp (says.out.text, text, used) == 0);
  HOLDS (used + strspn (says.out.text + used, " \t\n\v\f\r") == length);
}

void
fuzz_one (struct tl_reader *in)
{
  unsigned how = (unsigned)tl_get (in, 1);
  int status = (int)tl_get (in, 1);
  struct tl_arbiter arbiter = {.reading = how & READS};

  says.status =
      how & KILLED ? W_EXITCODE (0, 1 + status % 64) : W_EXITCODE (status, 0);
  print (&says.err, fuzz_part (in, tl_get (in, 1)));
  print (&says.out, *in);
  tl_arbiter_run (&arbiter, "false", "v", 1);
  HOLDS ((arbiter.result == TL_ANSWER_DONE) ==
         (!arbiter.reading && says.status == 0));
  if (arbiter.result == TL_ANSWER_UNKNOWN)
    fuzz_one_line (arbiter.reason);
  if (arbiter.result == TL_ANSWER_LOST) {
    HOLDS (says.status == W_EXITCODE (arbiter.reading ? 0 : 1, 0));
    check_record (&arbiter, in->left);
  }
}

void
fuzz_seeds (void)
{
  const struct tl_uuid uuid = {{1, 0xab}};
  char text[TL_VIEW_TEXT];

  for (unsigned status = 0; status < 3; status++) {
    struct tl_view view = seed_view (1 + status);

    tl_view_format (&uuid, &view, text);
    seed_number (status == 0 ? READS : 0, 1);
    seed_number (status, 1);
    seed_text ("\10no disk\n");
    seed_text (text);
    seed_text ("\n");
    seed_end ();
  }
}
