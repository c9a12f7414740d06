/* The arbiter: one record that is compared and swapped, and every way in which
 * its answers can be late, wrong in time or missing.
 */
#include "sim.h"

#include <stdlib.h>

void
arbiter_reset (struct sim *sim)
{
  struct arbiter *arbiter = &sim->arbiter;

  arbiter->exists = false;
  arbiter->view.mark.kind = TL_MARK_NONE;
  for (unsigned i = 0; i < PLACES; i++)
    arbiter->places[i].exists = false;
  arbiter->down_until = arbiter->slow_until = arbiter->astray_until = 0;
  for (unsigned i = 0; i < NODES; i++)
    arbiter->cut_until[i] = 0;
  arbiter->n = 0;
}

/* The question leaves the node.  It may be answered only after its asker gave
 * up waiting, or died: the swap counts all the same.
 */
void
arbiter_ask (struct sim *sim, struct node *node, const struct tl_action *action)
{
  struct arbiter *arbiter = &sim->arbiter;
  struct rng *rng = &sim->rng;

  if (node->uses.place == 0 || node->asking) {
    sim_violate (sim, "%s asks the arbiter %s", node->name,
                 node->asking ? "while it asks" : "that it does not have");
    return;
  }
  if (arbiter->n == arbiter->room) {
    arbiter->room = arbiter->room ? arbiter->room * 2 : 32;
    arbiter->questions = realloc (arbiter->questions,
                                  arbiter->room * sizeof *arbiter->questions);
    if (!arbiter->questions)
      abort ();
  }

  uint64_t id = arbiter->n++;
  struct question *question = &arbiter->questions[id];

  *question = (struct question){
      .place = node->uses.place,
      .create = action->create,
      .renews = action->renews,
      .uuid = action->uuid,
      .before = action->before,
      .after = action->after,
      .node = node->index,
      .life = node->life,
  };
  node->asking = true;

  uint64_t lands = sim->now + rng_between (rng, 200, 10 * MS);

  if (rng_percent (rng, arbiter->unknown)) {
    /* Silence after a time; the swap is made before, after or never. */
    uint64_t ends = lands + rng_below (rng, 200 * MS);

    question->silent = true;
    if (rng_percent (rng, 30))
      lands = ends + rng_below (rng, 500 * MS);
    else if (rng_percent (rng, 50))
      lands = UINT64_MAX;
    if (lands == UINT64_MAX)
      sim_count (sim, T_UNKNOWN_NOT_SWAPPED);
    else
      sim_at (sim, lands, K_QUESTION, NULL, id, 0);
    sim_at (sim, ends, K_ANSWER, node, id, 1);
    return;
  }
  if (arbiter->slow_until > sim->now)
    lands += rng_below (rng, sim->deadline * 2);
  else if (rng_percent (rng, 5))
    lands += rng_below (rng, 300 * MS);
  sim_at (sim, lands, K_QUESTION, NULL, id, 0);
}

/* Its directory is not mounted, or is that of another pair, or an old copy: it
 * compares with what it finds there, and swaps nothing.
 */
static void
look_astray (struct sim *sim, struct question *question)
{
  struct tl_view *stands = &question->stands;

  sim_count (sim, T_ARBITER_ASTRAY);
  question->landed = true;
  question->result = TL_ANSWER_LOST;
  question->known = rng_percent (&sim->rng, 60);
  question->uuid_stands = question->uuid;
  question->uuid_stands.bytes[0] ^= rng_percent (&sim->rng, 50);
  *stands = question->before;
  stands->id = rng_next (&sim->rng) | 1;
  if (stands->number > 1 && --stands->number == 1)
    stands->parent = 0;
  TRACE (sim, "arbiter: refused %s, it looks astray",
         sim_view_text (&question->after));
}

static bool
matches (const struct arbiter *arbiter, const struct question *question)
{
  const struct place *place = &arbiter->places[question->place];

  return question->create
             ? !place->exists
             : place->exists && tl_uuid_equal (&place->uuid, &question->uuid) &&
                   tl_view_equal (&place->view, &question->before);
}

static void
compare_and_swap (struct sim *sim, struct question *question, bool lost_track)
{
  struct arbiter *arbiter = &sim->arbiter;
  struct place *place = &arbiter->places[question->place];

  question->landed = true;
  if (matches (arbiter, question)) {
    sim_count (sim, T_SWAPS);
    if (lost_track || question->answered)
      sim_count (sim, T_SWAPS_LATE);
    if (!question->create && tl_view_equal (&question->after, &place->view))
      question->after.mark.renewals =
          place->view.mark.renewals + question->renews;
    machines_swap (sim, &question->after);
    *place = (struct place){true, question->uuid, question->after};
    if (!sim->reloads.migrates || !arbiter->exists ||
        migrate_rank (sim, &place->view) >=
            migrate_rank (sim, &arbiter->view)) {
      arbiter->exists = true;
      arbiter->uuid = question->uuid;
      arbiter->view = question->after;
    }
    history_learn (sim, &question->after);
    question->result = TL_ANSWER_DONE;
    TRACE (sim, "arbiter %u: swapped to %s", question->place,
           sim_view_text (&question->after));
  } else {
    sim_count (sim, T_SWAPS_LOST);
    question->result = TL_ANSWER_LOST;
    question->known = place->exists;
    question->uuid_stands = place->uuid;
    question->stands = place->view;
    TRACE (sim, "arbiter %u: refused %s, %s stands", question->place,
           sim_view_text (&question->after),
           place->exists ? sim_view_text (&place->view) : "nothing");
  }
}

/* The question reaches the arbiter. */
void
arbiter_question (struct sim *sim, uint64_t id)
{
  struct arbiter *arbiter = &sim->arbiter;
  struct question *question = &arbiter->questions[id];
  struct node *node = &sim->nodes[question->node];
  bool lost_track = !node->alive || node->life != question->life;

  if (arbiter->down_until > sim->now ||
      arbiter->cut_until[question->node] > sim->now ||
      !machines_reach_arbiter (sim, question->node,
                               matches (arbiter, question))) {
    if (!lost_track && !question->silent)
      sim_at (sim, sim->now + rng_between (&sim->rng, MS, 100 * MS), K_ANSWER,
              node, id, 1);
    return;
  }

  if (arbiter->astray_until > sim->now && !question->create)
    look_astray (sim, question);
  else
    compare_and_swap (sim, question, lost_track);
  if (!lost_track && !question->silent)
    sim_at (sim, sim->now + rng_between (&sim->rng, 200, 10 * MS), K_ANSWER,
            node, id, 0);
}

/* An answer, or the end of the wait for one, reaches the node. */
void
arbiter_answer (struct sim *sim, uint64_t id, bool silence)
{
  struct question *question = &sim->arbiter.questions[id];
  struct node *node = &sim->nodes[question->node];
  struct tl_event event = {.type = TL_EV_ANSWER};

  if (!node->asking || question->answered)
    return;
  question->answered = true;
  node->asking = false;
  if (silence) {
    if (question->landed && question->result == TL_ANSWER_DONE)
      sim_count (sim, T_UNKNOWN_SWAPPED);
    event.answer.result = TL_ANSWER_UNKNOWN;
    event.answer.reason = "no answer";
  } else {
    event.answer.result = question->result;
    event.answer.known = question->known;
    event.answer.uuid = question->uuid_stands;
    event.answer.view = question->stands;
  }
  if (sim->ram_kept && sim->schedule.stage == HEAL_NO &&
      rng_percent (&sim->rng, 3)) {
    schedule_crash (sim, node, "crashes, the arbiter's answer unheard", false);
    return;
  }
  node_step (sim, node, &event);
}
