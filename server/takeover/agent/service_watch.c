/* The floating address and the NFS server, as their keepers describe them. */
#include "agent/watcher.h"

void
services_look (struct watcher *w)
{
  struct agent *a = w->a;
  const bool configured[SERVICES] = {
      [SERVICE_ADDRESS] = a->node.config && a->node.config->serve_address,
      [SERVICE_NFS] = a->node.config && a->node.config->serve_nfs};
  bool run = false;

  for (enum service s = 0; s < SERVICES; s++) {
    struct health now = machine_health (s, configured[s]);

    if (now.is.state != w->services[s].is.state ||
        now.grace.ended != w->services[s].grace.ended ||
        now.grace.awaited != w->services[s].grace.awaited ||
        now.silent.count != w->services[s].silent.count)
      report_soon (w);
    w->services[s] = now;
    run = run || (now.is.state != TL_SERVICE_OFF &&
                  now.is.state != TL_SERVICE_STOPPED);
  }
  a->facts.host.services_run = run && w->now >= w->withdraw_at;
}

/* The NFS server comes first, since the address needs it. */
static void
add_findings (const struct watcher *w, struct report_draft *draft)
{
  const char *volume = w->a->options.volume;
  const struct health *nfs = &w->services[SERVICE_NFS];
  enum tl_finding degraded =
      nfs->advice[0] ? TL_FINDING_NFS_DEGRADED : TL_FINDING_NFS_STATE_FULL;

  if (nfs->is.state == TL_SERVICE_DEGRADED)
    report_found (draft, degraded, "%s", nfs->advice);
  for (enum service s = SERVICES; s-- > 0;) {
    const struct health *health = &w->services[s];
    enum tl_service_state state = health->is.state;
    const char *name = health_name (s);

    if (state == TL_SERVICE_DOWN || state == TL_SERVICE_UNREACHABLE)
      report_found (draft, TL_FINDING_SERVICE_DOWN,
                    "%s; see journalctl -u twinlog-%s@%s", health->detail, name,
                    volume);
    else if (health->is.failures >= TL_FAILURES)
      report_found (draft, TL_FINDING_SERVICE_DOWN,
                    "it keeps failing; see journalctl -u twinlog-%s@%s", name,
                    volume);
    else if (state == TL_SERVICE_STOPPED)
      report_found (draft, TL_FINDING_SERVICE_DOWN, "twinlog-%s@%s is stopped",
                    name, volume);
    else if (state == TL_SERVICE_UNKNOWN)
      report_found (draft, TL_FINDING_SERVICE_DOWN,
                    "twinlog-%s@%s does not report; restart it if this lasts",
                    name, volume);
    else
      continue;
    return;
  }
}

static struct tl_texts
names_of (unsigned count, const char names[HEALTH_NAMES][HEALTH_NAME_SIZE])
{
  struct tl_texts texts = {0};

  for (; texts.n < count && texts.n < HEALTH_NAMES; texts.n++)
    texts.at[texts.n] = names[texts.n];
  return texts;
}

static void
add_clients (const struct health *nfs, struct report_draft *draft)
{
  struct tl_reported_services *is = &draft->is.services;
  const struct health_grace *grace = &nfs->grace;
  bool active = grace->ended == TL_NO;
  char words[HEALTH_GRACE_SIZE];

  if (grace->ended == TL_UNKNOWN)
    return;
  is->grace.reported = is->silent.reported = true;
  is->grace.active = tl_fact_of (active);
  /* A grace period that lasts awaits somebody, even if nobody is known. */
  is->grace.awaited =
      active && grace->awaited == 0 ? TL_UNCOUNTED : grace->awaited;
  is->grace.clients = names_of (grace->awaited, grace->names);
  is->silent.count = nfs->silent.count;
  is->silent.clients = names_of (nfs->silent.count, nfs->silent.names);
  if (active)
    health_grace_text (grace, words);
  else if (nfs->silent.count > 0)
    health_silent_text (&nfs->silent, words);
  else
    return;
  is->nfs_text = report_text (draft, "%s%s%s", nfs->detail,
                              nfs->detail[0] ? "; " : "", words);
}

void
services_report (const struct watcher *w, struct report_draft *draft)
{
  const struct health *address = &w->services[SERVICE_ADDRESS];
  const struct health *nfs = &w->services[SERVICE_NFS];
  const struct tl_takeover *t = &w->a->facts;

  draft->is.services =
      (struct tl_reported_services){.address = health_word (address->is.state),
                                    .address_text = address->detail,
                                    .nfs = health_word (nfs->is.state),
                                    .nfs_text = nfs->detail};
  add_clients (nfs, draft);
  if (t->fence != TL_FENCE_OFF && t->node.role == TL_PRIMARY &&
      t->derived.serving && !t->host.busy)
    add_findings (w, draft);
  if (t->memory.turn.gave_up && t->node.peer_role == TL_PRIMARY)
    report_found (draft, TL_FINDING_SERVICE_DOWN,
                  "it failed there; after the repair, run systemctl restart "
                  "twinlog-pools@%s there",
                  w->a->options.volume);
}
