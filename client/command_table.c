/* Every command and option of `twinlog`.  The parser (arguments.c) and the help
 * (help.c) both read these tables.
 */
#include "arguments.h"
#include "attach/attach.h"
#include "bench/bench.h"
#include "commands.h"
#include "metrics.h"
#include "verify.h"
#include "wait.h"

const struct option_form option_table[OPTIONS] = {
    [OPTION_CONTROL] = {.name = "control",
                        .argument = "PATH",
                        .general =
                            "control socket (default: that of VOLUME's node)"},
    [OPTION_HELP] = {.name = "help", .general = "show this help"},
    [OPTION_VERSION] = {.name = "version", .general = "print the version"},
    [OPTION_JSON] = {.name = "json"},
    [OPTION_ALL] = {.name = "all"},
    [OPTION_WATCH] = {.name = "watch"},
    [OPTION_HISTORY] = {.name = "history"},
    [OPTION_ALONE] = {.name = "alone", .flag = true},
    [OPTION_RESTORED] = {.name = "restored", .flag = true},
    [OPTION_FENCED] = {.name = "fenced", .flag = true},
    [OPTION_FORCE] = {.name = "force", .flag = true},
    [OPTION_DISCONNECT] = {.name = "disconnect", .flag = true},
    [OPTION_FOR] = {.name = "for", .argument = "STATE"},
    [OPTION_TIMEOUT] = {.name = "timeout", .argument = "S"},
    [OPTION_DEVICE] = {.name = "device", .argument = "DEVICE"},
    [OPTION_DRIVER] = {.name = "driver", .argument = "DRIVER"},
    [OPTION_SOCKET] = {.name = "socket", .argument = "PATH"},
    [OPTION_RECONNECT] = {.name = "reconnect", .argument = "S"},
    [OPTION_FOREGROUND] = {.name = "foreground"},
    [OPTION_OVERWRITE] = {.name = "overwrite"},
    [OPTION_URI] = {.name = "uri", .argument = "URI"},
    [OPTION_SIZE] = {.name = "size", .argument = "LIST"},
    [OPTION_DEPTH] = {.name = "depth", .argument = "LIST"},
    [OPTION_CONNECTIONS] = {.name = "connections", .argument = "LIST"},
    [OPTION_SECONDS] = {.name = "seconds", .argument = "S"},
    [OPTION_CONTENT] = {.name = "content", .argument = "FILE"},
    [OPTION_LINK] = {.name = "link", .argument = "RTT,RATE"},
    [OPTION_PLOT] = {.name = "plot", .argument = "FILE.svg"},
    [OPTION_PING] = {.name = "ping", .argument = "ADDRESS:PORT"},
    [OPTION_ANSWER] = {.name = "answer", .argument = "ADDRESS:PORT"},
    [OPTION_OUTPUT] = {.name = "output", .argument = "FILE"},
    [OPTION_PROVE_FENCE] = {.name = "prove-fence"},
};

#define FENCED                                                                 \
  "assert that the peer's machine is powered off or its node has exited; "     \
  "network isolation is not enough"

const struct command command_table[] = {
    {
        .name = "status",
        .operands = "[VOLUME]",
        .help = "Show the roles, data states, replication link and view",
        .example = "slog0 --watch",
        .run = command_status,
        .options = {{OPTION_JSON, .help = "print JSON, for programs"},
                    {OPTION_ALL,
                     .help = "list every volume of this machine; the JSON "
                             "is an array even if there is only one"},
                    {OPTION_WATCH,
                     .help = "print the status again whenever it changes"},
                    {OPTION_HISTORY,
                     .help =
                         "add the writes of the last 5 minutes to the JSON"},
                    {OPTION_TIMEOUT,
                     .help = "seconds to wait for an answer (default: 5)"}},
    },
    {
        .name = "create",
        .operands = "[VOLUME]",
        .help = "Create a blank volume, with this node as the primary",
        .example = "slog0",
        .run = command_plain,
        .options = {{OPTION_ALONE,
                     .help = "create it without the peer; there is one "
                             "copy until the peer has resynced"}},
    },
    {
        .name = "promote",
        .operands = "[VOLUME]",
        .help = "Make this node the primary",
        .example = "slog0",
        .run = command_plain,
        .options = {{OPTION_RESTORED,
                     .help = "serve the data restored from the spool; the "
                             "last writes before the crash may be missing"},
                    {OPTION_FENCED, .help = FENCED},
                    {OPTION_FORCE, .help = "promote even if acknowledged "
                                           "writes are lost; requires VOLUME"}},
    },
    {
        .name = "demote",
        .operands = "[VOLUME]",
        .help = "Make this node a secondary",
        .example = "slog0",
        .run = command_plain,
        .options = {{OPTION_DISCONNECT,
                     .help = "demote even if NBD clients are "
                             "attached; their requests then fail"}},
    },
    {
        .name = "degrade",
        .operands = "[VOLUME]",
        .help = "Let this primary continue without its peer",
        .example = "slog0 --fenced",
        .run = command_plain,
        .options = {{OPTION_FENCED, .help = FENCED, .required = true}},
    },
    {
        .name = "switchover",
        .operands = "[VOLUME]",
        .help = "Hand the primary role over to the peer",
        .example = "slog0 --timeout 30s",
        .run = command_switchover,
        .options =
            {{OPTION_DISCONNECT, .help = "switch over even if NBD clients are "
                                         "attached; their requests then fail"},
             {OPTION_TIMEOUT, .help = "seconds to wait until the peer's spool "
                                      "is in sync (default: 600)"},
             {OPTION_FORCE,
              .help = "do not wait for the peer's spool; requires VOLUME"}},
    },
    {
        .name = "discard",
        .operands = "[VOLUME]",
        .help = "Discard this node's data to resolve a split brain",
        .example = "slog0",
        .run = command_plain,
        .options = {{OPTION_DISCONNECT,
                     .help = "discard even if NBD clients are "
                             "attached; their requests then fail"}},
    },
    {
        .name = "forget-peer",
        .operands = "[VOLUME]",
        .help = "Allow a node with a different name to replace the peer",
        .example = "slog0",
        .run = command_plain,
    },
    {
        .name = "reload",
        .operands = "[VOLUME]",
        .help = "Apply the configuration file and the keys to a running node",
        .example = "slog0",
        .run = command_reload,
        .options = {{OPTION_FORCE,
                     .help = "assert that the peer uses no other record than "
                             "that of the new arbiter; requires VOLUME"}},
    },
    {
        .name = "write-through",
        .operands = "[VOLUME] on|off",
        .help = "Make the pools log to their own disks, or to the volume again",
        .example = "slog0 on",
        .run = command_write_through,
        .options = {{OPTION_TIMEOUT,
                     .help = "seconds to wait for the result (default: 600); 0 "
                             "only makes the request"}},
    },
    {
        .name = "verify",
        .operands = "[VOLUME]",
        .help = "Compare both copies online, and resync blocks that differ",
        .example = "slog0",
        .run = command_verify,
    },
    {
        .name = "wait",
        .operands = "[VOLUME]",
        .help = "Wait until the node or its peer reaches a state",
        .example = "slog0 --for peer:UpToDate --timeout 60s",
        .run = command_wait,
        .options =
            {{OPTION_FOR,
              .help =
                  "a role, data state or connection state, such as Primary, "
                  "UpToDate or Connected; peer:STATE for the peer's role or "
                  "data state",
              .required = true},
             {OPTION_TIMEOUT,
              .help =
                  "seconds to wait, such as 30, 0.5 or 500ms; 0 checks once",
              .required = true}},
    },
    {
        .name = "metrics",
        .operands = "[VOLUME ...]",
        .help = "Print the status as Prometheus metrics",
        .example = "--output /var/lib/prometheus/node-exporter/twinlog.prom",
        .run = command_metrics,
        .options = {{OPTION_OUTPUT,
                     .help = "replace FILE atomically instead of printing"}},
    },
    {
        .name = "attach",
        .operands = "[VOLUME]",
        .help = "Attach the volume as a block device of this machine",
        .example = "slog0 --reconnect 120s",
        .run = command_attach,
        .options =
            {{OPTION_DEVICE,
              .help = "the device to use, /dev/nbdN or /dev/ublkbN (default: "
                      "the first free device)"},
             {OPTION_DRIVER, .help = "ublk, nbd, or auto (the default): ublk "
                                     "where the kernel has it"},
             {OPTION_SOCKET,
              .help =
                  "the NBD socket (default: the node's built-in NBD server)"},
             {OPTION_RECONNECT,
              .help = "whole seconds that requests wait for nbdkit "
                      "to come back (default: 60)"},
             {OPTION_FOREGROUND,
              .help = "stay in the foreground and log to standard error"}},
    },
    {
        .name = "detach",
        .operands = "[VOLUME]",
        .help = "Remove the volume's block device",
        .example = "slog0",
        .run = command_detach,
        .options = {{OPTION_DEVICE,
                     .help = "the device to remove, if the name of the volume "
                             "is unknown or ambiguous"},
                    {OPTION_DISCONNECT,
                     .help = "detach even if the device is in use; its "
                             "requests then fail"}},
    },
    {
        .name = "bench",
        .operands = "[VOLUME]",
        .help = "Benchmark writes; without VOLUME, on a temporary pair",
        .example = "--size 4KiB,128KiB --depth 1 --seconds 500ms",
        .run = command_bench,
        .options =
            {{OPTION_OVERWRITE,
              .help =
                  "confirm that all data on the volume or export may be lost"},
             {OPTION_URI, .help = "measure any NBD export instead of a volume"},
             {OPTION_SOCKET,
              .help =
                  "the NBD socket (default: the node's built-in NBD server)"},
             {OPTION_SIZE, .help = "write sizes (default: 4K,8K,32K,128K,1M)"},
             {OPTION_DEPTH,
              .help =
                  "writes in flight per connection (default: 1,4,10,16,32)"},
             {OPTION_CONNECTIONS,
              .help = "numbers of NBD connections (default: 1,4)"},
             {OPTION_SECONDS,
              .help = "duration of each measurement (default: 0.8)"},
             {OPTION_CONTENT,
              .help = "write the contents of FILE repeatedly (default: "
                      "incompressible data)"},
             {OPTION_LINK,
              .help = "project the results to a link with a round trip of "
                      "RTT microseconds and RATE Gbit/s"},
             {OPTION_PING,
              .help = "measure the link to the machine that runs --answer"},
             {OPTION_ANSWER,
              .help = "only answer --ping at this address, until interrupted"},
             {OPTION_PLOT, .help = "also plot the results, with gnuplot"},
             {OPTION_JSON, .help = "print JSON, for programs"}},
    },
    {
        .name = "size",
        .operands = "[POOL] [SIZE]",
        .help = "Calculate the size of the log device that a ZFS pool needs",
        .example = "tank 8GiB --seconds 60s",
        .run = command_size,
        .options =
            {{OPTION_SECONDS,
              .help = "how long to watch the pool's log device (default: 10)"}},
    },
    {
        .name = "check",
        .operands = "FILE [PARAMETER=VALUE ...]",
        .help = "Check a configuration without starting a node",
        .example = "/etc/twinlog/slog0.conf deadline=2s",
        .run = command_check,
        .options =
            {{OPTION_JSON, .help = "print JSON, for programs"},
             {OPTION_PROVE_FENCE,
              .help = "test that each disk's reservation refuses the standby"}},
    },
    {0},
};
