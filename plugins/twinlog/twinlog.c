/* What nbdkit calls: nbdkit-twinlog-plugin(1).  Everything of substance is in
 * server/.
 */
#include "help.h"
#include "hold.h"
#include "listener.h"
#include "log.h"
#include "options.h"
#include "progress.h"
#include "quit.h"
#include "reload.h"

#include "config/parameters.h"
#include "core/frame.h"
#include "config/addresses.h"
#include "rdma/verbs.h"
#include "lib/manager.h"
#include "lib/line.h"
#include "node/node.h"
#include "status/keys.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define THREAD_MODEL NBDKIT_THREAD_MODEL_PARALLEL

static char help[8192];
static struct tl_parameters parameters;
static struct tl_node *node; /* from get_ready to cleanup */
static bool forked;          /* or would be, in the background */

/* nbdkit -D twinlog.core=1.  Its own nbdkit_debug would print only with -v. */
NBDKIT_DLL_PUBLIC int twinlog_debug_core;

/* ---- Life cycle ---- */

static void
twinlog_load (void)
{
  static const struct tl_host host = {.absolute_path = nbdkit_absolute_path,
                                      .check_address = tl_address_check,
                                      .check_link = tl_link_check};

  tl_parameters_init (&parameters, &host);
  tl_reload_init ();
  tl_verbs_prepare ();
  tl_help_write (help, sizeof help);
}

static void
twinlog_unload (void)
{
  tl_parameters_clear (&parameters);
}

/* nbdkit's own errors have no level in the journal. */
static void
cannot_start (const char *why)
{
  char clean[1024];

  if (tl_log_in_journal ())
    tl_log (TL_ERROR, "error: %s", why);
  else
    nbdkit_error ("%s", tl_copy_printable (why, clean, sizeof clean, true));
}

static int
twinlog_config (const char *key, const char *value)
{
  char error[1024];

  if (tl_parameters_set (&parameters, key, value, error, sizeof error) == -1) {
    cannot_start (error);
    return -1;
  }
  return 0;
}

static int
twinlog_config_complete (void)
{
  char error[1024];

  if (tl_parameters_check (&parameters, error, sizeof error) == -1 ||
      tl_options_check (parameters.config.nbd, error, sizeof error) == -1) {
    cannot_start (error);
    return -1;
  }
  return 0;
}

/* nbdkit 1.32 aborts if a client disconnects while two threads have replies for
 * it.  A plugin cannot ask for nbdkit's version, but 1.34 has both the fix and
 * this function.  Separate connections run in parallel in either model.
 */
static int
twinlog_thread_model (void)
{
  return dlsym (RTLD_DEFAULT, "nbdkit_disconnect")
             ? NBDKIT_THREAD_MODEL_PARALLEL
             : NBDKIT_THREAD_MODEL_SERIALIZE_REQUESTS;
}

static void
twinlog_dump_plugin (void)
{
  printf ("twinlog_version=%s\n", TWINLOG_VERSION);
  printf ("twinlog_protocol_min=%u\n", TL_PROTOCOL);
  printf ("twinlog_protocol_max=%u\n", TL_PROTOCOL);
  printf ("twinlog_block=%u\n", TL_BLOCK);
  printf ("twinlog_policies=error arbiter freeze continue\n");
}

/* Until the fork a signal ends the process at once. */
static bool
on_progress (void *opaque, uint64_t done, uint64_t total)
{
  tl_progress_show (done, total);
  return !forked || !tl_quit_wanted ();
}

static int
on_reload (void *opaque, struct tl_node_config *config, struct tl_keys **keys,
           char *text, size_t text_size)
{
  return tl_reload (&parameters, config, keys, text, text_size);
}

static void
warn_of_mistakes (void)
{
  char line[1024] = "warning: ";
  size_t used = strlen (line);

  for (unsigned which = 0; which < TL_MISTAKES; which++)
    if (tl_parameters_mistake (&parameters, which, line + used,
                               sizeof line - used))
      tl_log (TL_WARNING, "%s", line);
}

/* Errors are still seen here and the directory is still the user's; but no
 * thread that is started here would live on in the background.
 */
static int
twinlog_get_ready (void)
{
  struct tl_node_config config = parameters.config;
  char error[1024];

  config.log = tl_log_line;
  config.progress = on_progress;
  config.reload = on_reload;
  config.status_keys = tl_status_takeover;
  config.in_nbdkit = true;
  config.flush = parameters.flush != TL_FLUSH_OFF;
  tl_log_init (parameters.config.volume);
  warn_of_mistakes ();
  if (tl_node_open (&node, &config, error, sizeof error) == -1) {
    node = NULL;
    cannot_start (error);
    return -1;
  }
  parameters.config.size = tl_node_size (node);
  tl_listener_clear ();
  if (twinlog_debug_core)
    tl_node_trace (node, tl_log_trace);
  return 0;
}

static int
twinlog_after_fork (void)
{
  char error[1024];
  int code;

  forked = true;
  tl_log_after_fork ();
  if (tl_node_start (node, error, sizeof error) == -1) {
    cannot_start (error);
    goto fail;
  }
  code = tl_quit_watch (node);
  if (code) {
    tl_node_stop (node);
    snprintf (error, sizeof error, "cannot start a thread: %s",
              strerror (code));
    cannot_start (error);
    goto fail;
  }
  tl_manager_tell (TL_MANAGER_READY); /* the control socket answers */
  return 0;

fail:
  tl_node_close (node);
  node = NULL;
  return -1;
}

static void
twinlog_cleanup (void)
{
  tl_quit_finish ();
  node = NULL;
}

/* ---- Clients ---- */

static int
twinlog_list_exports (int readonly, int is_tls, struct nbdkit_exports *exports)
{
  char text[TL_DESCRIPTION];

  tl_node_describe (node, text, sizeof text);
  return nbdkit_add_export (exports, "", text);
}

static const char *
twinlog_default_export (int readonly, int is_tls)
{
  return "";
}

static const char *
twinlog_export_description (void *handle)
{
  char text[TL_DESCRIPTION];

  tl_node_describe (node, text, sizeof text);
  return nbdkit_strdup_intern (text);
}

/* A client that asks for another volume by name must not get this one. */
static void *
twinlog_open (int readonly)
{
  const char *name = nbdkit_export_name ();
  struct tl_client *client;
  char why[256];

  if (name && name[0] && strcmp (name, parameters.config.volume) != 0) {
    nbdkit_error ("a client asked for the export \"%s\"; there are \"\" and "
                  "\"%s\"",
                  tl_copy_printable (name, why, sizeof why, false),
                  parameters.config.volume);
    return NULL;
  }
  client = tl_node_admit (node, why, sizeof why);
  if (!client) {
    nbdkit_error ("client refused: %s", why);
    return NULL;
  }
  tl_quit_count (1);
  if (!tl_nbdkit.single)
    tl_hold_identify (node, client);
  return client;
}

static void
twinlog_close (void *handle)
{
  tl_quit_count (-1);
  tl_node_leave (node, handle);
}

static int64_t
twinlog_get_size (void *handle)
{
  return (int64_t)parameters.config.size;
}

static int
twinlog_block_size (void *handle, uint32_t *minimum, uint32_t *preferred,
                    uint32_t *maximum)
{
  *minimum = 1;
  *preferred = TL_BLOCK;
  *maximum = TL_PAYLOAD_MAX; /* one frame, one deadline */
  return 0;
}

static int
yes (void *handle)
{
  return 1;
}

static int
no (void *handle)
{
  return 0;
}

static int
twinlog_can_fua (void *handle)
{
  return NBDKIT_FUA_NATIVE;
}

static int
twinlog_can_cache (void *handle)
{
  return NBDKIT_CACHE_NATIVE;
}

/* A completed write is on all members, and a flush adds nothing; but there are
 * clients that refuse to work without one.
 */
static int
twinlog_can_flush (void *handle)
{
  return parameters.flush != TL_FLUSH_OFF;
}

/* ---- Requests ---- */

/* The log has a line for what made requests fail, once; not for each. */
static int
result (int code)
{
  if (code == 0)
    return 0;
  if (code == ESHUTDOWN)
    tl_hold_withhold (node);
  nbdkit_set_error (code);
  return -1;
}

static int
twinlog_pread (void *handle, void *buffer, uint32_t length, uint64_t offset,
               uint32_t flags)
{
  return result (tl_node_read (node, handle, buffer, length, offset));
}

/* Every write is on all members before it completes: FUA adds nothing. */
static int
twinlog_pwrite (void *handle, const void *buffer, uint32_t length,
                uint64_t offset, uint32_t flags)
{
  return result (tl_node_write (node, handle, buffer, length, offset));
}

/* Never EOPNOTSUPP: nbdkit would write the zeroes in requests of its own, and
 * before 1.44.1 all of them to the first 64 MiB.  None is slower than a write,
 * since the other node is sent no zeroes; so each of them is a fast one.
 */
static int
twinlog_zero (void *handle, uint32_t length, uint64_t offset, uint32_t flags)
{
  return result (tl_node_zero (node, handle, length, offset,
                               !(flags & NBDKIT_FLAG_MAY_TRIM)));
}

static int
twinlog_trim (void *handle, uint32_t length, uint64_t offset, uint32_t flags)
{
  return result (tl_node_zero (node, handle, length, offset, false));
}

static int
twinlog_flush (void *handle, uint32_t flags)
{
  return result (tl_node_flush (node, handle));
}

static int
twinlog_cache (void *handle, uint32_t length, uint64_t offset, uint32_t flags)
{
  return 0;
}

/* What a client is told of the extents. */
struct walk {
  struct nbdkit_extents *extents;
  bool one;       /* it asked for the first one only */
  bool any, kind; /* there is one, and it is of this kind */
  bool failed;
};

static bool
add_extent (void *opaque, uint64_t offset, uint64_t length, bool allocated)
{
  struct walk *walk = opaque;

  if (walk->one && walk->any && allocated != walk->kind)
    return false;
  walk->any = true;
  walk->kind = allocated;
  walk->failed =
      nbdkit_add_extent (
          walk->extents, offset, length,
          allocated ? 0 : NBDKIT_EXTENT_HOLE | NBDKIT_EXTENT_ZERO) == -1;
  return !walk->failed;
}

static int
twinlog_extents (void *handle, uint32_t length, uint64_t offset, uint32_t flags,
                 struct nbdkit_extents *extents)
{
  struct walk walk = {.extents = extents, .one = flags & NBDKIT_FLAG_REQ_ONE};
  int code = tl_node_extents (node, handle, length, offset, add_extent, &walk);

  return walk.failed ? -1 : result (code);
}

static struct nbdkit_plugin plugin = {
    .name = "twinlog",
    .longname = "twinlog mirrored RAM device",
    .version = TWINLOG_VERSION,
    .description = "a block device kept in the RAM of two machines at once",
    .load = twinlog_load,
    .unload = twinlog_unload,
    .config = twinlog_config,
    .config_complete = twinlog_config_complete,
    .config_help = help,
    .magic_config_key = "size",
    .thread_model = twinlog_thread_model,
    .dump_plugin = twinlog_dump_plugin,
    .get_ready = twinlog_get_ready,
    .after_fork = twinlog_after_fork,
    .cleanup = twinlog_cleanup,
    .preconnect = tl_listener_admit,
    .list_exports = twinlog_list_exports,
    .default_export = twinlog_default_export,
    .export_description = twinlog_export_description,
    .open = twinlog_open,
    .close = twinlog_close,
    .get_size = twinlog_get_size,
    .block_size = twinlog_block_size,
    .can_multi_conn = yes,
    .can_extents = yes,
    .can_trim = yes,
    .can_zero = yes,
    .can_fast_zero = yes,
    .is_rotational = no,
    .can_fua = twinlog_can_fua,
    .can_cache = twinlog_can_cache,
    .can_flush = twinlog_can_flush,
    .pread = twinlog_pread,
    .pwrite = twinlog_pwrite,
    .zero = twinlog_zero,
    .trim = twinlog_trim,
    .flush = twinlog_flush,
    .cache = twinlog_cache,
    .extents = twinlog_extents,
};

NBDKIT_REGISTER_PLUGIN (plugin)
