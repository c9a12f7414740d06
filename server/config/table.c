#include "config/table.h"
#include "config/typed.h"

#define SECOND TL_TYPED_SECOND
#define FIELD(field)                                                           \
  {                                                                            \
    offsetof (struct tl_node_config, field),                                   \
        sizeof ((struct tl_node_config *)0)->field                             \
  }
#define WORDS(...)                                                             \
  .words = (const char *const[])                                               \
  {                                                                            \
    __VA_ARGS__, NULL                                                          \
  }

/* NOLINTBEGIN(bugprone-sizeof-expression): some of the fields are pointers. */
const struct tl_parameter tl_parameter_table[TL_KEYS] = {
    [TL_KEY_SIZE] = {"size", "SIZE", "Volume size, a multiple of 4096 bytes.",
                     .type = TL_TYPE_NUMBER, .field = FIELD (size),
                     .parse = tl_parse_size, .required = true},
    [TL_KEY_NAME] = {"name", "VOLUME", "Volume name, the same on both nodes.",
                     .type = TL_TYPE_NAME, .field = FIELD (volume),
                     .required = true},
    [TL_KEY_NODE] = {"node", "NODE", "Name of this node.", .type = TL_TYPE_NAME,
                     .field = FIELD (node), .required = true},
    [TL_KEY_LISTEN] =
        {"listen", "ADDRESS:PORT",
         "Address at which this node accepts the replication link.",
         .type = TL_TYPE_ADDRESSES, .field = FIELD (listen), .reload = TL_LIVE,
         .required = true, .several = true},
    [TL_KEY_PEER] = {"peer", "ADDRESS:PORT",
                     "Address at which the peer listens.  Both take a "
                     "comma-separated list, one for each network path.",
                     .type = TL_TYPE_ADDRESSES, .field = FIELD (peer),
                     .reload = TL_LIVE, .required = true, .several = true},
    [TL_KEY_CONTROL] = {"control", "PATH",
                        "Control socket (/run/twinlog/VOLUME.ctl).",
                        .type = TL_TYPE_SOCKET, .field = FIELD (control)},
    [TL_KEY_STATUS_GROUP] = {"status-group", "GROUP",
                             "Group that may read the status and metrics.",
                             .type = TL_TYPE_TEXT,
                             .field = FIELD (status_group),
                             .parse = tl_parse_status_group},
    [TL_KEY_NBD] =
        {"nbd", "PATH|off",
         "Socket of the built-in NBD server (/run/twinlog/VOLUME.nbd).",
         .type = TL_TYPE_SOCKET, .field = FIELD (nbd), .parse = tl_parse_nbd,
         .show = tl_show_nbd},
    [TL_KEY_STATE] = {"state", "PATH",
                      "State file (/var/lib/twinlog/VOLUME.state).",
                      .type = TL_TYPE_FILE, .field = FIELD (state)},
    [TL_KEY_STORE] = {"store", "PATH",
                      "Backing file for the RAM, on tmpfs for example.",
                      .type = TL_TYPE_FILE, .field = FIELD (store)},
    [TL_KEY_SPOOL] = {"spool", "PATH",
                      "File or partition for a write-behind copy, which "
                      "survives the failure of both machines.",
                      .type = TL_TYPE_FILE, .field = FIELD (spool),
                      .reload = TL_LIVE},
    [TL_KEY_SPOOL_LAG] = {"spool-lag", "SECONDS",
                          "Maximum lag of the spool, 0 to 60 (1).",
                          .type = TL_TYPE_SECONDS, .field = FIELD (spool_lag),
                          .most = 60 * SECOND, .reload = TL_LIVE,
                          .shown = TL_IF_SPOOL},
    [TL_KEY_SPOOL_FAILURE] = {"on-spool-failure", "continue|error|freeze",
                              "Whether writes continue, fail or wait when a "
                              "spool has failed (continue).",
                              .type = TL_TYPE_WORD,
                              .field = FIELD (spool_required),
                              .also = FIELD (spool_freezes),
                              WORDS ("continue", "error", "freeze"),
                              .parse = tl_parse_spool_failure,
                              .show = tl_show_spool_failure, .reload = TL_LIVE,
                              .shown = TL_IF_SPOOL},
    [TL_KEY_LOCK] = {"lock", "on|off", "Lock the volume's memory in RAM (on).",
                     .type = TL_TYPE_SWITCH, .field = FIELD (lock)},
    [TL_KEY_FLUSH] = {"flush", "auto|on|off",
                      "Advertise flush to NBD clients (auto, which means on).",
                      .type = TL_TYPE_WORD,
                      WORDS ([TL_FLUSH_AUTO] = "auto", [TL_FLUSH_ON] = "on",
                             [TL_FLUSH_OFF] = "off"),
                      .parse = tl_parse_flush, .show = tl_show_flush},
    [TL_KEY_POLICY] =
        {"on-partner-loss", "error|arbiter|freeze|continue",
         "What the primary does when it loses its peer (arbiter if one is "
         "configured, otherwise error).",
         .type = TL_TYPE_WORD, .field = FIELD (policy),
         .also = FIELD (explicit_error),
         WORDS ([TL_POLICY_ERROR] = "error", [TL_POLICY_ARBITER] = "arbiter",
                [TL_POLICY_FREEZE] = "freeze",
                [TL_POLICY_CONTINUE] = "continue"),
         .reload = TL_WITH_ARBITER},
    [TL_KEY_ARBITER] =
        {"arbiter", "COMMAND",
         "External tiebreaker that decides which view is current.",
         .type = TL_TYPE_TEXT, .field = FIELD (arbiter),
         .reload = TL_WITH_ARBITER, .command = true, .shown = TL_IF_GIVEN},
    [TL_KEY_ARBITER_DISKS] =
        {"arbiter-disks", "PARTITIONS",
         "Keep the arbiter on one or three shared partitions.",
         .type = TL_TYPE_TEXT, .field = FIELD (arbiter_disks),
         .parse = tl_parse_arbiter_disks, .reload = TL_WITH_ARBITER},
    /* At its maximum and the default deadline, `twinlog` still waits for the
       answer to a command. */
    [TL_KEY_ARBITER_TIMEOUT] =
        {"arbiter-timeout", "SECONDS",
         "Time for the arbiter's answer, in addition to the deadline, 0.2 to "
         "20 (10 with arbiter-disks).",
         .type = TL_TYPE_SECONDS, .field = FIELD (arbiter_timeout),
         .least = SECOND / 5, .most = 20 * SECOND, .reload = TL_WITH_ARBITER,
         .shown = TL_IF_GIVEN},
    [TL_KEY_DEADLINE] = {"deadline", "SECONDS",
                         "I/O and peer timeout, 0.2 to 300 (5).",
                         .type = TL_TYPE_SECONDS, .field = FIELD (deadline),
                         .least = SECOND / 5, .most = 300 * SECOND,
                         .reload = TL_LIVE},
    [TL_KEY_READS] = {"reads", "confirmed|local",
                      "With an arbiter and two members, whether a read waits "
                      "for the peer's confirmation (confirmed).",
                      .type = TL_TYPE_WORD, .field = FIELD (reads_local),
                      WORDS ("confirmed", "local"), .reload = TL_LIVE},
    [TL_KEY_AUTO_PROMOTE] =
        {"auto-promote", "on|off",
         "Ask the arbiter for the primary role when the primary has been "
         "unreachable for the deadline (off).",
         .type = TL_TYPE_SWITCH, .field = FIELD (auto_promote),
         .reload = TL_WITH_ARBITER},
    [TL_KEY_RESYNC_RATE] = {"resync-rate", "RATE",
                            "Resync limit in bytes per second (0: no limit).",
                            .type = TL_TYPE_NUMBER,
                            .field = FIELD (resync_rate),
                            .parse = tl_parse_resync_rate, .reload = TL_LIVE},
    [TL_KEY_COMPRESS] =
        {"compress", "MODE",
         "Compress replication traffic: none, lz4, or auto for a saturated "
         "link without TLS (auto).",
         .type = TL_TYPE_WORD, .field = FIELD (compress),
         WORDS ([TL_COMPRESS_AUTO] = "auto", [TL_COMPRESS_NONE] = "none",
                [TL_COMPRESS_LZ4] = "lz4"),
         .reload = TL_LIVE},
    [TL_KEY_MPTCP] = {"mptcp", "on|off",
                      "Use multipath TCP for the replication link (off).",
                      .type = TL_TYPE_SWITCH, .field = FIELD (mptcp)},
    [TL_KEY_RDMA] = {"rdma", "auto|off",
                     "Use RDMA for the replication link if it works (off).",
                     .type = TL_TYPE_WORD, .field = FIELD (rdma),
                     WORDS ("off", "auto"), .parse = tl_parse_rdma,
                     .reload = TL_LIVE},
    [TL_KEY_BUSY_POLL] = {"busy-poll", "TIME",
                          "Microseconds to busy-poll for the next frame before "
                          "sleeping, 0 to 10000 (200).",
                          .type = TL_TYPE_NUMBER, .field = FIELD (busy_poll),
                          .parse = tl_parse_busy_poll, .reload = TL_LIVE},
    [TL_KEY_CPU_LATENCY] = {"cpu-latency", "off|TIME",
                            "Limit on CPU wake-up latency while the node is "
                            "busy, in microseconds, 0 to 1000 (off).",
                            .type = TL_TYPE_NUMBER,
                            .field = FIELD (cpu_latency),
                            .parse = tl_parse_cpu_latency,
                            .show = tl_show_cpu_latency},
    [TL_KEY_NOTIFY] = {"notify", "COMMAND",
                       "Run COMMAND when the role, data state or link changes.",
                       .type = TL_TYPE_TEXT, .field = FIELD (notify),
                       .reload = TL_LIVE, .command = true},
    [TL_KEY_TAKEOVER] = {"takeover", "off|on|COMMAND",
                         "Import the pools of a failed machine, after fencing "
                         "it by disk reservations or by COMMAND (off).",
                         .type = TL_TYPE_TEXT, .field = FIELD (fence_command),
                         .parse = tl_parse_takeover, .show = tl_show_takeover,
                         .command = true},
    [TL_KEY_WATCH_LINK] = {"watch-link", "INTERFACE",
                           "Move the pools away when this link stays down.",
                           .type = TL_TYPE_TEXT, .field = FIELD (watch_link),
                           .parse = tl_parse_watch_link},
    [TL_KEY_SERVE_ADDRESS] = {"serve-address", "'ADDRESS/PREFIX INTERFACE'",
                              "Floating address, which moves with the pools.",
                              .type = TL_TYPE_TEXT,
                              .field = FIELD (serve_address),
                              .parse = tl_parse_serve_address},
    [TL_KEY_SERVE_NFS] = {"serve-nfs", "DIR",
                          "Directory on the pool for the NFS server's state.",
                          .type = TL_TYPE_TEXT, .field = FIELD (serve_nfs),
                          .parse = tl_parse_serve_nfs},
    [TL_KEY_WRITE_THROUGH] =
        {"write-through", "auto|always|off",
         "Take ZFS logs offline while one copy exists (auto).",
         .type = TL_TYPE_WORD, .field = FIELD (write_through),
         WORDS ([TL_WRITE_THROUGH_AUTO] = "auto",
                [TL_WRITE_THROUGH_ALWAYS] = "always",
                [TL_WRITE_THROUGH_OFF] = "off"),
         .shown = TL_IF_TAKEOVER},
    [TL_KEY_LOG_LOSS] = {"on-log-loss", "wait|accept",
                         "After both nodes have lost the last writes (wait).",
                         .type = TL_TYPE_WORD, .field = FIELD (accepts_loss),
                         WORDS ("wait", "accept"), .shown = TL_IF_TAKEOVER},
    [TL_KEY_DETECTION] =
        {"detection", "carrier|silence|deadline",
         "Evidence that the other machine is dead (carrier).",
         .type = TL_TYPE_WORD, .field = FIELD (detection),
         WORDS ([TL_BY_CARRIER] = "carrier", [TL_BY_SILENCE] = "silence",
                [TL_BY_DEADLINE] = "deadline"),
         .reload = TL_LIVE, .shown = TL_IF_TAKEOVER},
    [TL_KEY_TLS] = {"tls", "off|on|require",
                    "With on, also accept a peer without TLS (require if keys "
                    "are configured).",
                    .type = TL_TYPE_WORD, .field = FIELD (tls.mode),
                    WORDS ([TL_TLS_OFF] = "off", [TL_TLS_ON] = "on",
                           [TL_TLS_REQUIRE] = "require"),
                    .reload = TL_WITH_KEYS},
    [TL_KEY_TLS_PSK] = {"tls-psk", "FILE",
                        "Pre-shared keys of both nodes, from psktool; enables "
                        "TLS on the replication link.",
                        .type = TL_TYPE_FILE, .field = FIELD (tls.psk),
                        .reload = TL_WITH_KEYS},
    [TL_KEY_TLS_CERTIFICATES] =
        {"tls-certificates", "DIR",
         "Enable TLS with certificates, named as for nbdkit.",
         .type = TL_TYPE_DIRECTORY, .field = FIELD (tls.certificates),
         .reload = TL_WITH_KEYS},
    [TL_KEY_TLS_PEER] = {"tls-peer", "NODE",
                         "Name that the peer must authenticate as.",
                         .type = TL_TYPE_NAME, .field = FIELD (tls.peer),
                         .reload = TL_WITH_KEYS},
    [TL_KEY_TLS_KERNEL] = {"tls-kernel", "on|off",
                           "Use kernel TLS if it is available (on).",
                           .type = TL_TYPE_SWITCH, .field = FIELD (tls.kernel),
                           .reload = TL_WITH_KEYS},
};
/* NOLINTEND(bugprone-sizeof-expression) */
