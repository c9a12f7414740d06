#include "configuration.h"
#include "commands.h"

#include "file/file.h"
#include "node/node.h"
#include "node/paths.h"

#include <fcntl.h>
#include <unistd.h>

const struct tl_host configuration_host = {.absolute_path = tl_path_absolute,
                                           .check_address = tl_address_check};

bool
configuration_read (struct tl_parameters *parameters, const char *file,
                    char *error, size_t size)
{
  char why[TL_WHY];
  int fd = tl_file_open (file, O_PATH, TL_FILE_COMMANDS, why);

  if (fd == -1)
    return command_explain (false, error, size, "%s: %s", file, why);
  close (fd);
  return tl_parameters_set (parameters, "config", file, error, size) == 0 &&
         tl_parameters_check (parameters, error, size) == 0;
}
