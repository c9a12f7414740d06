/* All parameters together: their defaults and their contradictions. */
#include "config/table.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEADLINE_DEFAULT "5"       /* seconds */
#define ARBITER_DISKS_TIMEOUT "10" /* seconds; they may be busy */
#define HANG_TIMEOUT_DEFAULT "40"  /* seconds */
#define TAKEOVER_SPOOL_LAG "1"     /* seconds */
#define BUSY_POLL_DEFAULT "200"    /* microseconds */

const char *
tl_cite (const struct tl_parameters *p, enum tl_key key, char *space,
         size_t size)
{
  const struct tl_given *given = tl_effective (p, key);

  if (given->line)
    snprintf (space, size, "%s=%s (%s:%u)", tl_parameter_table[key].key,
              given->text, p->path, given->line);
  else
    snprintf (space, size, "%s=%s", tl_parameter_table[key].key, given->text);
  return space;
}

static int
fill_default (struct tl_parameters *p, enum tl_key key, const char *format,
              const char *argument, char *error, size_t error_size)
{
  char text[256], space[256];
  const char *bad;

  if (tl_effective (p, key)->text)
    return 0;
  snprintf (text, sizeof text, format, argument);
  p->command[key] = (struct tl_given){.text = strdup (text), .standard = true};
  if (!p->command[key].text)
    return tl_refuse (error, error_size, "out of memory");
  bad = tl_parse_value (p, key, p->command[key].text, space, sizeof space);
  if (bad)
    return tl_refuse (error, error_size, "%s=%s: %s",
                      tl_parameter_table[key].key, text, bad);
  return 0;
}

/* Has another parameter this PATH? */
static bool
is_taken (const struct tl_parameters *p, const char *path)
{
  return strcmp (path, p->config.control) == 0 ||
         strcmp (path, p->config.state) == 0 ||
         (p->config.store && strcmp (path, p->config.store) == 0) ||
         (p->config.spool && strcmp (path, p->config.spool) == 0);
}

static int
check_files (const struct tl_parameters *p, char *error, size_t error_size)
{
  static const enum tl_key paths[] = {TL_KEY_CONTROL, TL_KEY_NBD, TL_KEY_STATE,
                                      TL_KEY_STORE, TL_KEY_SPOOL};
  const char *const values[] = {p->config.control, p->config.nbd,
                                p->config.state, p->config.store,
                                p->config.spool};
  const unsigned n = countof (paths);
  char one[512], two[512];

  for (unsigned i = 0; i < n; i++)
    for (unsigned j = i + 1; j < n; j++)
      if (values[i] && values[j] && strcmp (values[i], values[j]) == 0)
        return tl_refuse (error, error_size,
                          "%s and %s are one file; each needs its own",
                          tl_cite (p, paths[i], one, sizeof one),
                          tl_cite (p, paths[j], two, sizeof two));
  return 0;
}

static int
needs_arbiter (const struct tl_parameters *p, enum tl_key key, char *error,
               size_t error_size)
{
  char one[512];

  return tl_refuse (error, error_size,
                    "%s needs an arbiter; give arbiter=COMMAND or "
                    "arbiter-disks=PARTITIONS",
                    tl_cite (p, key, one, sizeof one));
}

/* arbiter-disks= stands for an arbiter=. */
static int
fill_arbiter (struct tl_parameters *p, char *error, size_t error_size)
{
  char **command = &p->paths[TL_KEY_ARBITER];
  const char *second;
  char one[512], two[512];

  if (!p->config.arbiter_disks)
    return 0;
  second = strchr (p->config.arbiter_disks, ' ');
  if (second && !strchr (second + 1, ' '))
    return tl_refuse (error, error_size, "%s: " TL_DISK_COUNT,
                      tl_cite (p, TL_KEY_ARBITER_DISKS, one, sizeof one));
  if (tl_effective (p, TL_KEY_ARBITER)->text)
    return tl_refuse (error, error_size,
                      "%s contradicts %s: a volume has one arbiter; leave one "
                      "of them out",
                      tl_cite (p, TL_KEY_ARBITER_DISKS, one, sizeof one),
                      tl_cite (p, TL_KEY_ARBITER, two, sizeof two));
  free (*command);
  p->config.arbiter = *command =
      tl_arbiter_disks_command (p->config.arbiter_disks);
  if (!*command)
    return tl_refuse (error, error_size, "out of memory");
  return fill_default (p, TL_KEY_ARBITER_TIMEOUT, "%s", ARBITER_DISKS_TIMEOUT,
                       error, error_size);
}

/* ZFS survives the rollback of its log, but XFS and ext4 do not.  Only
 * takeover= says that the volume is for ZFS.  A lag of 0 holds only while no
 * write passes a failed spool.
 */
static int
fill_spool (struct tl_parameters *p, char *error, size_t error_size)
{
  if (!p->config.spool)
    return 0;
  if (fill_default (p, TL_KEY_SPOOL_LAG, "%s",
                    p->config.fence == TL_FENCE_OFF ? "0" : TAKEOVER_SPOOL_LAG,
                    error, error_size) == -1)
    return -1;
  return fill_default (p, TL_KEY_SPOOL_FAILURE, "%s",
                       p->config.spool_lag == 0 ? "freeze" : "continue", error,
                       error_size);
}

static int
check_takeover (struct tl_parameters *p, char *error, size_t error_size)
{
  char one[512], two[512];

  if (p->config.fence == TL_FENCE_OFF && p->config.accepts_loss)
    return tl_refuse (error, error_size, "%s needs a takeover; give takeover=",
                      tl_cite (p, TL_KEY_LOG_LOSS, one, sizeof one));
  if (p->config.fence == TL_FENCE_OFF && p->config.detection == TL_BY_SILENCE)
    return tl_refuse (error, error_size, "%s needs a takeover; give takeover=",
                      tl_cite (p, TL_KEY_DETECTION, one, sizeof one));
  if (p->config.fence == TL_FENCE_OFF)
    return 0;
  if (!p->config.arbiter)
    return needs_arbiter (p, TL_KEY_TAKEOVER, error, error_size);
  if (!p->config.nbd)
    return tl_refuse (error, error_size,
                      "%s needs the built-in NBD socket: leave nbd=off out",
                      tl_cite (p, TL_KEY_TAKEOVER, one, sizeof one));
  if (p->config.policy != TL_POLICY_ARBITER)
    return tl_refuse (error, error_size,
                      "%s contradicts %s: a primary that does not ask the "
                      "arbiter loses against its peer; leave "
                      "on-partner-loss out",
                      tl_cite (p, TL_KEY_TAKEOVER, one, sizeof one),
                      tl_cite (p, TL_KEY_POLICY, two, sizeof two));
  if (fill_default (p, TL_KEY_AUTO_PROMOTE, "%s", "on", error, error_size) ==
      -1)
    return -1;
  if (!p->config.auto_promote)
    return tl_refuse (error, error_size,
                      "%s contradicts %s: a takeover begins with a promotion; "
                      "leave auto-promote out",
                      tl_cite (p, TL_KEY_TAKEOVER, one, sizeof one),
                      tl_cite (p, TL_KEY_AUTO_PROMOTE, two, sizeof two));
  return 0;
}

static int
check_contradictions (const struct tl_parameters *p, char *error,
                      size_t error_size)
{
  char one[512], two[512];

  if (p->config.policy == TL_POLICY_ARBITER && !p->config.arbiter)
    return needs_arbiter (p, TL_KEY_POLICY, error, error_size);
  if (p->config.policy == TL_POLICY_CONTINUE && p->config.arbiter)
    return tl_refuse (error, error_size,
                      "%s contradicts %s: a node that continues without asking "
                      "makes an arbiter useless; leave one of them out",
                      tl_cite (p, TL_KEY_POLICY, one, sizeof one),
                      tl_cite (p,
                               p->config.arbiter_disks ? TL_KEY_ARBITER_DISKS
                                                       : TL_KEY_ARBITER,
                               two, sizeof two));
  if (p->config.auto_promote && !p->config.arbiter)
    return needs_arbiter (p, TL_KEY_AUTO_PROMOTE, error, error_size);
  if (p->config.arbiter_timeout && !p->config.arbiter)
    return needs_arbiter (p, TL_KEY_ARBITER_TIMEOUT, error, error_size);
  if (strcmp (p->config.listen, p->config.peer) == 0)
    return tl_refuse (error, error_size,
                      "%s is this node's own address, %s; give the peer's",
                      tl_cite (p, TL_KEY_PEER, one, sizeof one),
                      tl_cite (p, TL_KEY_LISTEN, two, sizeof two));
  if (check_files (p, error, error_size) == -1)
    return -1;
  if (p->config.store && p->config.spool)
    return tl_refuse (error, error_size,
                      "%s contradicts %s: the two could hold different "
                      "versions of the data; leave one of them out",
                      tl_cite (p, TL_KEY_SPOOL, one, sizeof one),
                      tl_cite (p, TL_KEY_STORE, two, sizeof two));
  for (enum tl_key key = TL_KEY_SPOOL_LAG; key <= TL_KEY_SPOOL_FAILURE; key++)
    if (!p->config.spool && tl_effective (p, key)->text)
      return tl_refuse (error, error_size, "%s needs a spool; give spool=PATH",
                        tl_cite (p, key, one, sizeof one));
  return 0;
}

static int
check_tls (struct tl_parameters *p, char *error, size_t error_size)
{
  struct tl_tls_config *tls = &p->config.tls;
  bool keys = tls->psk || tls->certificates;
  char one[512], two[512];

  if (fill_default (p, TL_KEY_TLS, "%s", "require", error, error_size) == -1)
    return -1;
  tls->typed = !tl_effective (p, TL_KEY_TLS)->standard;
  tls->own = !keys && tls->mode != TL_TLS_OFF;
  if (tls->psk && tls->certificates)
    return tl_refuse (error, error_size,
                      "%s contradicts %s; leave one of them out",
                      tl_cite (p, TL_KEY_TLS_PSK, one, sizeof one),
                      tl_cite (p, TL_KEY_TLS_CERTIFICATES, two, sizeof two));
  if (!keys && tls->peer)
    return tl_refuse (
        error, error_size,
        "%s needs keys; give tls-psk=FILE or tls-certificates=DIR",
        tl_cite (p, TL_KEY_TLS_PEER, one, sizeof one));
  if (tls->certificates && !tls->peer)
    return tl_refuse (error, error_size,
                      "%s needs the name of the peer; give tls-peer=NODE",
                      tl_cite (p, TL_KEY_TLS_CERTIFICATES, one, sizeof one));
  if (tls->peer && strcasecmp (tls->peer, p->config.node) == 0)
    return tl_refuse (error, error_size,
                      "%s is this node's own name; give the peer's",
                      tl_cite (p, TL_KEY_TLS_PEER, one, sizeof one));
  return 0;
}

/* In a file for both machines, peer= may come from another line. */
static int
check_link (const struct tl_parameters *p, char *error, size_t error_size)
{
  unsigned listen = tl_effective (p, TL_KEY_LISTEN)->line;
  unsigned peer = tl_effective (p, TL_KEY_PEER)->line;
  char cause[768];

  if (!p->selected || !listen || !peer || !p->host.check_link ||
      p->host.check_link (p->config.listen, p->config.peer, cause,
                          sizeof cause) == 0)
    return 0;
  return tl_refuse (error, error_size,
                    "%s; correct %s:%u or %s:%u, or give peer@ for both nodes",
                    cause, p->path, listen, p->path, peer);
}

int
tl_parameters_check (struct tl_parameters *p, char *error, size_t error_size)
{
  char space[256];

  if (tl_parameters_select (p, error, error_size) == -1)
    return -1;
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (tl_parameter_table[k].required && !tl_effective (p, k)->text)
      return tl_refuse (
          error, error_size,
          "%s= is missing; size, name, node, listen and peer must be "
          "given",
          tl_parameter_table[k].key);

  /* Values were parsed as they came; those that count are parsed last. */
  for (unsigned k = 0; k < TL_KEYS; k++) {
    const char *text = tl_effective (p, k)->text;

    if (text && tl_parse_value (p, k, text, space, sizeof space))
      return tl_refuse (error, error_size, "%s=%s: cannot be used",
                        tl_parameter_table[k].key, text);
  }
  if (fill_arbiter (p, error, error_size) == -1 ||
      fill_default (p, TL_KEY_CONTROL, "/run/twinlog/%s.ctl", p->config.volume,
                    error, error_size) == -1 ||
      fill_default (p, TL_KEY_NBD, "/run/twinlog/%s.nbd", p->config.volume,
                    error, error_size) == -1 ||
      fill_default (p, TL_KEY_STATE, "/var/lib/twinlog/%s.state",
                    p->config.volume, error, error_size) == -1 ||
      fill_default (p, TL_KEY_LOCK, "%s", "on", error, error_size) == -1 ||
      fill_default (p, TL_KEY_FLUSH, "%s", "auto", error, error_size) == -1 ||
      fill_default (p, TL_KEY_POLICY, "%s",
                    p->config.arbiter ? "arbiter" : "freeze", error,
                    error_size) == -1 ||
      fill_default (p, TL_KEY_DEADLINE, "%s", DEADLINE_DEFAULT, error,
                    error_size) == -1 ||
      fill_spool (p, error, error_size) == -1 ||
      fill_default (p, TL_KEY_HANG_TIMEOUT, "%s", HANG_TIMEOUT_DEFAULT, error,
                    error_size) == -1 ||
      fill_default (p, TL_KEY_BUSY_POLL, "%s", BUSY_POLL_DEFAULT, error,
                    error_size) == -1)
    return -1;
  p->config.fence_in_doubt = tl_value_in_doubt (p, TL_KEY_TAKEOVER, NULL, 0);
  p->config.nbd_standard = p->command[TL_KEY_NBD].standard;
  if (p->config.nbd_standard && is_taken (p, p->config.nbd))
    p->config.nbd = NULL;
  if (check_tls (p, error, error_size) == -1 ||
      check_takeover (p, error, error_size) == -1 ||
      check_contradictions (p, error, error_size) == -1)
    return -1;
  return check_link (p, error, error_size);
}
