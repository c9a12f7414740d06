#include "arguments.h"
#include "names.h"
#include "query/status.h"

#include "lib/exit.h"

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
    [OPTION_VERBOSE] = {.name = "verbose"},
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
    [OPTION_POOL] = {.name = "pool", .argument = "POOL"},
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
    [OPTION_PARAMETERS] = {.name = "parameters"},
    [OPTION_QUIET] = {.name = "quiet"},
    [OPTION_SERVICES] = {.name = "services"},
};

const char *
option_name (enum option option)
{
  return option_table[option].name;
}

int
command_ask_status (const struct arguments *arguments, unsigned timeout,
                    json_t **node, char *error, size_t error_size)
{
  return command_ask_with (arguments, NULL, timeout, node, error, error_size);
}

int
command_ask_with (const struct arguments *arguments, const char *option,
                  unsigned timeout, json_t **node, char *error,
                  size_t error_size)
{
  int status = status_ask (arguments->value[OPTION_CONTROL], arguments->volume,
                           option, timeout, node, error, error_size);

  if (status == TL_UNREACHABLE && !arguments->given[OPTION_CONTROL])
    names_explain (arguments->volume, error, error_size);
  return status;
}
