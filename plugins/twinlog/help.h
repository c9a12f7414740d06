/* What `nbdkit twinlog --help` says of the parameters. */
#ifndef TWINLOG_HELP_H
#define TWINLOG_HELP_H

#define twinlog_config_help                                                    \
  "[size=]SIZE        (required) Size of the volume, a multiple of 4096.\n"    \
  "name=VOLUME        (required) Name of the volume, the same on both "        \
  "nodes.\n"                                                                   \
  "node=NODE          (required) Name of this node.\n"                         \
  "listen=ADDRESS:PORT\n"                                                      \
  "                   (required) Where the other node connects to.\n"          \
  "peer=ADDRESS:PORT  (required) Where the other node listens.  Both take\n"   \
  "                   several, one for each cable, with commas.\n"             \
  "config=FILE        Read parameters from an INI file; those of the "         \
  "command\n"                                                                  \
  "                   line win.\n"                                             \
  "control=PATH       Control socket (/run/twinlog/VOLUME.ctl).\n"             \
  "status-group=GROUP Its members may ask for status and metrics.\n"           \
  "nbd=PATH|off       Socket where the node serves NBD itself\n"               \
  "                   (/run/twinlog/VOLUME.nbd).\n"                            \
  "state=PATH         State file (/var/lib/twinlog/VOLUME.state).\n"           \
  "store=PATH         Keep the RAM in a file, on tmpfs for example.\n"         \
  "spool=PATH         Keep a copy in a file or partition, for when both\n"     \
  "                   machines fail.\n"                                        \
  "spool-lag=SECONDS  By how much it may be behind, 0 to 60 (1).\n"            \
  "on-spool-failure=continue|error\n"                                          \
  "                   Whether writes fail while a spool has failed "           \
  "(continue).\n"                                                              \
  "lock=on|off        Lock the memory (on).\n"                                 \
  "flush=auto|on|off  Offer flush to clients (auto: yes).\n"                   \
  "on-partner-loss=error|arbiter|freeze|continue\n"                            \
  "                   What a primary does without its partner (arbiter\n"      \
  "                   where there is one, else error).\n"                      \
  "arbiter=COMMAND    The outside authority that orders views.\n"              \
  "deadline=SECONDS   When a waiting request fails, 0.2 to 300 (5).\n"         \
  "reads=confirmed|local\n"                                                    \
  "                   Whether a read of two members with an arbiter waits\n"   \
  "                   for the partner's word (confirmed).\n"                   \
  "auto-promote=on|off\n"                                                      \
  "                   Ask the arbiter for the primary role when the primary\n" \
  "                   has been away for the deadline (off).\n"                 \
  "resync-rate=RATE   Bytes a second that a resync sends at most (0: all).\n"  \
  "compress=none|lz4  Compress what the mirror sends where that pays "         \
  "(none).\n"                                                                  \
  "mptcp=on|off       Connect to the other node by several paths (off).\n"     \
  "busy-poll=TIME     Microseconds to look for the next frame before the\n"    \
  "                   thread sleeps, 0 to 10000 (200).\n"                      \
  "cpu-latency=off|TIME\n"                                                     \
  "                   Microseconds that a CPU may take to wake while there\n"  \
  "                   is work, 0 to 1000 (off).\n"                             \
  "tls-psk=FILE       Keys of both nodes, by psktool: the mirror has TLS.\n"   \
  "tls-certificates=DIR\n"                                                     \
  "                   The same with certificates, named as for nbdkit.\n"      \
  "tls-peer=NODE      Who the other node must prove to be.\n"                  \
  "tls=off|on|require With on, a peer without TLS gets in, too (require\n"     \
  "                   where there are keys).\n"                                \
  "tls-kernel=on|off  Let the kernel encrypt, where it can (on).\n"            \
  "notify=COMMAND     Run at each change of role, data state or link."

#endif
