/* Who becomes primary, and who stops being it: rule V7 of twinlog-views(7). Who
 * may be promoted is in promote.c.
 */
#include "internal.h"

#include <errno.h>
#include <inttypes.h>

void
become_primary (struct tl_core *c)
{
  c->role = TL_PRIMARY;
  c->epoch++;
  c->stamp = c->random;
  c->demoted = c->promotion_wanted = false;
  c->lost_at = 0;
  c->connected_view = c->record.view.id; /* nobody else acknowledges in it */
  c->counters.promotions++;
  c->promotion = c->handed_over ? (struct tl_promotion){.loss = TL_LOSS_NONE}
                                : promotion_now (c, false);
  c->recheck = true;
  changed (c);
  say (c, "Primary in view %" PRIu64 "%s", c->record.view.number,
       is_only_member (c) && !tl_view_marked (&c->record.view)
           ? ", with the ONLY copy of the data"
           : "");
  if (c->phase == PHASE_NONE) {
    handshake_abort (c); /* our hello said Secondary */
  } else {
    source_wait (c);
    send_view (c, TL_VIEW, 0, &c->record.uuid, &c->record.view);
  }
}

/* V7: fail all that waits before anything else is applied. */
void
step_down (struct tl_core *c, enum tl_level level, const char *why)
{
  if (c->role != TL_PRIMARY)
    return;
  c->role = TL_SECONDARY;
  c->lost_at = 0;
  c->draining = c->handed_over = false;
  hold_role_lost (c);
  verify_interrupted (c);
  changed (c);
  if (c->phase == PHASE_NONE)
    handshake_abort (c); /* our hello said Primary */
  requests_fail (c, ESHUTDOWN);
  say_as (c, level, "Secondary: %s", why);
}

void
run_demote (struct tl_core *c)
{
  c->promotion_wanted = false;
  if (c->role != TL_PRIMARY) {
    if (c->command.operation.flags & TL_DISCONNECT)
      hold_role_lost (c);
    reply (c, WAIT_RUN, TL_DONE, "Secondary");
    return;
  }
  if (command_blocked (c, "demote", ""))
    return;
  c->demoted = true;
  step_down (c, TL_INFO, "demoted");
  session_close (c, TL_NOTICE, true, "demoted");
  reply (c, WAIT_RUN, TL_DONE, "Secondary");
}

/* A node starts whose RAM was kept.  V3: a proposal whose outcome it does not
 * know is asked again, before anything else.  V7: a lone primary resumes.
 */
void
resume (struct tl_core *c)
{
  const struct tl_view *proposal = &c->record.proposal;

  if (c->record.view.number == 1 && c->kept->data == TL_EMPTY &&
      c->record.incarnation == c->kept->incarnation &&
      strcmp (c->record.view.primary, c->node) == 0) {
    /* Its create was stored, and the process ended before it acted. */
    make_blank (c, TL_COMPLETE);
    become_primary (c);
    return;
  }
  if (!is_member (c)) {
    if (!c->spool.reading)
      waive_lost (c);
    return;
  }
  if (proposal->number == 0 || !c->config.arbiter) {
    if (is_only_member (c) && may_be_succeeded (c))
      promote_view (c, false);
    else if (is_only_member (c))
      become_primary (c);
    return;
  }
  agree_idle (c);
  if (strcmp (proposal->primary, c->node) != 0)
    c->agree.kind = KIND_HANDOVER;
  else
    c->agree.kind = proposal->n_members == 1 ? KIND_PROMOTE : KIND_JOIN;
  c->agree.before = c->record.view;
  c->agree.view = *proposal;
  c->agree.uuid = c->record.uuid;
  c->agree.promotion = promotion_now (c, false);
  c->agree.doubtful = true;
  agree_ask (c);
}
