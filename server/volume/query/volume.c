/* The list of this machine's volumes. */
#include "volume.h"
#include "lib/host.h"
#include "lib/record.h"

#include "config/typed.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXAMPLE "example" /* the file that is installed with twinlog */

/* What leads to a place.  A name means the place with the highest source. */
enum source {
  FROM_UNIT = 1 << 0,
  FROM_SOCKET = 1 << 1,     /* at the default path */
  FROM_OTHER_FILE = 1 << 2, /* that is not named after the volume */
  FROM_FILE = 1 << 3,
  FROM_RECORD = 1 << 4,
  FROM_LISTENER = 1 << 5, /* one of the above, and a process listens */
  FROM_NODE = 1 << 6,     /* that runs with a file in TL_CONFIG_DIRECTORY */
};

struct search {
  struct volume_list *list;
  const char *name;
};

static bool
may_exist (const char *path)
{
  return path && path[0] && (access (path, F_OK) == 0 || errno != ENOENT);
}

static bool
is_wanted (const struct search *search, const char *name)
{
  return tl_name_valid (name) &&
         (!search->name || strcmp (search->name, name) == 0);
}

/* Find or add a place; without CONTROL, the default.  NULL: it is left out. */
static struct volume *
add (struct search *search, const char *name, const char *control,
     unsigned source)
{
  struct volume_list *list = search->list;
  struct volume *all = list->all;
  size_t i;

  if (!is_wanted (search, name))
    return NULL;
  if (!control || !control[0])
    control = host_path (TL_RUN_DIRECTORY "/%s.ctl", name);
  for (i = 0; i < list->n && strcmp (all[i].name, name) <= 0; i++)
    if (strcmp (all[i].name, name) == 0 &&
        strcmp (all[i].control, control) == 0) {
      all[i].sources |= source;
      return &all[i];
    }
  all = reallocarray (all, list->n + 1, sizeof *all);
  if (!all) {
    snprintf (list->doubt, sizeof list->doubt, "cannot list the volumes: %m");
    return NULL;
  }
  list->all = all;
  memmove (all + i + 1, all + i, (list->n++ - i) * sizeof *all);
  all[i] =
      (struct volume){.sources = source, .has_socket = may_exist (control)};
  snprintf (all[i].name, sizeof all[i].name, "%s", name);
  snprintf (all[i].control, sizeof all[i].control, "%s", control);
  return &all[i];
}

/* ---- Configuration files ---- */

/* A mistake in another parameter must not hide the node. */
static int
take_place (void *parameters, const char *key, const char *value, unsigned line,
            char *error, size_t error_size)
{
  static const char *const keys[] = {"name", "control", "store", "state"};

  for (size_t i = 0; i < countof (keys); i++)
    if (tl_typed_compare (key, keys[i]) == 0)
      tl_parameters_line (parameters, "file", key, value, line, error,
                          error_size);
  return 0;
}

/* A file without a usable name= stands for the volume that it is named after.
 */
static void
add_file (void *search, const char *path, const char *stem)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute};
  struct tl_parameters parameters;
  const struct tl_node_config *config = &parameters.config;
  struct volume *volume = NULL;
  char error[1024];
  struct stat file;
  bool regular = stat (path, &file) == 0 && S_ISREG (file.st_mode), named, own;

  tl_parameters_init (&parameters, &host);
  if (regular)
    tl_ini_read (path, take_place, &parameters, error, sizeof error);
  named = config->volume && tl_name_valid (config->volume);
  own = named && strcmp (config->volume, stem) == 0;
  if (own || strcmp (stem, EXAMPLE) != 0)
    volume = add (search, named ? config->volume : stem, config->control,
                  own || !named ? FROM_FILE : FROM_OTHER_FILE);
  if (volume) {
    volume->kept |= may_exist (config->store);
    volume->created |= may_exist (
        config->state ?: host_path ("/var/lib/twinlog/%s.state", volume->name));
    if (!regular)
      snprintf (volume->doubt, sizeof volume->doubt, "%s", path);
    else if (own || !named || !volume->file[0])
      snprintf (volume->file, sizeof volume->file, "%s", path);
  }
  tl_parameters_clear (&parameters);
}

static void
add_unit (void *search, const char *path, const char *stem)
{
  add (search, stem, NULL, FROM_UNIT);
}

static void
add_units (void *search, const char *path, const char *stem)
{
  volume_each_file (path, "twinlog@", ".service", add_unit, search);
}

/* ---- Nodes that run, or have run since the boot ---- */

static void
add_socket (void *search, const char *path, const char *stem)
{
  add (search, stem, NULL, FROM_SOCKET);
}

/* The node's user wrote it, so it may lead only to a socket of that user. */
static void
add_registration (void *search, const char *path, const char *stem)
{
  char name[NAME_MAX], why[TL_WHY], control[PATH_MAX], value[PATH_MAX];
  int fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_ANY, why);
  struct stat file, socket;
  struct volume *volume;
  bool runs, usable;
  char *record;

  if (fd == -1 && errno == ENOENT)
    return;
  runs = tl_registration_held (fd);
  usable = fd != -1 && fstat (fd, &file) == 0;
  record = record_load (fd);
  usable =
      usable && record_value (record, "control", control, sizeof control) &&
      (!runs || stat (control, &socket) == -1 || socket.st_uid == file.st_uid);
  snprintf (name, sizeof name, "%.*s", (int)strcspn (stem, "@"), stem);
  record_value (record, "configured", value, sizeof value);
  volume = add (search, name, usable && runs ? control : NULL,
                usable && runs && strcmp (value, "yes") == 0 ? FROM_NODE : 0);
  if (volume) {
    record_value (record, "store", value, sizeof value);
    volume->kept |= may_exist (value);
    volume->runs |= runs && usable;
    if (runs && !usable)
      snprintf (volume->doubt, sizeof volume->doubt, "%s", path);
  }
  free (record);
}

static void
add_record (void *search, const char *path, const char *stem)
{
  char *record = is_wanted (search, stem) ? record_of_settings (stem) : NULL;
  struct volume *volume = NULL;
  char value[PATH_MAX];

  if (record_value (record, "control", value, sizeof value))
    volume = volume_listener (value, NULL) == LISTENER_NO
                 ? add (search, stem, NULL, 0)
                 : add (search, stem, value, FROM_RECORD);
  if (volume && record_value (record, "store", value, sizeof value))
    volume->kept |= may_exist (value);
  free (record);
}

/* ---- The list ---- */

static void
scan (struct search *search, const char *directory, const char *prefix,
      const char *suffix, volume_found *found)
{
  struct volume_list *list = search->list;

  if (!volume_each_file (host_path ("%s", directory), prefix, suffix, found,
                         search) &&
      !list->doubt[0])
    snprintf (list->doubt, sizeof list->doubt, "cannot list %s%s: %m",
              host_root (), directory);
}

static bool
are_rivals (const struct volume *a, const struct volume *b)
{
  return a != b && a->sources && b->sources &&
         (strcmp (a->name, b->name) == 0 ||
          strcmp (a->control, b->control) == 0);
}

/* Each name and each socket is chosen at most once. */
static void
choose (struct volume *all, size_t n)
{
  for (size_t i = 0; i < n; i++)
    for (size_t k = 0; k < n; k++)
      if (are_rivals (&all[i], &all[k]) &&
          volume_listener (all[i].control, NULL) != LISTENER_NO) {
        /* Only the volume's own node listens at its default path. */
        all[i].sources |=
            FROM_LISTENER | (all[i].sources & FROM_SOCKET ? FROM_NODE : 0);
        break;
      }
  for (size_t i = 0; i < n; i++) {
    all[i].chosen = all[i].sources != 0;
    for (size_t k = 0; k < n; k++)
      if (are_rivals (&all[i], &all[k]) &&
          (all[k].sources > all[i].sources ||
           (all[k].sources == all[i].sources && k < i)))
        all[i].chosen = false;
  }
}

void
volume_list_running (struct volume_list *list, const char *name)
{
  struct search search = {list, name};

  *list = (struct volume_list){0};
  scan (&search, TL_RUN_DIRECTORY, "", ".ctl", add_socket);
  scan (&search, TL_RUN_DIRECTORY, "", ".node", add_registration);
  scan (&search, "/run", "twinlog-", ".settings", add_record);
}

void
volume_list (struct volume_list *list, const char *name)
{
  struct search search = {list, name};
  char file[PATH_MAX];

  volume_list_running (list, name);
  scan (&search, TL_CONFIG_DIRECTORY, "", ".conf", add_file);
  if (!name)
    scan (&search, "/etc/systemd/system", "", ".wants", add_units);
  else if (list->doubt[0]) {
    /* The node's user may open its file without listing the directory. */
    snprintf (file, sizeof file, "%s", volume_file (NULL, name));
    add_file (&search, file, name);
  }
  choose (list->all, list->n);
}

void
volume_list_clear (struct volume_list *list)
{
  free (list->all);
  *list = (struct volume_list){0};
}
