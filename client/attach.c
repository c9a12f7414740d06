#include "arguments.h"
#include "commands.h"

#include "attach/attach.h"

static struct attach_options
options_of (const struct arguments *arguments)
{
  return (struct attach_options){
      .volume = arguments->volume,
      .control = arguments->value[OPTION_CONTROL],
      .device = arguments->value[OPTION_DEVICE],
      .driver = arguments->value[OPTION_DRIVER],
      .socket = arguments->value[OPTION_SOCKET],
      .reconnect = arguments->value[OPTION_RECONNECT],
      .foreground = arguments->given[OPTION_FOREGROUND],
      .disconnect = arguments->given[OPTION_DISCONNECT]};
}

int
command_attach_check (const struct arguments *arguments, char *error,
                      size_t error_size)
{
  struct attach_options options = options_of (arguments);

  return attach_check_options (&options, error, error_size);
}

int
command_attach (const struct arguments *arguments)
{
  struct attach_options options = options_of (arguments);

  return attach_volume (&options);
}

int
command_detach (const struct arguments *arguments)
{
  struct attach_options options = options_of (arguments);

  return detach_volume (&options);
}
