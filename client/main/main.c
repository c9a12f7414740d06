/* The `twinlog` command. */
#include "main/command_table.h"
#include "main/help.h"
#include "lib/options.h"
#include "lib/say.h"

#include "lib/exit.h"
#include "lib/printable.h"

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

  printable_begin ();
  if (!fill_streams ())
    return command_complain (TL_FAILED, "cannot open /dev/null: %m");
  if (arguments_parse (&arguments, argc, argv, error, sizeof error) == -1)
    return command_complain (TL_USAGE, "%s", error);
  if (arguments.given[OPTION_HELP]) {
    help_show (arguments.command, stdout);
    return command_written ();
  }
  if (arguments.given[OPTION_VERSION])
    return option_answer (&(struct option_reader){.program = "twinlog"},
                          TOKEN_VERSION);
  return arguments.command->run (&arguments);
}
