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
  a->facts.services_run = run && w->now >= w->withdraw_at;
}

/* The NFS server comes first, since the address needs it. */
static void
add_findings (const struct watcher *w, json_t *report)
{
  const char *volume = w->a->options.volume;
  const struct health *nfs = &w->services[SERVICE_NFS];
  enum tl_finding degraded =
      nfs->advice[0] ? TL_FINDING_NFS_DEGRADED : TL_FINDING_NFS_STATE_FULL;

  if (nfs->is.state == TL_SERVICE_DEGRADED)
    inspect_found (report, degraded, "%s", nfs->advice);
  for (enum service s = SERVICES; s-- > 0;) {
    const struct health *health = &w->services[s];
    enum tl_service_state state = health->is.state;
    const char *name = health_name (s);

    if (state == TL_SERVICE_DOWN || state == TL_SERVICE_UNREACHABLE)
      inspect_found (report, TL_FINDING_SERVICE_DOWN,
                     "%s; see journalctl -u twinlog-%s@%s", health->detail,
                     name, volume);
    else if (health->is.failures >= TL_FAILURES)
      inspect_found (report, TL_FINDING_SERVICE_DOWN,
                     "it keeps failing; see journalctl -u twinlog-%s@%s", name,
                     volume);
    else if (state == TL_SERVICE_STOPPED && !w->a->facts.owed)
      inspect_found (report, TL_FINDING_SERVICE_DOWN,
                     "twinlog-%s@%s is stopped; run systemctl start "
                     "twinlog-serving@%s.target",
                     name, volume, volume);
    else if (state == TL_SERVICE_UNKNOWN)
      inspect_found (report, TL_FINDING_SERVICE_DOWN,
                     "twinlog-%s@%s does not report; restart it if this lasts",
                     name, volume);
    else
      continue;
    return;
  }
}

static json_t *
names_json (unsigned count, const char names[HEALTH_NAMES][HEALTH_NAME_SIZE])
{
  json_t *list = json_array ();

  for (unsigned i = 0; i < count && i < HEALTH_NAMES; i++)
    json_array_append_new (list, tl_json_string (names[i]));
  return list;
}

static void
add_clients (const struct health *nfs, json_t *report)
{
  const struct health_grace *grace = &nfs->grace;
  char words[HEALTH_GRACE_SIZE], text[sizeof nfs->detail + sizeof words + 2];

  if (grace->ended == TL_UNKNOWN)
    return;
  json_object_set_new (
      report, "nfs-grace",
      json_pack ("{s:b, s:o, s:o}", "active", grace->ended == TL_NO, "awaited",
                 grace->ended == TL_NO && grace->awaited == 0
                     ? json_null ()
                     : json_integer (grace->awaited),
                 "clients", names_json (grace->awaited, grace->names)));
  json_object_set_new (
      report, "nfs-silent",
      json_pack ("{s:I, s:o}", "count", (json_int_t)nfs->silent.count,
                 "clients", names_json (nfs->silent.count, nfs->silent.names)));
  if (grace->ended == TL_NO)
    health_grace_text (grace, words);
  else if (nfs->silent.count > 0)
    health_silent_text (&nfs->silent, words);
  else
    return;
  snprintf (text, sizeof text, "%s%s%s", nfs->detail,
            nfs->detail[0] ? "; " : "", words);
  json_object_set_new (report, "nfs-text", tl_json_string (text));
}

void
services_report (const struct watcher *w, json_t *report)
{
  const struct tl_takeover *t = &w->a->facts;

  for (enum service s = 0; s < SERVICES; s++) {
    const struct health *health = &w->services[s];
    char key[32];

    json_object_set_new (report, health_name (s),
                         json_string (health_word (health->is.state)));
    snprintf (key, sizeof key, "%s-text", health_name (s));
    if (health->detail[0])
      json_object_set_new (report, key, tl_json_string (health->detail));
  }
  add_clients (&w->services[SERVICE_NFS], report);
  if (t->fence != TL_FENCE_OFF && t->node.role == TL_PRIMARY && t->serving &&
      !t->busy)
    add_findings (w, report);
  if (t->gave_up && t->node.peer_role == TL_PRIMARY)
    inspect_found (report, TL_FINDING_SERVICE_DOWN,
                   "it failed there; after the repair, run systemctl restart "
                   "twinlog-pools@%s there",
                   w->a->options.volume);
}
