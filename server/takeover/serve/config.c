/* The two parameters of the services, and the small files that they keep. */
#include "serve/serve.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/record.h"
#include "query/volume.h"

#include "config/parameters.h"
#include "file/replace.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct reading {
  const char *file;
  struct tl_parameters parameters;
  bool selects;
};

static int
take (void *opaque, const char *key, const char *value, unsigned line,
      char *error, size_t error_size)
{
  struct reading *reading = opaque;
  enum tl_key k = tl_parameters_key (key);
  bool of_node = strchr (key, '@');

  /* Only an address for one node makes the names of the nodes matter. */
  reading->selects |= of_node && k == TL_KEY_SERVE_ADDRESS;
  if (of_node && k == TL_KEY_LISTEN)
    tl_parameters_line (&reading->parameters, reading->file, key, value, line,
                        error, error_size);
  if (k != TL_KEY_SERVE_ADDRESS && k != TL_KEY_SERVE_NFS)
    return 0;
  return tl_parameters_line (&reading->parameters, reading->file, key, value,
                             line, error, error_size);
}

bool
serve_configure (struct serve_config *config, const char *file,
                 char why[SERVE_WHY])
{
  static const struct tl_host host; /* neither parameter needs it */
  struct reading reading = {.file = file};
  const struct tl_node_config *given = &reading.parameters.config;
  bool good;

  *config = (struct serve_config){.file = file};
  volume_of_file (file, config->volume);
  tl_parameters_init (&reading.parameters, &host);
  good = tl_ini_read (file, take, &reading, why, SERVE_WHY) == 0 &&
         (!reading.selects ||
          tl_parameters_select (&reading.parameters, why, SERVE_WHY) == 0);
  if (good && given->serve_nfs)
    snprintf (config->nfs, sizeof config->nfs, "%s", given->serve_nfs);
  if (good)
    serve_list_parse (&config->addresses, given->serve_address);
  tl_parameters_clear (&reading.parameters);
  return good;
}

bool
serve_recall (struct serve_config *config, const char *file)
{
  AUTO_FREE char *record = NULL;
  char text[PATH_MAX];
  bool good;

  *config = (struct serve_config){.file = file};
  volume_of_file (file, config->volume);
  record = record_of_settings (config->volume);
  good = record_value (record, "file", text, sizeof text) &&
         strcmp (text, file) == 0;
  record_value (record, "serve-nfs", config->nfs, sizeof config->nfs);
  if (good && record_value (record, "serve-address", text, sizeof text))
    good = serve_list_parse (&config->addresses, text);
  return good;
}

bool
serve_list_load (struct serve_addresses *list, const char *path)
{
  char text[SERVE_LIST_SIZE];
  struct serve_addresses found;

  if (!host_line (path, text, sizeof text))
    return false;
  if (!serve_list_parse (&found, text)) {
    errno = EINVAL;
    return false;
  }
  *list = found;
  return true;
}

bool
serve_list_store (const struct serve_addresses *list, const char *path,
                  bool create)
{
  char text[SERVE_LIST_SIZE];
  struct tl_replacement with = {.text = serve_list_text (list, text),
                                .newline = true,
                                .mode = 0644,
                                .must_exist = !create,
                                .concurrent = true};

  return tl_file_replace (AT_FDCWD, path, &with) == TL_REPLACE_DONE;
}

void
serve_refresh (struct serve_config *config)
{
  serve_list_load (&config->addresses,
                   host_path (SERVE_ADDRESS_LIST, config->volume));
}

struct nfs_search {
  const char *except;
  char *file;
};

static void
look_for_nfs (void *opaque, const char *path, const char *volume)
{
  const struct nfs_search *search = opaque;
  struct serve_config config;
  char why[SERVE_WHY];

  if (!search->file[0] && strcmp (volume, search->except) != 0 &&
      (serve_configure (&config, path, why) || serve_recall (&config, path)) &&
      config.nfs[0])
    snprintf (search->file, PATH_MAX, "%s", path);
}

bool
serve_find_nfs (const char *directory, const char *except, char file[PATH_MAX])
{
  struct nfs_search search = {except ?: "", file};

  file[0] = '\0';
  volume_each_file (directory, "", ".conf", look_for_nfs, &search);
  return file[0];
}

bool
serve_write (const char *path, const char *format, ...)
{
  AUTO_CLOSE int fd =
      open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  va_list arguments;
  int written;

  if (fd == -1)
    return false;
  va_start (arguments, format);
  written = vdprintf (fd, format, arguments);
  va_end (arguments);
  return written >= 0;
}

void
serve_publish (const char *path, const char *format, ...)
{
  va_list arguments;
  char *text;

  va_start (arguments, format);
  if (vasprintf (&text, format, arguments) != -1) {
    tl_file_replace (AT_FDCWD, path,
                     &(struct tl_replacement){.text = text, .mode = 0644});
    free (text);
  }
  va_end (arguments);
}
