/* The `twinlog` command. */
#include "arguments.h"
#include "commands.h"
#include "help.h"
#include "takeover/command.h"

#include "core/exit.h"

#include <fcntl.h>
#include <stdio.h>

/* Nothing that is opened later, such as the lock of an agent, may come to be a
 * standard stream.  What was closed is open the wrong way round, so that its
 * use still fails.
 */
static bool
fill_streams (void)
{
  for (int fd = 0; fd <= 2; fd++)
    if (fcntl (fd, F_GETFD) == -1 &&
        open ("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY) != fd)
      return false;
  return true;
}

int
main (int argc, char **argv)
{
  struct arguments arguments;
  char error[1024];
  int status;

  if (!fill_streams ())
    return command_complain (TL_FAILED, "cannot open /dev/null: %m");
  status = takeover_command (argv);
  if (status != -1)
    return status;
  if (arguments_parse (&arguments, argc, argv, error, sizeof error) == -1)
    return command_complain (TL_USAGE, "%s", error);
  if (arguments.given[OPTION_HELP])
    help_show (arguments.command, stdout);
  else if (arguments.given[OPTION_VERSION])
    puts ("twinlog " TWINLOG_VERSION);
  else
    return arguments.command->run (&arguments);
  return command_written ();
}
