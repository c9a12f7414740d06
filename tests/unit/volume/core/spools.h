/* Two nodes with spools: what the tests of their rules have in common. */
#ifndef TWINLOG_UNIT_SPOOLS_H
#define TWINLOG_UNIT_SPOOLS_H

#include "cluster.h"
#include "unit.h"

/* So far behind that no test comes there. */
#define NEVER_BEHIND (100 * (uint64_t)DEADLINE)

static struct cluster c;
static struct unit_request r;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* Both are members, and their spools follow. */
static inline void
spooling_pair (enum tl_policy policy, uint64_t lag)
{
  cluster_init (&c, policy);
  c.extra.spool = true;
  c.extra.spool_lag = lag;
  cluster_create (&c);
  for (unsigned i = 0; i < 2; i++) {
    ck_assert_int_eq (status_of (i)->spool, TL_SPOOL_FOLLOWS);
    ck_assert_uint_eq (c.nodes[i].spool.moment.id, c.nodes[i].record.spool);
  }
}

/* Write the first block; is that acknowledged without any time passing? */
static inline bool
writes (unsigned i, unsigned char fill)
{
  cluster_write (&c, i, &r, 0, TL_BLOCK, fill);
  cluster_run (&c);
  return r.done && r.core.error == 0;
}

/* Node a is the only member; its spool has `x`, and fails at `y`. */
static inline void
spool_of_a_fails (void)
{
  ck_assert (writes (0, 'x'));
  c.fail_spools = 1;
  ck_assert (writes (0, 'y'));
  cluster_crash (&c, 0);
  c.fail_spools = 0;
}

/* Node I tells its peer that it stops; cluster_stop alone loses that frame. */
static inline void
says_goodbye (unsigned i)
{
  cluster_step (&c, i, &(struct tl_event){.type = TL_EV_STOP});
  cluster_run (&c);
}

/* Both machines fail at once: neither notices that the other one did. */
static inline void
crash_both (void)
{
  cluster_crash (&c, 0);
  cluster_crash (&c, 1);
}

static inline void
start_both (void)
{
  cluster_start (&c, 0);
  cluster_start (&c, 1);
}

/* A node that goes on has TEXT, and fills the other one. */
static inline void
goes_on_with (unsigned i, char text)
{
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_int_eq (status_of (i)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.copies, 2);
  ck_assert_int_eq (status_of (!i)->disk, TL_DISK_UPTODATE);
  ck_assert_int_eq (c.nodes[i].bytes[0], text);
  ck_assert_mem_eq (c.nodes[0].bytes, c.nodes[1].bytes, SIZE);
  ck_assert (writes (i, 'n'));
}

/* Nobody goes on unasked, nor does node I at the word of FLAGS. */
static inline void
refuses (unsigned i, unsigned flags, const char *why)
{
  ck_assert_int_eq (cluster_command (&c, i, TL_CMD_PROMOTE, flags), TL_REFUSED);
  assert_says (cluster_reply (&c, i), why);
  ck_assert_int_eq (status_of (i)->role, TL_SECONDARY);
}

#endif
