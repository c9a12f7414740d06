#include "history/alert.h"
#include "file/file.h"
#include "query/volume.h"

#include <fcntl.h>
#include <unistd.h>

struct salvage {
  struct tl_parameters *parameters;
  const char *path;
};

/* The lines listen@NODE name the sides of a file for both machines. */
static int
take_line (void *opaque, const char *key, const char *value, unsigned line,
           char *error, size_t error_size)
{
  const struct salvage *s = opaque;
  enum tl_key k = tl_parameters_key (key);

  if (k == TL_KEY_ALERT_MAIL || k == TL_KEY_ALERT_COMMAND ||
      k == TL_KEY_ALERT_DELAY || k == TL_KEY_NODE || k == TL_KEY_LISTEN)
    tl_parameters_line (s->parameters, s->path, key, value, line, error,
                        error_size);
  return 0;
}

void
alert_salvage (struct tl_parameters *parameters, const char *path)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute};
  char why[TL_WHY];
  int fd = tl_file_open (path, O_PATH, TL_FILE_COMMANDS, why);

  tl_parameters_init (parameters, &host);
  if (fd == -1)
    return;
  close (fd);
  tl_ini_read (path, take_line, &(struct salvage){parameters, path}, why,
               sizeof why);
  tl_parameters_select (parameters, why, sizeof why);
}

const char *
alert_target (const struct tl_node_config *config, enum channel channel)
{
  if (channel == CHANNEL_COMMAND)
    return config->alert_command;
  if (!config->alert_mail)
    return "root";
  return strcmp (config->alert_mail, "off") == 0 ? NULL : config->alert_mail;
}
