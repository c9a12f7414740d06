#include "attach/attach.h"
#include "attach/connect.h"
#include "attach/device.h"
#include "attach/hold.h"
#include "attach/agent.h"
#include "attach/ublk.h"
#include "query/facts.h"
#include "query/control.h"

#include "config/typed.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/exit.h"
#include "lib/manager.h"
#include "file/file.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RECONNECT_DEFAULT 60 /* seconds */
#define RECONNECT_MAX 86400

/* ---- Options ---- */

/* Whole seconds from 1, or 0: they are not. */
static unsigned
parse_reconnect (const char *text)
{
  uint64_t time;

  if (!tl_typed_option_seconds (&time, text, 0,
                                RECONNECT_MAX * TL_TYPED_SECOND) ||
      time % TL_TYPED_SECOND)
    return 0;
  return (unsigned)(time / TL_TYPED_SECOND);
}

enum driver
attach_driver (const struct attach_options *options)
{
  const char *device = options->device;
  const char *driver = options->driver;

  if (driver && strcasecmp (driver, "nbd") == 0)
    return DRIVER_NBD;
  if (driver && strcasecmp (driver, "ublk") == 0)
    return DRIVER_UBLK;
  if (driver && strcasecmp (driver, "auto") != 0)
    return DRIVER_UNKNOWN;
  if (!device)
    return DRIVER_AUTO;
  return device_is_ublk (device_parse (device)) ? DRIVER_UBLK : DRIVER_NBD;
}

int
attach_check_options (const struct attach_options *options, char *error,
                      size_t error_size)
{
  const char *device = options->device;
  const char *reconnect = options->reconnect;
  const char *word = options->driver;
  enum driver driver = attach_driver (options);
  char why[64];

  if (device && device_parse (device) == DEVICE_NONE) {
    snprintf (error, error_size,
              "--device %s: expected /dev/nbdN or /dev/ublkbN", device);
    return -1;
  }
  if (driver == DRIVER_UNKNOWN)
    return command_explain (-1, error, error_size,
                            "--driver %s: expected auto, nbd or ublk", word);
  if (device &&
      device_is_ublk (device_parse (device)) != (driver == DRIVER_UBLK))
    return command_explain (-1, error, error_size,
                            "--device %s is not a device of --driver %s",
                            device, word);
  if (driver == DRIVER_UBLK && ublk_check_build (why, sizeof why) != TL_DONE)
    return command_explain (-1, error, error_size, "%s; use --driver nbd", why);
  if (reconnect && !parse_reconnect (reconnect)) {
    snprintf (error, error_size,
              "--reconnect %s: expected whole seconds from 1 to %d", reconnect,
              RECONNECT_MAX);
    return -1;
  }
  return 0;
}

/* ---- Attached already ---- */

static int
show_attached (const char *volume, int index)
{
  char name[DEVICE_NAME_SIZE];

  device_name_path (volume, name);
  printf ("%s is attached as /dev/%s, %s\n", volume, device_word (index).text,
          name);
  return command_written ();
}

static bool
is_wanted (const struct attaching *a, int index)
{
  const char *device = a->options->device;
  enum driver driver = attach_driver (a->options);

  return (!device || device_parse (device) == index) &&
         driver != (device_is_ublk (index) ? DRIVER_NBD : DRIVER_UBLK);
}

/* Another process holds the lock: an agent, or one that is about to be. */
static int
attached_already (const struct attaching *a, const char *error)
{
  struct lock_content content;

  if (!lock_read (a->volume, &content) ||
      !device_has (content.index, a->identifier))
    return command_complain (TL_FAILED, "%s; try again in a moment", error);
  if (!is_wanted (a, content.index))
    return command_complain (
        TL_REFUSED, "%s is attached as /dev/%s already; detach it first",
        a->volume, device_word (content.index).text);
  if (a->options->foreground)
    return command_complain (
        TL_REFUSED,
        "%s is attached as /dev/%s already, and process %d is its agent: stop "
        "that process first; the device stays attached",
        a->volume, device_word (content.index).text, (int)content.pid);
  return show_attached (a->volume, content.index);
}

static void
set_times (struct attaching *a)
{
  const char *reconnect = a->options->reconnect;

  a->agent.reconnect =
      reconnect ? parse_reconnect (reconnect) : RECONNECT_DEFAULT;
  a->agent.times = hold_times (&a->node, a->agent.reconnect);
  a->agent.handshake = a->agent.times.answer * 1000;
}

/* The kernel has a device of this volume, but no agent is with it. */
static int
adopt (struct attaching *a, int index)
{
  struct lock_content *content = &a->agent.content;
  struct rules_known known;
  char why[512] = "it was disconnected and stays until its last user has "
                  "closed it, or its agent left no record of it";
  enum rules_verdict verdict = RULES_LOST;

  if (!is_wanted (a, index))
    return command_complain (
        TL_REFUSED, "%s is attached as /dev/%s already; detach it first",
        a->volume, device_word (index).text);
  if (device_has (index, a->identifier) && lock_read (a->volume, content) &&
      content->index == index) {
    if (rules_may_be_connected (&a->node, control_process (a->control) ==
                                              content->process))
      verdict = rules_connected (&content->known, &a->node, why, sizeof why);
    else
      verdict =
          rules_disconnected (&content->known, &a->node, 0, why, sizeof why);
  }
  if (verdict == RULES_LOST && a->node.fence != TL_FENCE_OFF)
    return command_complain (
        TL_REFUSED,
        "/dev/%s is stale and cannot be resumed: %s. See \"The log device is "
        "dead\" in twinlog-recovery(7)",
        device_word (index).text, why);
  if (verdict == RULES_LOST)
    return command_complain (
        TL_REFUSED,
        "/dev/%s is stale and cannot be resumed: %s. Stop its users and detach "
        "it: twinlog detach %s. If a pool uses it, run zpool export; zpool "
        "remove of a dead log may hang",
        device_word (index).text, why, a->volume);
  if (rules_learn (&known, &a->node))
    content->known = known;
  a->agent.fd = -1;
  return TL_DONE;
}

/* ---- The agent ---- */

/* Start the agent, or be it.  The agent's own netlink sockets come later. */
static int
start_agent (struct attaching *a)
{
  int index = a->agent.content.index;
  pid_t pid;

  a->agent.foreground = a->options->foreground;
  if (a->agent.foreground)
    return attach_run_agent (&a->agent);
  pid = child_fork (CHILD_OUTLIVES);
  if (pid == -1)
    return command_complain (TL_FAILED, "cannot start the agent: %m");
  if (pid == 0) {
    /* The agent must hold nothing of its caller's. */
    setsid ();
    if (chdir ("/") == 0)
      child_drop_streams ();
    _exit (attach_run_agent (&a->agent));
  }
  /* The child has them now, the lock as well; it need not have written yet. */
  a->agent.content.pid = pid;
  lock_write (&a->agent.lock, &a->agent.content);
  close (a->agent.lock.fd);
  if (a->agent.fd != -1)
    close (a->agent.fd);
  return show_attached (a->volume, index);
}

static int
attach (struct attaching *a)
{
  int index = device_find (a->volume), status;
  struct lock_content left;

  if (index == DEVICE_SEVERAL)
    status = command_complain (TL_REFUSED,
                               "several devices are attached to volumes of "
                               "the name %s: detach them with --device",
                               a->volume);
  else if (index == DEVICE_NONE)
    status = attach_connect (a);
  else
    status = adopt (a, index);
  if (status != TL_DONE) {
    lock_release (&a->agent.lock,
                  index == DEVICE_NONE || !lock_read (a->volume, &left));
    return status;
  }
  if (!device_name_make (a->volume, a->agent.content.index))
    command_complain (TL_DONE,
                      "warning: cannot make the name of the device: %m");
  return start_agent (a);
}

/* The agent has another directory.  What does not exist is complained of
 * later.
 */
static void
make_absolute (char path[CONTROL_PATH_SIZE])
{
  AUTO_FREE char *absolute = NULL;
  char why[TL_WHY];
  struct tl_held held;

  if (tl_file_socket (&held, path, why) == 0) {
    absolute = realpath (held.path, NULL);
    close (held.fd);
  }
  if (absolute)
    snprintf (path, CONTROL_PATH_SIZE, "%s", absolute);
}

/* The paths and names that the agent goes by. */
static int
set_names (struct attaching *a, char *error, size_t error_size)
{
  const char *socket = a->options->socket;
  int status = volume_socket (a->options->control, a->volume, a->control, error,
                              error_size);

  if (status != TL_DONE)
    return status;
  make_absolute (a->control);
  if (socket) {
    snprintf (a->socket, sizeof a->socket, "%s", socket);
    make_absolute (a->socket);
    a->agent.socket = a->socket;
  }
  device_identifier (a->node.uuid, a->volume, a->identifier);
  a->agent.volume = a->volume;
  a->agent.control = a->control;
  a->agent.identifier = a->identifier;
  return TL_DONE;
}

/* A service manager has its own agent, and stops the device with it. */
static int
take_lock (struct attaching *a, char *error, size_t error_size)
{
  int status = lock_take (&a->agent.lock, a->volume, error, error_size);

  if (status == TL_REFUSED && a->options->foreground && tl_manager_listens ())
    status = lock_take_over (&a->agent.lock, a->volume, device_find (a->volume),
                             error, error_size);
  return status;
}

int
attach_volume (const struct attach_options *options)
{
  struct attaching a = {.options = options};
  char error[1024];
  int status;

  /* What the caller left open would stay open with the agent. */
  if (!options->foreground)
    close_range (3, ~0U, 0);
  status = status_ask (options->control, options->volume, NULL,
                       CONTROL_ASK_TIMEOUT, &a.answer, error, sizeof error);
  if (status != TL_DONE)
    return command_complain (status, "%s", error);
  a.node = volume_status_of (a.answer);
  a.volume = strdupa (a.node.name);
  if (!tl_name_valid (a.volume))
    status =
        command_complain (TL_FAILED, "the node's answer is not understood");
  if (status == TL_DONE)
    status = set_names (&a, error, sizeof error);
  if (status == TL_DONE) {
    set_times (&a);
    status = take_lock (&a, error, sizeof error);
    if (status == TL_REFUSED)
      status = attached_already (&a, error);
    else if (status == TL_DONE)
      status = attach (&a);
    else
      command_complain (status, "%s", error);
  }
  json_decref (a.answer);
  return status;
}
