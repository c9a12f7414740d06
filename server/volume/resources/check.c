/* Would a node start?  This looks at what its start needs, in the same order,
 * and changes nothing.
 */
#include "resources/check.h"

#include "file/file.h"
#include "resources/cpu_latency.h"
#include "resources/listener.h"
#include "resources/size.h"
#include "resources/spool_path.h"
#include "state/state.h"
#include "store/store.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Unless the node RUNS, this listens at its addresses for a moment: at all
 * together, since they may conflict with each other.
 */
static int
check_addresses (const struct tl_node_config *config, bool runs, char *error,
                 size_t error_size)
{
  struct tl_addresses listen, peer;
  int fds[TL_ADDRESSES], fd = 0;
  unsigned n = 0;

  if (tl_listener_addresses (config, &listen, &peer, error, error_size) == -1)
    return -1;
  for (unsigned i = 0; !runs && fd != -1 && i < listen.n; i++) {
    if (tl_listener_covered (&listen, i))
      continue;
    fd = tl_listener_open (&listen.at[i], config->mptcp, false, error,
                           error_size);
    if (fd != -1)
      fds[n++] = fd;
  }
  while (n > 0)
    close (fds[--n]);
  return fd == -1 ? -1 : 0;
}

static bool
writable (const char *directory)
{
  return faccessat (AT_FDCWD, directory, W_OK | X_OK, AT_EACCESS) == 0;
}

/* Can files be made beside PATH?  The node makes its directory, but none above
 * that.
 */
static int
check_place (const char *key, const char *path, char *error, size_t error_size)
{
  AUTO_FREE char *copy = strdup (path);
  char *directory = copy ? dirname (copy) : NULL, why[TL_WHY];
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  int r = 0;

  if (tl_place_find (&place, path, false, why) == -1 && errno == ELOOP) {
    snprintf (error, error_size, "%s=%s: %s", key, path, why);
    r = -1;
  } else if (!copy || (!writable (directory) &&
                       (errno != ENOENT || !writable (dirname (directory))))) {
    snprintf (error, error_size, "%s=%s: cannot write files there: %s", key,
              path, strerror (errno));
    r = -1;
  }
  return r;
}

static int
check_state (const struct tl_node_config *config, char *error,
             size_t error_size)
{
  struct tl_record record;
  char why[400];
  int r;

  if (check_place ("state", config->state, error, error_size) == -1)
    return -1;
  r = tl_state_load (config->state, &record, error, error_size);
  if (r == 0 && !tl_record_check (&record, config->volume, config->node,
                                  config->size, why, sizeof why)) {
    snprintf (error, error_size, "state=%s: %s", config->state, why);
    return -1;
  }
  return r == -1 ? -1 : 0;
}

static int
check_socket (const char *key, const char *path, char *error, size_t error_size)
{
  struct stat file;

  if (lstat (path, &file) == -1 || S_ISSOCK (file.st_mode))
    return check_place (key, path, error, error_size);
  snprintf (error, error_size, "%s=%s: there is a file that is not a socket",
            key, path);
  return -1;
}

static int
check_cpu_latency (const struct tl_node_config *config, char *error,
                   size_t error_size)
{
  struct tl_cpu_latency latency;

  if (!config->limits_latency)
    return 0;
  if (tl_cpu_latency_open (&latency, config->cpu_latency, error, error_size) ==
      -1)
    return -1;
  close (latency.fd);
  return 0;
}

static int
check_store (const struct tl_node_config *config, char *error,
             size_t error_size)
{
  const struct tl_store_config store = {
      .size = config->size, .path = config->store, .lock = config->lock};

  return tl_store_check (&store, error, error_size);
}

static int
check_keys (const struct tl_node_config *config, char *error, size_t error_size)
{
  struct tl_keys *keys;
  int r =
      tl_keys_load_valid (&keys, &config->tls, config->node, error, error_size);

  tl_keys_release (keys);
  return r;
}

static int
check_own_key (const struct tl_node_config *config, char *error,
               size_t error_size)
{
  struct tl_keys *keys = NULL;
  int r = config->tls.own
              ? tl_own_key_read (&keys, config->state, error, error_size)
              : 0;

  tl_keys_release (keys);
  return r == -1 ? -1 : 0;
}

static int
check_spool (const struct tl_node_config *config, const char *in_use,
             char *error, size_t error_size)
{
  struct tl_record record;
  bool loaded = tl_state_load (config->state, &record, error, error_size) == 0;

  return tl_spooling_check (config, loaded ? &record : NULL, in_use, error,
                            error_size);
}

static int
check_new_size (const struct tl_node_config *config, bool runs, char *error,
                size_t error_size)
{
  struct tl_record record;
  char why[900];

  if (tl_state_load (config->state, &record, why, sizeof why) != 0 ||
      tl_resize_check (config, &record, runs, why, sizeof why) == 0)
    return 0;
  snprintf (error, error_size, "the volume cannot get the new size=: %s", why);
  return -1;
}

/* A start creates the state file's directory first.  While that is missing, it
 * stands in for a file PATH in it, which would be on the same file system.
 */
static const char *
before_start (const struct tl_node_config *config, const char *path,
              char copy[PATH_MAX])
{
  char state[PATH_MAX];
  const char *directory;

  if (!path)
    return NULL;
  snprintf (state, sizeof state, "%s", config->state);
  snprintf (copy, PATH_MAX, "%s", path);
  directory = dirname (copy);
  return strcmp (directory, dirname (state)) == 0 &&
                 access (directory, F_OK) == -1 && errno == ENOENT
             ? directory
             : path;
}

void
tl_node_check (const struct tl_node_config *written, bool runs,
               const char *spool,
               void (*wrong) (void *opaque, const char *what), void *opaque)
{
  struct tl_node_config present = *written;
  const struct tl_node_config *config = &present;
  char error[1024], spool_path[PATH_MAX], store_path[PATH_MAX];

  present.size = tl_resize_present (written);
  if (!runs) {
    present.spool = before_start (written, written->spool, spool_path);
    present.store = before_start (written, written->store, store_path);
  }
  if (check_addresses (config, runs, error, sizeof error) == -1)
    wrong (opaque, error);
  if (check_keys (config, error, sizeof error) == -1)
    wrong (opaque, error);
  if (check_cpu_latency (config, error, sizeof error) == -1)
    wrong (opaque, error);
  if (check_state (config, error, sizeof error) == -1 ||
      check_own_key (config, error, sizeof error) == -1)
    wrong (opaque, error);
  if (check_socket ("control", config->control, error, sizeof error) == -1)
    wrong (opaque, error);
  if (config->nbd && !config->nbd_standard &&
      check_socket ("nbd", config->nbd, error, sizeof error) == -1)
    wrong (opaque, error);
  if (present.size != written->size &&
      check_new_size (written, runs, error, sizeof error) == -1)
    wrong (opaque, error);
  if (!runs && check_store (config, error, sizeof error) == -1)
    wrong (opaque, error);
  if (config->spool && check_spool (config, spool, error, sizeof error) == -1)
    wrong (opaque, error);
}
