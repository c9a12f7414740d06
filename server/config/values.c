/* The values of the parameters, each by itself. */
#include "config/typed.h"
#include "config/values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

#define DEADLINE_MIN 200000
#define DEADLINE_MAX 300000000
#define SPOOL_LAG_MAX 60000000
#define RATE_MIN 65536
#define BUSY_POLL_MAX 10000
#define CPU_LATENCY_MAX 1000

static const char *
parse_size (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  const char *bad = tl_typed_size (&p->config.size, text);

  if (bad)
    return bad;
  if (p->config.size == 0)
    return "the size must not be 0";
  if (p->config.size % TL_BLOCK) {
    snprintf (space, space_size, "the size must be a multiple of %u bytes",
              (unsigned)TL_BLOCK);
    return space;
  }
  return NULL;
}

static const char *
parse_resync_rate (struct tl_parameters *p, const char *text, char *space,
                   size_t space_size)
{
  const char *bad = tl_typed_size (&p->config.resync_rate, text);

  if (bad)
    return bad;
  if (p->config.resync_rate != 0 && p->config.resync_rate < RATE_MIN)
    return "expected at least 64K bytes a second, or 0 for no limit";
  return NULL;
}

static const char *
name (const char **field, const char *text)
{
  if (!tl_name_valid (text))
    return "expected 1 to 63 letters, digits, '.', '_' or '-', not beginning "
           "with '.' or '-'";
  *field = text;
  return NULL;
}

static const char *
parse_name (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  return name (&p->config.volume, text);
}

static const char *
parse_node (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  return name (&p->config.node, text);
}

static const char *
parse_listen (struct tl_parameters *p, const char *text, char *space,
              size_t space_size)
{
  if (p->host.check_address (text, space, space_size) == -1)
    return space;
  p->config.listen = text;
  return NULL;
}

static const char *
parse_peer (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  if (p->host.check_address (text, space, space_size) == -1)
    return space;
  p->config.peer = text;
  return NULL;
}

/* Relative paths are made absolute before nbdkit changes its directory. */
static const char *
path (struct tl_parameters *p, enum tl_key key, const char **field,
      const char *text, char *space, size_t space_size)
{
  const char *bad;
  char *typed;

  bad = key == TL_KEY_TLS_CERTIFICATES
            ? tl_typed_directory (text, &typed, space, space_size)
            : tl_typed_path (text, &typed, space, space_size);
  if (bad)
    return bad;
  free (p->paths[key]);
  *field = p->paths[key] = p->host.absolute_path (typed);
  free (typed);
  if (!*field)
    return "the path cannot be made absolute";
  return NULL;
}

static const char *
socket_path (struct tl_parameters *p, enum tl_key key, const char **field,
             const char *text, char *space, size_t space_size)
{
  const size_t limit = sizeof ((struct sockaddr_un *)0)->sun_path;
  const char *bad = path (p, key, field, text, space, space_size);

  if (bad)
    return bad;
  if (strlen (*field) >= limit) {
    snprintf (space, space_size,
              "the absolute path of a socket has at most %zu bytes", limit - 1);
    return space;
  }
  return NULL;
}

static const char *
parse_control (struct tl_parameters *p, const char *text, char *space,
               size_t space_size)
{
  return socket_path (p, TL_KEY_CONTROL, &p->config.control, text, space,
                      space_size);
}

static const char *
parse_status_group (struct tl_parameters *p, const char *text, char *space,
                    size_t space_size)
{
  p->config.status_group = text;
  return tl_typed_group (text, &p->config.status_gid);
}

static const char *
parse_state (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  return path (p, TL_KEY_STATE, &p->config.state, text, space, space_size);
}

static const char *
parse_store (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  return path (p, TL_KEY_STORE, &p->config.store, text, space, space_size);
}

static const char *
parse_spool (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  return path (p, TL_KEY_SPOOL, &p->config.spool, text, space, space_size);
}

/* Which of the N words TEXT is; N: none. */
static unsigned
choose (const char *text, const char *const words[], unsigned n)
{
  unsigned i = 0;

  while (i < n && tl_typed_compare (text, words[i]) != 0)
    i++;
  return i;
}

const char *
tl_on_or_off (bool *field, const char *text)
{
  static const char *const words[] = {"off",   "on",   "no", "yes",
                                      "false", "true", "0",  "1"};
  unsigned i = choose (text, words, 8);

  *field = i % 2;
  return i < 8 ? NULL : "expected on or off";
}

static const char *
parse_nbd (struct tl_parameters *p, const char *text, char *space,
           size_t space_size)
{
  bool on;

  if (tl_on_or_off (&on, text))
    return socket_path (p, TL_KEY_NBD, &p->config.nbd, text, space, space_size);
  p->config.nbd = NULL;
  return on ? "expected off, or the path of the socket" : NULL;
}

static const char *
parse_auto_promote (struct tl_parameters *p, const char *text, char *space,
                    size_t space_size)
{
  return tl_on_or_off (&p->config.auto_promote, text);
}

static const char *
parse_compress (struct tl_parameters *p, const char *text, char *space,
                size_t space_size)
{
  for (unsigned mode = TL_COMPRESS_AUTO; mode <= TL_COMPRESS_LZ4; mode++)
    if (tl_typed_compare (text, tl_compress_word (mode)) == 0) {
      p->config.compress = mode;
      return NULL;
    }
  return "expected auto, none or lz4";
}

static const char *
parse_mptcp (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  return tl_on_or_off (&p->config.mptcp, text);
}

static const char *
parse_rdma (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  bool on = tl_typed_compare (text, "auto") == 0;

  p->config.rdma = p->config.tls.leaves_socket = on;
  /* "on" would promise what a fallback to TCP does not keep. */
  return on || (!tl_on_or_off (&on, text) && !on) ? NULL
                                                  : "expected auto or off";
}

static const char *
parse_busy_poll (struct tl_parameters *p, const char *text, char *space,
                 size_t space_size)
{
  return tl_typed_microseconds (&p->config.busy_poll, text, BUSY_POLL_MAX)
             ? NULL
             : "expected microseconds from 0 to 10000";
}

static const char *
parse_cpu_latency (struct tl_parameters *p, const char *text, char *space,
                   size_t space_size)
{
  uint64_t limit = 0;

  p->config.limits_latency = tl_typed_compare (text, "off") != 0;
  if (p->config.limits_latency &&
      !tl_typed_microseconds (&limit, text, CPU_LATENCY_MAX))
    return "expected off, or microseconds from 0 to 1000";
  p->config.cpu_latency = (int32_t)limit;
  return NULL;
}

static const char *
parse_reads (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  p->config.reads_local = tl_typed_compare (text, "local") == 0;
  return p->config.reads_local || tl_typed_compare (text, "confirmed") == 0
             ? NULL
             : "expected confirmed or local";
}

static const char *
parse_lock (struct tl_parameters *p, const char *text, char *space,
            size_t space_size)
{
  return tl_on_or_off (&p->config.lock, text);
}

static const char *
parse_flush (struct tl_parameters *p, const char *text, char *space,
             size_t space_size)
{
  static const char *const words[] = {
      [TL_FLUSH_AUTO] = "auto", [TL_FLUSH_ON] = "on", [TL_FLUSH_OFF] = "off"};

  p->flush = choose (text, words, sizeof words / sizeof words[0]);
  return p->flush < sizeof words / sizeof words[0] ? NULL
                                                   : "expected auto, on or off";
}

static const char *
parse_policy (struct tl_parameters *p, const char *text, char *space,
              size_t space_size)
{
  static const char *const words[] = {[TL_POLICY_ERROR] = "error",
                                      [TL_POLICY_ARBITER] = "arbiter",
                                      [TL_POLICY_FREEZE] = "freeze",
                                      [TL_POLICY_CONTINUE] = "continue"};

  p->config.policy = choose (text, words, sizeof words / sizeof words[0]);
  return p->config.policy < sizeof words / sizeof words[0]
             ? NULL
             : "expected error, arbiter, freeze or continue";
}

static const char *
parse_arbiter (struct tl_parameters *p, const char *text, char *space,
               size_t space_size)
{
  p->config.arbiter = text;
  return NULL;
}

static const char *
parse_notify (struct tl_parameters *p, const char *text, char *space,
              size_t space_size)
{
  p->config.notify = text;
  return NULL;
}

static const char *
parse_deadline (struct tl_parameters *p, const char *text, char *space,
                size_t space_size)
{
  return tl_typed_seconds (&p->config.deadline, text, DEADLINE_MIN,
                           DEADLINE_MAX)
             ? NULL
             : "expected seconds from 0.2 to 300";
}

static const char *
parse_spool_lag (struct tl_parameters *p, const char *text, char *space,
                 size_t space_size)
{
  return tl_typed_seconds (&p->config.spool_lag, text, 0, SPOOL_LAG_MAX)
             ? NULL
             : "expected seconds from 0 to 60";
}

static const char *
parse_spool_failure (struct tl_parameters *p, const char *text, char *space,
                     size_t space_size)
{
  static const char *const words[] = {"continue", "error", "freeze"};
  unsigned i = choose (text, words, 3);

  p->config.spool_required = i == 1 || i == 2;
  p->config.spool_freezes = i == 2;
  return i < 3 ? NULL : "expected continue, error or freeze";
}

static const char *
parse_tls (struct tl_parameters *p, const char *text, char *space,
           size_t space_size)
{
  static const char *const words[] = {"off", "on", "require"};
  unsigned i = choose (text, words, 3);

  if (i == 3)
    return "expected off, on or require";
  p->config.tls.mode = (enum tl_tls_mode)i;
  return NULL;
}

static const char *
parse_tls_psk (struct tl_parameters *p, const char *text, char *space,
               size_t space_size)
{
  return path (p, TL_KEY_TLS_PSK, &p->config.tls.psk, text, space, space_size);
}

static const char *
parse_tls_certificates (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size)
{
  return path (p, TL_KEY_TLS_CERTIFICATES, &p->config.tls.certificates, text,
               space, space_size);
}

static const char *
parse_tls_peer (struct tl_parameters *p, const char *text, char *space,
                size_t space_size)
{
  return name (&p->config.tls.peer, text);
}

static const char *
parse_tls_kernel (struct tl_parameters *p, const char *text, char *space,
                  size_t space_size)
{
  return tl_on_or_off (&p->config.tls.kernel, text);
}

const struct tl_parameter tl_parameter_table[TL_KEYS] = {
    [TL_KEY_SIZE] = {"size", parse_size, true},
    [TL_KEY_NAME] = {"name", parse_name, true},
    [TL_KEY_NODE] = {"node", parse_node, true},
    [TL_KEY_LISTEN] = {"listen", parse_listen, true, .several = true},
    [TL_KEY_PEER] = {"peer", parse_peer, true, .several = true},
    [TL_KEY_CONTROL] = {"control", parse_control, false},
    [TL_KEY_STATUS_GROUP] = {"status-group", parse_status_group, false},
    [TL_KEY_NBD] = {"nbd", parse_nbd, false},
    [TL_KEY_STATE] = {"state", parse_state, false},
    [TL_KEY_STORE] = {"store", parse_store, false},
    [TL_KEY_SPOOL] = {"spool", parse_spool, false},
    [TL_KEY_SPOOL_LAG] = {"spool-lag", parse_spool_lag, false},
    [TL_KEY_SPOOL_FAILURE] = {"on-spool-failure", parse_spool_failure, false},
    [TL_KEY_LOCK] = {"lock", parse_lock, false},
    [TL_KEY_FLUSH] = {"flush", parse_flush, false},
    [TL_KEY_POLICY] = {"on-partner-loss", parse_policy, false},
    [TL_KEY_ARBITER] = {"arbiter", parse_arbiter, false, .command = true},
    [TL_KEY_ARBITER_DISKS] = {"arbiter-disks", tl_parse_arbiter_disks, false},
    [TL_KEY_ARBITER_TIMEOUT] = {"arbiter-timeout", tl_parse_arbiter_timeout,
                                false},
    [TL_KEY_DEADLINE] = {"deadline", parse_deadline, false},
    [TL_KEY_READS] = {"reads", parse_reads, false},
    [TL_KEY_AUTO_PROMOTE] = {"auto-promote", parse_auto_promote, false},
    [TL_KEY_RESYNC_RATE] = {"resync-rate", parse_resync_rate, false},
    [TL_KEY_COMPRESS] = {"compress", parse_compress, false},
    [TL_KEY_RDMA] = {"rdma", parse_rdma, false},
    [TL_KEY_MPTCP] = {"mptcp", parse_mptcp, false},
    [TL_KEY_BUSY_POLL] = {"busy-poll", parse_busy_poll, false},
    [TL_KEY_CPU_LATENCY] = {"cpu-latency", parse_cpu_latency, false},
    [TL_KEY_NOTIFY] = {"notify", parse_notify, false, .command = true},
    [TL_KEY_TAKEOVER] = {"takeover", tl_parse_takeover, false, .command = true},
    [TL_KEY_WATCH_LINK] = {"watch-link", tl_parse_watch_link, false},
    [TL_KEY_SERVE_ADDRESS] = {"serve-address", tl_parse_serve_address, false},
    [TL_KEY_SERVE_NFS] = {"serve-nfs", tl_parse_serve_nfs, false},
    [TL_KEY_WRITE_THROUGH] = {"write-through", tl_parse_write_through, false},
    [TL_KEY_LOG_LOSS] = {"on-log-loss", tl_parse_log_loss, false},
    [TL_KEY_DETECTION] = {"detection", tl_parse_detection, false},
    [TL_KEY_TLS] = {"tls", parse_tls, false},
    [TL_KEY_TLS_PSK] = {"tls-psk", parse_tls_psk, false},
    [TL_KEY_TLS_CERTIFICATES] = {"tls-certificates", parse_tls_certificates,
                                 false},
    [TL_KEY_TLS_PEER] = {"tls-peer", parse_tls_peer, false},
    [TL_KEY_TLS_KERNEL] = {"tls-kernel", parse_tls_kernel, false},
};
