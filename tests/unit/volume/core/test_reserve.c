/* What the core says of the memory behind the blocks. */
#include "cluster.h"
#include "unit.h"

static struct cluster c;

/* The first action of TYPE of the last step of node I. */
static const struct tl_action *
asked (unsigned i, enum tl_action_type type)
{
  const struct tl_update *update = &c.nodes[i].update;

  for (unsigned k = 0; k < update->n; k++)
    if (update->actions[k].type == type)
      return &update->actions[k];
  ck_abort_msg ("node %u is not asked for it", i);
  return NULL;
}

/* A zero keeps its memory on both nodes, or gives it back on both. */
START_TEST (zero_is_the_same_on_both)
{
  for (unsigned keep = 0; keep < 2; keep++) {
    struct unit_request r = {.core = {.op = TL_OP_ZERO,
                                      .offset = 100,
                                      .length = 2 * TL_BLOCK,
                                      .keep = keep}};
    struct tl_event event = {.type = TL_EV_REQUEST, .request = &r.core};
    struct tl_frame frame;

    cluster_pair (&c, TL_POLICY_ERROR);
    r.core.epoch = tl_core_epoch (c.nodes[0].core);
    cluster_step (&c, 0, &event);
    ck_assert_int_eq (asked (0, TL_DO_ZERO)->keep, keep);
    frame = asked (0, TL_DO_SEND)->frame;
    cluster_drop (&c, 0);
    cluster_inject (&c, 1, &frame, NULL);
    ck_assert_int_eq (asked (1, TL_DO_ZERO)->keep, keep);
    cluster_free (&c);
  }
}
END_TEST

/* What the secondary has no memory for is neither applied nor acknowledged, and
 * both nodes say why; what came before it is acknowledged.
 */
START_TEST (write_without_memory)
{
  static const char why[] = "node b has no memory left";
  struct unit_request r[2];
  struct tl_frame frames[2];
  struct tl_event event = {.type = TL_EV_FRAME,
                           .frame = {.frame = &frames[1], .no_room = why}};
  struct tl_status s;

  cluster_pair (&c, TL_POLICY_ERROR);
  event.frame.id = c.conn;
  for (unsigned i = 0; i < 2; i++) {
    cluster_write (&c, 0, &r[i], i * TL_BLOCK, TL_BLOCK, 'x');
    frames[i] = asked (0, TL_DO_SEND)->frame;
  }
  cluster_drop (&c, 0);
  cluster_inject (&c, 1, &frames[0], r[0].bytes);
  event.frame.payload = r[1].bytes;
  cluster_step (&c, 1, &event);
  ck_assert_int_eq (asked (1, TL_DO_SEND)->frame.type, TL_ACK);
  ck_assert_uint_eq (asked (1, TL_DO_SEND)->frame.sequence, frames[0].sequence);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'x');
  ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 0);
  ck_assert (!r[1].done);
  cluster_run (&c);
  for (unsigned i = 0; i < 2; i++) {
    cluster_status (&c, i, &s);
    assert_says (s.disconnect_reason, why);
    ck_assert_ptr_nonnull (strstr (c.nodes[i].log, why));
  }
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("reserve", zero_is_the_same_on_both, write_without_memory)
