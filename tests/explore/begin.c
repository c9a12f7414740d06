/* Bring the world to where a scenario begins. */
#include "explore.h"

#include <assert.h>

/* Carry everything until nothing moves. */
static void
settle (bool dial)
{
  static const enum move_kind order[] = {
      MOVE_RESTORED, MOVE_STORED,  MOVE_MOMENT, MOVE_SPOOLED,
      MOVE_ANSWER,   MOVE_DELIVER, MOVE_DIAL};
  bool moved = true;

  while (moved) {
    moved = false;
    for (unsigned k = 0; !moved && k < sizeof order / sizeof order[0]; k++)
      for (unsigned i = 0; !moved && i < 2 * CONNS; i++)
        moved = (dial || order[k] != MOVE_DIAL) &&
                move_apply ((struct move){(uint8_t)order[k], (uint8_t)(i % 2),
                                          (uint8_t)(i / 2)});
  }
}

static void
begin_pair (void)
{
  world_start (1);
  settle (true);
  world_command (0, TL_CMD_CREATE, 0);
  settle (true);
  assert (world.nodes[0].core->peer_stored);
}

static void
write_to (unsigned node, unsigned block)
{
  world_request (node, TL_OP_WRITE, block);
  settle (false);
  assert (world.acknowledged[block] == world.tag);
}

static void
begin_left (void)
{
  begin_pair ();
  wire_cut (0);
  settle (false);
  if (scenario->policy != TL_POLICY_ARBITER)
    world_command (0, TL_CMD_DEGRADE, TL_FENCED);
  settle (false);
  write_to (0, 0);
}

static void
begin_down (void)
{
  begin_pair ();
  for (unsigned i = 0; i < 2; i++) {
    spools_stop (i);
    world_crash (i, 0);
    settle (false);
  }
}

static void
begin_again (void)
{
  begin_down ();
  for (unsigned i = 0; i < 2; i++) {
    world.nodes[i].spool.backup = world.nodes[i].spool.durable;
    world_start (i);
  }
  for (unsigned i = 0; i < 100; i++) {
    settle (true);
    if (world.nodes[0].core->peer_stored)
      return;
    move_apply ((struct move){MOVE_TIME, (uint8_t)(i % 2), 0});
  }
  assert (!"the pair serves again");
}

void
scenario_begin (const struct scenario *s)
{
  world_init (s);
  world_start (0);
  switch (s->begin) {
  case FRESH:
    world_start (1);
    break;
  case PAIR:
    begin_pair ();
    break;
  case LONE:
    world_command (0, TL_CMD_CREATE, TL_ALONE);
    settle (false);
    for (unsigned b = 0; b < blocks_of (s); b += 2)
      write_to (0, b);
    world_start (1);
    break;
  case LEFT:
    begin_left ();
    break;
  case OFF:
    begin_pair ();
    world_crash (1, 0);
    settle (false);
    if (s->policy != TL_POLICY_ARBITER)
      world_command (0, TL_CMD_DEGRADE, TL_FENCED);
    settle (false);
    write_to (0, 0);
    break;
  case DOWN:
    begin_down ();
    break;
  case AGAIN:
    begin_again ();
    break;
  case SPLIT:
    begin_left ();
    world_command (1, TL_CMD_PROMOTE, TL_FENCED);
    settle (false);
    write_to (1, 0);
    break;
  }
  if (s->drained) {
    marks_look (0);
    world_command (0, TL_CMD_DRAIN, 0);
    settle (false);
    assert (tl_view_marked (&world.arbiter_view));
  }
  check_state ();
  memcpy (world.budget, s->budget, sizeof world.budget);
  for (unsigned i = 0; i < 2 && s->budget[WAKES] > 0; i++)
    if (!saved_take (i))
      assert (!"a snapshot can be taken");
}
