/* What makes the pools available to clients. */
#include "machine/here.h"
#include "serve/nfs.h"
#include "serve/units.h"

#include <fcntl.h>

#define OUTAGE_LIMIT 30000 /* milliseconds */
#define EXPECT_LIMIT 2000  /* ... for which a takeover may wait */
#define NO_SUCH_UNIT 5     /* exit status of systemctl */

bool
machine_has_services (void)
{
  return host_has_systemd ();
}

static bool
tell_systemd (enum services_verb verb)
{
  /* The mode "fail" keeps a start from cancelling a stop.  A unit that has
   * started without its parameter is active, and needs a restart.
   */
  static const struct {
    const char *verb, *unit, *type, *option;
  } commands[] = {
      [SERVICES_START] = {"start", "serving", "target"},
      [SERVICES_RESTART_NFS] = {"restart", "nfs", "service", "--job-mode=fail"},
      [SERVICES_RESTART_ADDRESS] = {"restart", "address", "service",
                                    "--job-mode=fail"},
      [SERVICES_EXPECT_STOP] = {"start", "serving-stop", "service",
                                "--job-mode=fail"},
      [SERVICES_STOP] = {"stop", "serving", "target"},
      [SERVICES_BEGIN_STOP] = {"stop", "serving", "target", "--no-block"}};
  char unit[128];
  AUTO (run_clear)
  struct run run = {
      .argv =
          WORDS ("systemctl", commands[verb].verb, unit, commands[verb].option),
      .limit = verb == SERVICES_EXPECT_STOP ? EXPECT_LIMIT : UNIT_LIMIT};

  snprintf (unit, sizeof unit, "twinlog-%s@%s.%s", commands[verb].unit,
            here.options.volume, commands[verb].type);
  run_aloud (&run);
  return run.status == 0 || run.status == NO_SUCH_UNIT;
}

/* A stop of the target would wait for an added service that cannot stop.  The
 * watcher moves the pools only when clients are already waiting. */
bool
machine_set_services (enum services_verb verb)
{
  int64_t limit = here.options.follow ? OUTAGE_LIMIT : UNIT_LIMIT;

  if (verb == SERVICES_STOP_ADDED)
    return units_stop_added (here.options.volume, limit) == TL_YES;
  /* Without a list of the units, only the target can wait for NFS. */
  if (verb != SERVICES_STOP ||
      units_stop_added (here.options.volume, limit) != TL_NO)
    return tell_systemd (verb);
  return tell_systemd (SERVICES_BEGIN_STOP) &&
         units_stop_rest (here.options.volume);
}

bool
services_export_later (void)
{
  char threads[16];

  host_line (host_path (NFS_THREADS), threads, sizeof threads);
  return here.settings.config.serve_nfs && host_has_systemd () &&
         strtol (threads, NULL, 10) == 0 &&
         faccessat (AT_FDCWD, host_path (SERVE_NFS_OWNER), F_OK,
                    AT_SYMLINK_NOFOLLOW) == -1;
}

struct outcome
machine_share (const char *command)
{
  struct run run = patient (WORDS ("sh", "-c", command));

  run_aloud (&run);
  return outcome_of (&run);
}

struct health
machine_health (enum service service, bool configured)
{
  return health_read (here.options.volume, service, configured);
}

struct tl_links
machine_links (const struct tl_node_config *config)
{
  const char *watched = config ? config->watch_link : NULL, *first = NULL;
  struct tl_links links = {.watched = TL_UNKNOWN};
  struct serve_addresses all;

  if (!config || !serve_list_parse (&all, config->serve_address))
    all.n = 0;
  links.addresses = all.n;
  SERVE_FOR (one, &all) {
    links.watched_has_address |= watched && is (one->interface, watched);
    if (serve_carrier (one->interface) == TL_NO && links.dead++ == 0)
      first = one->interface;
  }
  if (watched) {
    enum tl_fact carrier = serve_carrier (watched);

    links.watched_exists = carrier != TL_UNKNOWN;
    links.watched = carrier == TL_YES ? TL_YES : TL_NO;
    if (!first && links.watched == TL_NO)
      first = watched;
  }
  snprintf (links.first_dead, sizeof links.first_dead, "%s", first ?: "");
  return links;
}
