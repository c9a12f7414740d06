/* The parameters of a node, twinlog.conf(5): the plugin's words are
 * read into this struct, and the node keeps a copy of it.
 */
#ifndef TWINLOG_CONFIG_CONFIG_H
#define TWINLOG_CONFIG_CONFIG_H

#include "core/core.h"
#include "core/modes.h"
#include "tls/tls.h"

#include <stdint.h>
#include <sys/types.h>

#define TL_ALERT_DELAY UINT64_C (300000000) /* microseconds */

enum tl_compress_mode { TL_COMPRESS_AUTO, TL_COMPRESS_NONE, TL_COMPRESS_LZ4 };

struct json_t;
struct tl_status_input;

struct tl_node_config {
  /* A string that is not given is NULL. */
  const char *volume;
  const char *node;
  const char *file;         /* that config= named */
  const char *status_group; /* may ask for the status */

  const char *listen;  /* ADDRESS:PORT, numeric; IPv6 as [ADDRESS]:PORT; more
                        * than one with commas between them */
  const char *peer;    /* the same */
  const char *control; /* absolute path of the control socket */
  const char *nbd;     /* absolute path of the node's own NBD socket, or NULL */
  const char *state;   /* absolute path of the state file */
  const char *store;   /* absolute path of a file that is the RAM, or NULL */
  const char *spool;   /* absolute path of a file or partition, or NULL */
  const char *arbiter; /* command line, split by a shell, or NULL */
  const char *notify;  /* command line for a shell, told of changes; or NULL */
  /* One or three paths with one space between them.  ARBITER is then the
   * command line of twinlog-arbiter-disk for these.
   */
  const char *arbiter_disks;

  /* For the programs around the node, which only shows them. */
  const char *fence_command; /* for a shell; only with TL_FENCE_COMMAND */
  const char *watch_link;    /* name of a network interface */
  const char *serve_address; /* for serve_list_parse */
  const char *serve_nfs;     /* absolute path, without a slash at its end */
  const char *serve_check;   /* for a shell */
  const char *watchdog;      /* auto, off or /dev/watchdogN */
  const char *alert_mail;    /* addresses with commas, or off; NULL: root */
  const char *alert_command; /* for a shell */

  uint64_t size;     /* bytes */
  bool nbd_standard; /* nbd was not given: the node starts without it, too */
  bool lock;
  gid_t status_gid; /* of status_group */
  enum tl_policy policy;
  uint64_t deadline;        /* microseconds */
  uint64_t arbiter_timeout; /* microseconds; 0: not given */
  uint64_t spool_lag;       /* microseconds */
  bool spool_required;      /* on-spool-failure=error or freeze */
  bool spool_freezes;       /* ... freeze */
  bool reads_local;
  bool auto_promote;
  enum tl_fence fence; /* takeover= */
  bool fence_in_doubt; /* a comment may have cut fence_command short */
  enum tl_write_through_mode write_through;
  enum tl_compress_mode compress;
  enum tl_detection detection;
  bool accepts_loss;     /* on-log-loss=accept */
  bool moves_on_hang;    /* on-hang=move */
  uint64_t hang_timeout; /* microseconds */
  uint64_t alert_delay;  /* microseconds; 0: TL_ALERT_DELAY */
  uint64_t resync_rate;  /* bytes a second, 0: no limit */
  bool flush;            /* offer it to NBD clients */
  bool rdma;             /* auto */
  bool mptcp;            /* multipath TCP, with a peer that has it too */
  uint64_t busy_poll;    /* microseconds to look for a frame before sleeping */
  bool limits_latency;
  int32_t cpu_latency; /* if so, microseconds that a CPU may take to wake */
  struct tl_tls_config tls; /* its strings are used by tl_node_open only */

  /* No parameters, but what the process around the node supplies. */
  bool in_nbdkit; /* it listens on sockets for NBD clients */
  /* Lines for the operator.  Called from any thread, not with locks that the
   * callee could need.
   */
  void (*log) (void *opaque, enum tl_level level, const char *line);
  /* As that of struct tl_store_config, in tl_node_open and tl_node_start. */
  bool (*progress) (void *opaque, uint64_t done, uint64_t total);
  /* Read the parameters again into CONFIG, as by tl_config_copy, and the KEYS
   * that they name.  0, with remarks for the end of the reply in TEXT; or -1
   * with one line there.  Any one thread.  May be NULL.
   */
  int (*reload) (void *opaque, struct tl_node_config *config,
                 struct tl_keys **keys, char *text, size_t text_size);
  void *opaque;

  /* Adds further keys to the status NODE, on the loop thread.  May be NULL. */
  void (*status_keys) (struct json_t *node, const struct tl_status_input *in);
};

/* The value of compress=. */
static inline const char *
tl_compress_word (enum tl_compress_mode mode)
{
  if (mode == TL_COMPRESS_AUTO)
    return "auto";
  return mode == TL_COMPRESS_LZ4 ? "lz4" : "none";
}

/* The value of on-spool-failure=. */
static inline const char *
tl_spool_failure_word (const struct tl_node_config *config)
{
  if (!config->spool_required)
    return "continue";
  return config->spool_freezes ? "freeze" : "error";
}

/* Copy FROM with its strings.  0, or -1 where memory is short; tl_config_clear
 * frees them in either case.
 */
int tl_config_copy (struct tl_node_config *to,
                    const struct tl_node_config *from);
void tl_config_clear (struct tl_node_config *config);

/* Set the strings to NULL, without freeing them. */
void tl_config_drop_strings (struct tl_node_config *config);

/* ---- What a reload changes ---- */

/* Give TO those in which FROM differs: the ones that change together with the
 * arbiter (ARBITRATION), or the others.  Strings are shared, not copied.
 */
void tl_config_take (struct tl_node_config *to,
                     const struct tl_node_config *from, bool arbitration);

/* Do both point to one string? */
bool tl_config_shares (const struct tl_node_config *a,
                       const struct tl_node_config *b);

/* The keys in which A and B differ, as "peer=, deadline="; not those of TLS. */
#define TL_CONFIG_NAMES 256
void tl_config_differences (const struct tl_node_config *a,
                            const struct tl_node_config *b,
                            char text[TL_CONFIG_NAMES]);

/* Either may be NULL. */
bool tl_text_differs (const char *one, const char *other);

#endif
