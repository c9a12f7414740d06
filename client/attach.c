#include "arguments.h"
#include "by_hand.h"
#include "commands.h"

#include "attach/attach.h"
#include "attach/device.h"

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
  const char *volume = options.volume;
  char name[TL_NAME_SIZE];
  int status = TL_DONE;

  if (!volume && options.device &&
      device_volume (device_parse (options.device), name, sizeof name))
    volume = name;
  if (volume && options.disconnect)
    status = by_hand_check (TL_MANUAL_DISCONNECT, volume, arguments);
  return status ?: detach_volume (&options);
}
