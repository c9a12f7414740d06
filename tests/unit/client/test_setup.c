/* twinlog setup, with every combination of facts. */
#include "setup/rules/risks.h"
#include "setup/rules/setup.h"
#include "setup/rules/undo.h"

#include "unit.h"

static unsigned
digit (unsigned *number, unsigned base)
{
  unsigned last = *number % base;

  *number /= base;
  return last;
}

/* False after the last combination. */
static bool
combine (unsigned number, struct tl_setup_facts *f)
{
  enum tl_fact *facts[] = {&f->imported, &f->logged,   &f->other_log,
                           &f->taken,    &f->labelled, &f->created};
  bool *flags[] = {&f->proposed,     &f->named,      &f->file,
                   &f->units,        &f->connected,  &f->primary,
                   &f->peer_primary, &f->two_copies, &f->same_host_id,
                   &f->pending,      &f->empty,      &f->settings};

  for (int i = 0; i < (int)UNIT_COUNT (facts); i++)
    *facts[i] = digit (&number, 3);
  for (int i = 0; i < (int)UNIT_COUNT (flags); i++)
    *flags[i] = digit (&number, 2);
  f->options = f->settings && f->proposed; /* one flag less halves the time */
  f->arbiter = digit (&number, 4);
  return number == 0;
}

static bool
is_harmless (const struct tl_setup_facts *f, enum tl_setup_step step)
{
  bool no_log = f->imported == TL_YES && f->logged == TL_NO &&
                f->other_log == TL_NO && f->taken == TL_NO && f->file &&
                f->named;

  if (f->imported == TL_YES && f->logged != TL_NO && f->created != TL_YES)
    return step > TL_SETUP_DONE;
  if (f->imported == TL_NO && f->same_host_id && !f->file)
    return step > TL_SETUP_DONE;
  switch (step) {
  case TL_SETUP_NAME:
    return !f->named;
  case TL_SETUP_FILE:
    return !f->file && f->arbiter != TL_SETUP_ARBITER_UNKNOWN;
  case TL_SETUP_INIT:
    return no_log && f->created == TL_NO &&
           f->arbiter == TL_SETUP_ARBITER_BLANK;
  case TL_SETUP_CREATE:
    return no_log && f->created == TL_NO && f->connected &&
           (f->arbiter == TL_SETUP_ARBITER_EMPTY ||
            (f->arbiter == TL_SETUP_ARBITER_RECORD && f->proposed));
  case TL_SETUP_RENEW:
    return no_log && f->pending && f->empty && f->connected;
  case TL_SETUP_OPTIONS: /* --undo finds the machine's changes by its file */
    return f->options && f->file;
  case TL_SETUP_SETTINGS:
    return f->settings && (f->connected || !f->pending) &&
           (f->imported == TL_NO || f->logged == TL_YES);
  case TL_SETUP_HANDOVER:
    return f->connected && !f->settings &&
           (f->imported == TL_NO || f->logged == TL_YES);
  case TL_SETUP_ADD:
    return no_log && f->primary && f->two_copies && f->labelled == TL_NO;
  case TL_SETUP_DONE:
    return f->named && f->file && f->units && !f->pending && !f->settings &&
           (f->imported == TL_NO || f->logged == TL_YES);
  default:
    return true;
  }
}

START_TEST (test_all)
{
  struct tl_setup_facts f;
  unsigned seen = 0;

  for (unsigned number = 0; combine (number, &f); number++) {
    enum tl_setup_step step = tl_setup_next (&f);

    if (!is_harmless (&f, step))
      ck_abort_msg ("step %d does harm in combination %u", step, number);
    seen |= 1U << step;
  }
  ck_assert_uint_eq (seen, (2U << TL_SETUP_SAME_HOST_ID) - 1);
}
END_TEST

static bool
combine_undo (unsigned number, struct tl_undo_facts *f)
{
  enum tl_fact *facts[] = {&f->created, &f->imported, &f->logged, &f->reserved,
                           &f->elsewhere};
  bool *flags[] = {&f->file,    &f->pending,      &f->no_arbiter, &f->empty,
                   &f->shared,  &f->importer,     &f->stopped,    &f->connected,
                   &f->primary, &f->peer_primary, &f->drained,    &f->peer_left,
                   &f->fenced,  &f->foreign};

  for (int i = 0; i < (int)UNIT_COUNT (facts); i++)
    *facts[i] = digit (&number, 3);
  for (int i = 0; i < (int)UNIT_COUNT (flags); i++)
    *flags[i] = digit (&number, 2);
  f->recorded = digit (&number, 4);
  return number == 0;
}

static bool
is_harmless_undo (const struct tl_undo_facts *f, enum tl_undo_step step,
                  unsigned made)
{
  bool here = f->imported == TL_YES;
  bool keeps = here || (f->recorded == TL_UNDO_SERVER && f->elsewhere == TL_NO);
  bool no_log = f->logged == TL_NO || (keeps && !here && f->stopped);
  bool alone =
      !f->connected && !f->foreign &&
      (f->peer_left || f->fenced || (f->recorded == TL_UNDO_SERVER && no_log));
  bool copy_is_spare =
      no_log || (!here && (f->created == TL_NO || f->empty ||
                           (f->drained && f->peer_primary) ||
                           (f->recorded == TL_UNDO_STANDBY && f->stopped)));
  bool second_importer = f->importer && f->created == TL_YES && !keeps;

  if (!f->file)
    return step > TL_UNDO_DONE || (step >= TL_UNDO_FORGET && f->stopped);
  if (step >= TL_UNDO_DONE || step == TL_UNDO_DRAIN)
    return true;
  if (f->shared || second_importer || (step > TL_UNDO_RECORD && !f->recorded) ||
      (step >= TL_UNDO_STOP && !copy_is_spare) ||
      (step > TL_UNDO_STOP && !f->stopped))
    return false;
  switch (step) {
  case TL_UNDO_RECORD:
    return tl_undo_part (f) == TL_UNDO_SERVER ? alone : copy_is_spare;
  case TL_UNDO_REMOVE:
    return here && alone && f->primary && !f->no_arbiter;
  case TL_UNDO_RELEASE:
    return alone && keeps && made & 1U << TL_UNDO_RETIRE;
  case TL_UNDO_IMPORT:
    return alone && keeps && f->reserved == TL_NO;
  case TL_UNDO_CACHE:
    return here && alone && f->reserved == TL_NO;
  case TL_UNDO_RETIRE:
    return keeps && no_log;
  case TL_UNDO_FORGET: /* some machine has the pool */
    return here || f->elsewhere == TL_YES || f->peer_primary ||
           f->created == TL_NO || f->recorded == TL_UNDO_STANDBY;
  default:
    return true;
  }
}

START_TEST (test_undo)
{
  struct tl_undo_facts f;
  unsigned seen = 0;

  for (unsigned number = 0; combine_undo (number, &f); number++) {
    enum tl_undo_step step;
    unsigned made = 0;

    for (; step = tl_undo_next (&f, made), !(made & 1U << step);
         made |= 1U << step)
      if (!is_harmless_undo (&f, step, made))
        ck_abort_msg ("step %d does harm in combination %u", step, number);
    seen |= made;
  }
  ck_assert_uint_eq (seen, (2U << TL_UNDO_PEER_UNKNOWN) - 1);
}
END_TEST

#define R(risk) (1U << TL_RISK_##risk)
#define SPOOL (1U << TL_OFFER_SPOOL)
#define ACCEPT (1U << TL_OFFER_ACCEPT)

START_TEST (test_risks)
{
  static const struct {
    struct tl_risk_facts facts;
    unsigned risks; /* apart from resets and the plain link */
  } rows[] = {
      {{.open = true}, R (LOSS) | R (OUTAGE) | SPOOL | ACCEPT},
      {{.open = false}, R (LOSS) | R (OUTAGE)},
      {{.open = true, .spools = true}, R (LOSS) | R (OUTAGE) | ACCEPT},
      {{.open = true, .accepts_loss = true}, R (LOSS) | SPOOL},
      {{.lossless = true}, R (LOSS) | R (OUTAGE)},
      {{.open = true, .spools = true, .lossless = true}, 0},
      {{.accepts_loss = true, .exports = true}, R (LOSS) | R (NFS_STAYS)},
      {{.accepts_loss = true, .exports = true, .nfs_is_ours = true}, R (LOSS)},
      {{.accepts_loss = true, .one_link = true}, R (LOSS) | R (ONE_LINK)},
  };

  for (size_t i = 0; i < UNIT_COUNT (rows); i++) {
    struct tl_risk_facts f = rows[i].facts;

    ck_assert_uint_eq (tl_setup_risks (&f),
                       rows[i].risks | R (RESET) | R (PLAIN_LINK));
    f.requires_tls = true;
    ck_assert_uint_eq (tl_setup_risks (&f), rows[i].risks | R (RESET));
  }
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("setup");
  TCase *tcase = tcase_create ("setup");

  tcase_set_timeout (tcase, 0);
  tcase_add_test (tcase, test_all);
  tcase_add_test (tcase, test_undo);
  tcase_add_test (tcase, test_risks);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
