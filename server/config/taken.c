/* The parameters as the node takes them. */
#include "config/values.h"

#include <inttypes.h>
#include <stdio.h>

static const char *
on_or_off (bool on)
{
  return on ? "on" : "off";
}

static const char *
print (char text[TL_TAKEN_TEXT], uint64_t number)
{
  snprintf (text, TL_TAKEN_TEXT, "%" PRIu64, number);
  return text;
}

/* Seconds, whatever the locale. */
static const char *
print_seconds (char text[TL_TAKEN_TEXT], uint64_t time)
{
  int length = snprintf (text, TL_TAKEN_TEXT, "%" PRIu64 ".%06" PRIu64,
                         time / 1000000, time % 1000000);

  while (text[length - 1] == '0')
    text[--length] = '\0';
  if (text[length - 1] == '.')
    text[length - 1] = '\0';
  return text;
}

const char *
tl_parameters_taken (const struct tl_parameters *p, enum tl_key key,
                     const char **name, bool *standard,
                     char text[TL_TAKEN_TEXT])
{
  const struct tl_given *given =
      p->command[key].text ? &p->command[key] : &p->file[key];

  *name = tl_parameter_table[key].key;
  *standard = !given->text || given->standard;
  switch (key) {
  case TL_KEY_SIZE:
    return print (text, p->config.size);
  case TL_KEY_CONTROL:
    return p->config.control;
  case TL_KEY_NBD:
    return p->config.nbd ? p->config.nbd : "off";
  case TL_KEY_STATE:
    return p->config.state;
  case TL_KEY_STORE:
    return p->config.store;
  case TL_KEY_SPOOL:
    return p->config.spool;
  case TL_KEY_SPOOL_LAG:
    return p->config.spool ? print_seconds (text, p->config.spool_lag) : NULL;
  case TL_KEY_SPOOL_FAILURE:
    if (!p->config.spool)
      return NULL;
    return tl_spool_failure_word (&p->config);
  case TL_KEY_LOCK:
    return on_or_off (p->config.lock);
  case TL_KEY_FLUSH:
    return p->flush == TL_FLUSH_AUTO ? "auto"
                                     : on_or_off (p->flush == TL_FLUSH_ON);
  case TL_KEY_POLICY:
    return tl_policy_name (p->config.policy);
  case TL_KEY_ARBITER_DISKS:
    return p->config.arbiter_disks;
  case TL_KEY_ARBITER_TIMEOUT:
    return given->text ? print_seconds (text, p->config.arbiter_timeout) : NULL;
  case TL_KEY_DEADLINE:
    return print_seconds (text, p->config.deadline);
  case TL_KEY_READS:
    return p->config.reads_local ? "local" : "confirmed";
  case TL_KEY_AUTO_PROMOTE:
    return on_or_off (p->config.auto_promote);
  case TL_KEY_RESYNC_RATE:
    return print (text, p->config.resync_rate);
  case TL_KEY_COMPRESS:
    return tl_compress_word (p->config.compress);
  case TL_KEY_RDMA:
    return p->config.rdma ? "auto" : "off";
  case TL_KEY_MPTCP:
    return on_or_off (p->config.mptcp);
  case TL_KEY_BUSY_POLL:
    return print (text, p->config.busy_poll);
  case TL_KEY_CPU_LATENCY:
    return p->config.limits_latency
               ? print (text, (uint64_t)p->config.cpu_latency)
               : "off";
  case TL_KEY_TAKEOVER:
    return p->config.fence == TL_FENCE_COMMAND
               ? p->config.fence_command
               : on_or_off (p->config.fence == TL_FENCE_RESERVATION);
  case TL_KEY_SERVE_ADDRESS:
    return p->config.serve_address;
  case TL_KEY_SERVE_NFS:
    return p->config.serve_nfs;
  case TL_KEY_WRITE_THROUGH:
    return p->config.fence == TL_FENCE_OFF
               ? NULL
               : tl_write_through_word (p->config.write_through);
  case TL_KEY_LOG_LOSS:
    if (p->config.fence == TL_FENCE_OFF)
      return NULL;
    return p->config.accepts_loss ? "accept" : "wait";
  case TL_KEY_DETECTION:
    return p->config.fence == TL_FENCE_OFF
               ? NULL
               : tl_detection_word (p->config.detection);
  case TL_KEY_TLS:
    return tl_tls_mode_name (p->config.tls.mode);
  case TL_KEY_TLS_PSK:
    return p->config.tls.psk;
  case TL_KEY_TLS_CERTIFICATES:
    return p->config.tls.certificates;
  case TL_KEY_TLS_KERNEL:
    return on_or_off (p->config.tls.kernel);
  default: /* what was given is what is taken */
    return given->text;
  }
}
