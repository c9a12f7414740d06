/* What `nbdkit twinlog --help` says of the parameters. */
#ifndef TWINLOG_HELP_H
#define TWINLOG_HELP_H

#define twinlog_config_help                                                    \
  "[size=]SIZE        (required) Volume size, a multiple of 4096 bytes.\n"     \
  "name=VOLUME        (required) Volume name, the same on both nodes.\n"       \
  "node=NODE          (required) Name of this node.\n"                         \
  "listen=ADDRESS:PORT\n"                                                      \
  "                   (required) Address at which this node accepts the\n"     \
  "                   replication link.\n"                                     \
  "peer=ADDRESS:PORT  (required) Address at which the peer listens.  Both\n"   \
  "                   take a comma-separated list, one for each network\n"     \
  "                   path.\n"                                                 \
  "config=FILE        Read parameters from an INI file; the command line\n"    \
  "                   overrides the file.\n"                                   \
  "control=PATH       Control socket (/run/twinlog/VOLUME.ctl).\n"             \
  "status-group=GROUP Group that may read the status and metrics.\n"           \
  "nbd=PATH|off       Socket of the built-in NBD server\n"                     \
  "                   (/run/twinlog/VOLUME.nbd).\n"                            \
  "state=PATH         State file (/var/lib/twinlog/VOLUME.state).\n"           \
  "store=PATH         Backing file for the RAM, on tmpfs for example.\n"       \
  "spool=PATH         File or partition for a write-behind copy, which\n"      \
  "                   survives the failure of both machines.\n"                \
  "spool-lag=SECONDS  Maximum lag of the spool, 0 to 60 (1).\n"                \
  "on-spool-failure=continue|error|freeze\n"                                   \
  "                   Whether writes continue, fail or wait when a spool\n"    \
  "                   has failed (continue).\n"                                \
  "lock=on|off        Lock the volume's memory in RAM (on).\n"                 \
  "flush=auto|on|off  Advertise flush to NBD clients (auto, which means\n"     \
  "                   on).\n"                                                  \
  "on-partner-loss=error|arbiter|freeze|continue\n"                            \
  "                   What the primary does when it loses its peer (arbiter\n" \
  "                   if one is configured, otherwise error).\n"               \
  "arbiter=COMMAND    External tiebreaker that decides which view is\n"        \
  "                   current.\n"                                              \
  "arbiter-disks=PARTITIONS\n"                                                 \
  "                   Keep the arbiter on one or three shared partitions.\n"   \
  "arbiter-timeout=SECONDS\n"                                                  \
  "                   Time for the arbiter's answer, in addition to the\n"     \
  "                   deadline, 0.2 to 20 (10 with arbiter-disks).\n"          \
  "deadline=SECONDS   I/O and peer timeout, 0.2 to 300 (5).\n"                 \
  "reads=confirmed|local\n"                                                    \
  "                   With an arbiter and two members, whether a read waits\n" \
  "                   for the peer's confirmation (confirmed).\n"              \
  "auto-promote=on|off\n"                                                      \
  "                   Ask the arbiter for the primary role when the primary\n" \
  "                   has been unreachable for the deadline (off).\n"          \
  "takeover=off|on|COMMAND\n"                                                  \
  "                   Import the pools of a failed machine, after fencing\n"   \
  "                   it by disk reservations or by COMMAND (off).\n"          \
  "write-through=auto|always|off\n"                                            \
  "                   Take ZFS logs offline while one copy exists (auto).\n"   \
  "on-log-loss=wait|accept\n"                                                  \
  "                   After both nodes have lost the last writes (wait).\n"    \
  "detection=carrier|silence|deadline\n"                                       \
  "                   Evidence that the other machine is dead (carrier).\n"    \
  "watch-link=INTERFACE\n"                                                     \
  "                   Move the pools away when this link stays down.\n"        \
  "serve-address='ADDRESS/PREFIX INTERFACE'\n"                                 \
  "                   Floating address, which moves with the pools.\n"         \
  "serve-nfs=DIR      Directory on the pool for the NFS server's state.\n"     \
  "resync-rate=RATE   Resync limit in bytes per second (0: no limit).\n"       \
  "compress=MODE      Compress replication traffic: none, lz4, or auto for\n"  \
  "                   a saturated link without TLS (auto).\n"                  \
  "rdma=auto|off      Use RDMA for the replication link if it works (off).\n"  \
  "mptcp=on|off       Use multipath TCP for the replication link (off).\n"     \
  "busy-poll=TIME     Microseconds to busy-poll for the next frame before\n"   \
  "                   sleeping, 0 to 10000 (200).\n"                           \
  "cpu-latency=off|TIME\n"                                                     \
  "                   Limit on CPU wake-up latency while the node is busy,\n"  \
  "                   in microseconds, 0 to 1000 (off).\n"                     \
  "tls-psk=FILE       Pre-shared keys of both nodes, from psktool; enables\n"  \
  "                   TLS on the replication link.\n"                          \
  "tls-certificates=DIR\n"                                                     \
  "                   Enable TLS with certificates, named as for nbdkit.\n"    \
  "tls-peer=NODE      Name that the peer must authenticate as.\n"              \
  "tls=off|on|require With on, also accept a peer without TLS (require if\n"   \
  "                   keys are configured).\n"                                 \
  "tls-kernel=on|off  Use kernel TLS if it is available (on).\n"               \
  "notify=COMMAND     Run COMMAND when the role, data state or link\n"         \
  "                   changes."

#endif
