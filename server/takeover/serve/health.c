#include "serve/health.h"
#include "serve/serve.h"
#include "lib/clock.h"
#include "lib/host.h"
#include "lib/record.h"
#include "lib/cleanup.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Milliseconds. */
#define VALID 10000
#define SERIES_GAP 120000

#define GRACE SERVE_NFS_RUN "/grace"

unsigned
health_failures (const struct health_series *series)
{
  return clock_since_boot () < series->last + SERIES_GAP ? series->length : 0;
}

void
health_count (struct health_series *series)
{
  series->length = health_failures (series) + 1;
  series->last = clock_since_boot ();
}

static const char *
path_of (const char *volume, enum service service)
{
  return host_path ("/run/twinlog-%s.%s-health", volume, health_name (service));
}

static void
write_record (const char *volume, enum service service,
              struct tl_service_seen is, const char *detail, const char *more)
{
  serve_publish (
      path_of (volume, service),
      RECORD_FORMAT "time=%lld\nstate=%s\nfailures=%u\ndetail=%.*s\n%s%s",
      (long long)clock_since_boot (), health_word (is.state), is.failures,
      HEALTH_DETAIL_SIZE - 1, detail, is.partial ? "partial=yes\n" : "", more);
}

void
health_write_nfs (const char *volume, struct tl_service_seen is,
                  const char *detail, const char *advice)
{
  char line[HEALTH_ADVICE_SIZE + 16];

  snprintf (line, sizeof line, "advice=%s\n", advice);
  write_record (volume, SERVICE_NFS, is, detail, advice[0] ? line : "");
}

void
health_write_addresses (const char *volume, struct tl_service_seen is,
                        const char *detail, const char *applied)
{
  char line[SERVE_LIST_SIZE + 16] = "";

  if (applied)
    snprintf (line, sizeof line, "applied=%s\n", applied[0] ? applied : "none");
  write_record (volume, SERVICE_ADDRESS, is, detail, line);
}

bool
health_has_applied (const char *volume, const char *list)
{
  AUTO_FREE char *record = record_load (
      open (path_of (volume, SERVICE_ADDRESS), O_RDONLY | O_CLOEXEC));
  char applied[SERVE_LIST_SIZE];

  record_value (record, "applied", applied, sizeof applied);
  return strcmp (applied, list[0] ? list : "none") == 0;
}

void
health_remove (const char *volume, enum service service)
{
  unlink (path_of (volume, service));
}

static bool
is_started (const char *volume, enum service service)
{
  char owner[NAME_MAX + 1] = "";

  if (service == SERVICE_ADDRESS)
    return access (host_path (SERVE_ADDRESS_NOTE, volume), F_OK) == 0;
  return readlink (host_path (SERVE_NFS_OWNER), owner, NAME_MAX) > 0 &&
         strcmp (owner, volume) == 0;
}

static bool
is_recent (const char *record)
{
  char text[32];

  return record_value (record, "time", text, sizeof text) &&
         clock_since_boot () - VALID < strtoll (text, NULL, 10);
}

/* Their number is under KEY, and their names under PREFIX0 and so on. */
static unsigned
read_names (const char *record, const char *key, const char *prefix,
            char names[HEALTH_NAMES][HEALTH_NAME_SIZE])
{
  char text[32];
  unsigned count;

  record_value (record, key, text, sizeof text);
  count = (unsigned)strtoul (text, NULL, 10);
  for (unsigned i = 0; i < count && i < HEALTH_NAMES; i++) {
    snprintf (text, sizeof text, "%s%u", prefix, i);
    record_value (record, text, names[i], HEALTH_NAME_SIZE);
  }
  return count;
}

static void
read_grace (struct health_grace *grace, struct health_silent *silent)
{
  AUTO_FREE char *record =
      record_load (open (host_path (GRACE), O_RDONLY | O_CLOEXEC));
  char text[32];

  if (is_recent (record) && record_value (record, "ended", text, sizeof text)) {
    grace->ended = strcmp (text, "yes") == 0 ? TL_YES : TL_NO;
    grace->awaited = read_names (record, "awaited", "client", grace->names);
    silent->count = read_names (record, "silent", "silent", silent->names);
  }
}

struct health
health_read (const char *volume, enum service service, bool configured)
{
  struct health health = {0};
  AUTO_FREE char *record = NULL;
  char text[32];

  if (!is_started (volume, service)) {
    health.is.state = configured ? TL_SERVICE_STOPPED : TL_SERVICE_OFF;
    return health;
  }
  record = record_load (open (path_of (volume, service), O_RDONLY | O_CLOEXEC));
  if (is_recent (record)) {
    record_value (record, "state", text, sizeof text);
    for (enum tl_service_state state = 0; state <= TL_SERVICE_DOWN; state++)
      if (strcmp (text, health_word (state)) == 0)
        health.is.state = state;
    record_value (record, "failures", text, sizeof text);
    health.is.failures = (unsigned)strtoul (text, NULL, 10);
    health.is.partial = record_value (record, "partial", text, sizeof text);
    record_value (record, "detail", health.detail, sizeof health.detail);
    record_value (record, "advice", health.advice, sizeof health.advice);
  }
  if (service == SERVICE_NFS && (health.is.state == TL_SERVICE_UP ||
                                 health.is.state == TL_SERVICE_DEGRADED))
    read_grace (&health.grace, &health.silent);
  return health;
}

/* ---- The grace period ---- */

void
health_write_grace (const struct health_grace *grace,
                    const struct health_silent *silent)
{
  char *text = NULL;
  size_t size;
  FILE *record = open_memstream (&text, &size);

  if (!record)
    return;
  fprintf (record, RECORD_FORMAT "time=%lld\nawaited=%u\n",
           (long long)clock_since_boot (), grace->awaited);
  if (grace->ended != TL_UNKNOWN)
    fprintf (record, "ended=%s\n", grace->ended == TL_YES ? "yes" : "no");
  for (unsigned i = 0; i < grace->awaited && i < HEALTH_NAMES; i++)
    fprintf (record, "client%u=%s\n", i, grace->names[i]);
  if (silent->count > 0)
    fprintf (record, "silent=%u\n", silent->count);
  for (unsigned i = 0; i < silent->count && i < HEALTH_NAMES; i++)
    fprintf (record, "silent%u=%s\n", i, silent->names[i]);
  if (fclose (record) == 0 && text)
    serve_publish (host_path (GRACE), "%s", text);
  free (text);
}

void
health_remove_grace (void)
{
  unlink (host_path (GRACE));
}
