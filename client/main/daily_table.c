/* The commands that a pair of twinlog setup usually needs. */
#include "main/command_table.h"
#include "agent/run.h"
#include "commands.h"
#include "setup/command.h"
#include "takeover/command.h"

#define SERVE_OPTIONS                                                          \
  {OPTION_POOL, .help = "a pool to serve; may be repeated"}, DEVICE_OPTION,    \
      SOCKET_OPTION, IMPORT_OPTIONS

static int
check_status (const struct arguments *arguments, char *error, size_t error_size)
{
  if (arguments->given[OPTION_ALL] &&
      (arguments->volume || arguments->given[OPTION_CONTROL] ||
       arguments->given[OPTION_WATCH]))
    return command_explain (-1, error, error_size,
                            "--all lists every volume: name none, and leave "
                            "out --control and --watch");
  return 0;
}

const struct command daily_commands[] = {
    {
        .name = "status",
        .help = "Show whether the clients are served, and what to do",
        .example = "slog0 --watch",
        .check = check_status,
        .run = command_status,
        .options =
            {JSON_OPTION,
             {OPTION_VERBOSE,
              .help = "print every line, as when the output is not a "
                      "terminal"},
             {OPTION_ALL, .help = "list every volume of this machine; the JSON "
                                  "is an array even if there is only one"},
             {OPTION_WATCH,
              .help = "print the status again whenever it changes"},
             {OPTION_HISTORY, .needs = HAS (JSON), .excludes = HAS (WATCH),
              .help = "add the writes of the last 5 minutes to the JSON"},
             {OPTION_TIMEOUT, .most = TIMEOUT_MAX,
              .help = "seconds to wait for an answer (default: 5)"}},
    },
    {
        .name = "check",
        .takes = TAKES_WORDS,
        .no_control = true,
        .operands = "[VOLUME|FILE] [PARAMETER=VALUE ...]",
        .help = "Check the configuration, and whether a crash is taken over",
        .example = "slog0 deadline=2s",
        .run = command_check,
        .options =
            {JSON_OPTION,
             {OPTION_PARAMETERS, .help = "first print every parameter, as when "
                                         "the output is not a terminal"},
             {OPTION_QUIET,
              .help = "print only the findings, by name, and the verdict"},
             {OPTION_SERVICES, .help = "only check that the floating address "
                                       "and NFS could start here"},
             {OPTION_PROVE_FENCE,
              .help = "test that each disk's reservation refuses the standby"}},
    },
    {
        .name = "history",
        .help = "Show the takeovers, resets and faults of both machines",
        .run = command_history,
        .options = {JSON_OPTION,
                    {OPTION_ALL, .help = "show more than the last 50 events"}},
    },
    {
        .name = "move",
        .takes = TAKES_TWO,
        .repeats = true,
        .help = "Move the pools and their services to the other machine",
        .details = "Run it on the machine that serves." REPEATABLE,
        .example = "slog0 --dry-run",
        .check = takeover_check,
        .run = command_takeover,
        .options = {{OPTION_OTHER,
                     .help = "runs a command on the peer, such as \"ssh b\""},
                    {OPTION_TAKE, .excludes = HAS (OTHER),
                     .help =
                         "the second half, on the machine that is to serve"},
                    {OPTION_FORCE,
                     .help = "move even if the peer is known not to be ready"},
                    SERVE_OPTIONS},
    },
    {
        .name = "maintenance",
        .takes = TAKES_DURATION,
        .operands = "[VOLUME] [DURATION|off]",
        .help = "Suspend automatic moves and resets for a time",
        .example = "slog0 30m",
        .check = check_maintenance,
        .run = command_maintenance,
    },
    {
        .name = "write-through",
        .takes = TAKES_SETTING,
        .operands = "[VOLUME] on|off",
        .help = "Set whether the pools log to their own disks",
        .example = "slog0 on",
        .run = command_write_through,
        .options = {{OPTION_TIMEOUT, .most = TIMEOUT_MAX,
                     .help = "seconds to wait for the result (default: 600); 0 "
                             "only makes the request"}},
    },
    {
        .name = "setup",
        .takes = TAKES_WORDS,
        .no_control = true,
        .operands = "POOL [PARAMETER=VALUE ...]",
        .help = "Give a pool a replicated log and automatic takeover",
        .details = "Run it first where the pool is imported.  It asks before "
                   "any change, and prints the command for the other machine.  "
                   "After an interruption, run it again.  PARAMETER=VALUE is a "
                   "line for the file, such as size=4G.",
        .example = "tank --peer beta=10.0.0.2 --address 192.0.2.10/24 --nfs",
        .run = command_setup,
        .options = {{OPTION_PEER,
                     .help = "the other machine, on the replication link"},
                    {OPTION_NODE,
                     .help = "this machine (default: its host name)"},
                    {OPTION_ADDRESS,
                     .help = "the floating address, or several with commas"},
                    {OPTION_NFS, .help = "move the NFS server with the pool"},
                    {OPTION_UNDO,
                     .help = "remove twinlog from the pool; standby first"},
                    {OPTION_FENCED, .needs = HAS (UNDO),
                     .help = "with --undo: the peer is off, or has left"},
                    {OPTION_YES, .help = "do not ask"},
                    {OPTION_DRY_RUN,
                     .help = "only show the file and the changes"},
                    {OPTION_NO_WAIT,
                     .help = "exit when it is the other machine's turn"},
                    {OPTION_TIMEOUT, .most = 86400,
                     .help = "seconds for each wait (default: 600)"},
                    {OPTION_GUID, .help = "refuse any other pool of that name"},
                    {OPTION_FINGERPRINT,
                     .help = "refuse any other key of the first machine"},
                    {OPTION_HOSTS,
                     .help = "how the first machine resolves NFS clients"},
                    SEARCH_OPTION},
    },
    {
        .name = "failover",
        .repeats = true,
        .operands = "VOLUME",
        .help = "Take the pools over from a machine that has failed",
        .details = "Run it on the surviving machine.  It promotes this node if "
                   "it has every acknowledged write, fences the other machine, "
                   "and serves the pools." REPEATABLE,
        .example = "slog0 --fenced --dry-run",
        .check = takeover_check,
        .run = command_takeover,
        .options =
            {{OPTION_FENCE, .excludes = HAS (FENCED),
              .help =
                  "powers the other machine off; succeeds only if it is off"},
             {OPTION_FENCED, .help = "assert that the other machine is off"},
             {OPTION_ACCEPT_LOSS,
              .help = "both nodes have lost the log: serve without its writes"},
             {OPTION_FORCE, .needs = HAS (ACCEPT_LOSS),
              .help = "with --accept-loss: give up an unreadable spool"},
             {OPTION_GRACE, .most = 999999,
              .help = "first wait up to S seconds for the peer to return"},
             {OPTION_NOTIFY,
              .help = "for notify=: act only if the primary was just lost"},
             SERVE_OPTIONS},
    },
    {
        .name = "bug-report",
        .no_control = true,
        .help = "Collect versions, settings and logs, without secrets",
        .example = "--output twinlog-report.txt",
        .run = command_bug_report,
        .options = {{OPTION_OUTPUT, .help = "create FILE instead of printing"},
                    {OPTION_TIMEOUT, .most = TIMEOUT_MAX,
                     .help = "seconds to wait for each program (default: 30)"}},
    },
    {0},
};
