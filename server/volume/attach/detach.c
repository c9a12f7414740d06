#include "attach/agent.h"
#include "attach/attach.h"
#include "attach/device.h"
#include "attach/kernel.h"
#include "attach/lock.h"
#include "attach/ublk.h"
#include "query/facts.h"
#include "lib/say.h"
#include "query/status.h"

#include "lib/exit.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WAIT 10000  /* milliseconds for the device to go */
#define INTERVAL 20 /* milliseconds between looks */

static int
report (const char *volume, const char *what)
{
  printf ("%s is %s\n", volume, what);
  return command_written ();
}

/* Which device and volume are meant? */
static int
find (const struct attach_options *options, int *index, char *volume,
      size_t size)
{
  const char *device = options->device;

  if (options->volume)
    snprintf (volume, size, "%s", options->volume);
  if (!device) {
    *index = device_find (volume);
    if (*index == DEVICE_SEVERAL)
      return command_complain (
          TL_USAGE,
          "several devices are attached to volumes of the name "
          "%s: name one with --device",
          volume);
    return TL_DONE;
  }
  *index = device_parse (device);
  if (!device_volume (*index, volume, size)) {
    if (options->volume && !device_size (*index)) {
      *index = DEVICE_NONE;
      return TL_DONE;
    }
    return command_complain (
        TL_REFUSED, "%s is not a device that twinlog attached", device);
  }
  if (options->volume && strcmp (volume, options->volume) != 0)
    return command_complain (TL_REFUSED, "%s has the volume %s, not %s", device,
                             volume, options->volume);
  return TL_DONE;
}

int
attach_disconnect (int index, char *error, size_t error_size)
{
  struct kernel kernel;
  int status;

  if (device_is_ublk (index))
    return ublk_disconnect (index, error, error_size);
  status = kernel_open (&kernel, false, error, error_size);
  if (status == TL_DONE) {
    status = kernel_disconnect (&kernel, index, error, error_size);
    kernel_close (&kernel);
  }
  return status;
}

/* The device is dead at once, and with its name and what the agent knew nobody
 * takes it for attached; it is gone once its last user has closed it.
 */
static int
disconnect (const char *volume, int index, struct lock *lock)
{
  char error[512];
  int status = attach_disconnect (index, error, sizeof error);

  if (status != TL_DONE && status != TL_TIMED_OUT)
    return command_complain (status, "%s", error);
  if (!lock_forget (lock))
    command_complain (TL_DONE, "warning: cannot empty %s: %m", lock->path);
  device_name_remove (volume, index);
  if (status == TL_TIMED_OUT)
    return command_complain (status, "%s", error);
  for (int waited = 0; device_is_of (index, volume); waited += INTERVAL) {
    if (waited >= WAIT)
      return command_complain (
          TL_TIMED_OUT,
          "/dev/%s is disconnected and fails every request, "
          "but stays until its last user has closed it",
          device_word (index).text);
    poll (NULL, 0, INTERVAL);
  }
  device_name_remove (volume, index); /* udev hears of it now */
  return TL_DONE;
}

/* ZFS has let go of the device by now, but may still count it in a pool. */
static void
warn_of_removal (void)
{
  if (access ("/sys/module/zfs", F_OK) == 0)
    command_complain (
        TL_DONE, "if a pool has it as its log, run zpool set failmode=continue "
                 "POOL before zpool remove, which may hang otherwise: see "
                 "\"The log device is dead\" in twinlog-recovery(7)");
}

#define SEE_BLOCKED "see \"The pool is blocked\" in twinlog-recovery(7)"

static int
refuse_in_use (const char *control, const char *volume, int index,
               const char *who)
{
  json_auto_t *node = status_of (control, volume, NULL);
  bool takeover = fence_of_status (node) != TL_FENCE_OFF, known = node != NULL;

  if (takeover)
    return command_complain (
        TL_REFUSED,
        "/dev/%s is in use: %s. To release it, run twinlog move %s; if its "
        "requests wait, " SEE_BLOCKED,
        device_word (index).text, who, volume);
  return command_complain (
      TL_REFUSED,
      "/dev/%s is in use: %s. %s it first: umount, zpool export or zpool "
      "remove; --disconnect fails its requests, and then zpool remove may hang",
      device_word (index).text, who,
      known ? "Release" : "With takeover=, " SEE_BLOCKED ". Otherwise release");
}

/* Only the node knows a device of nbd-client, which has no name and no agent.
 */
static int
plain_device (const struct attach_options *options)
{
  json_auto_t *node = NULL;
  int index;

  if (!options->volume || device_find (options->volume) != DEVICE_NONE)
    return DEVICE_NONE;
  node = status_of (options->control, options->volume, NULL);
  index = volume_status_of (node).plain_device;
  return index != -1 &&
                 (!options->device || device_parse (options->device) == index)
             ? index
             : DEVICE_NONE;
}

static int
detach_plain (const struct attach_options *options, int index)
{
  char text[512];
  int status;

  if (!options->disconnect && device_stays_in_use (index, text, sizeof text))
    return refuse_in_use (options->control, options->volume, index, text);
  /* Another volume may have taken the number during that wait. */
  if (plain_device (options) != index)
    return command_complain (TL_FAILED,
                             "the node no longer names /dev/%s as its client; "
                             "run this again",
                             device_word (index).text);
  status = attach_disconnect (index, text, sizeof text);
  if (status != TL_DONE)
    return command_complain (status, "%s", text);
  /* A switchover is refused while the node has the client. */
  for (int waited = 0; waited < WAIT && plain_device (options) == index;
       waited += INTERVAL)
    poll (NULL, 0, INTERVAL);
  if (options->disconnect)
    warn_of_removal ();
  return report (options->volume, "detached");
}

int
detach_volume (const struct attach_options *options)
{
  char volume[TL_NAME_SIZE] = "", who[128], error[512];
  struct lock lock;
  int index, status;

  if (!options->volume && !options->device)
    return command_complain (TL_USAGE,
                             "detach needs the name of a volume or --device");
  index = plain_device (options);
  if (index != DEVICE_NONE)
    return detach_plain (options, index);
  status = find (options, &index, volume, sizeof volume);
  if (status != TL_DONE)
    return status;
  if (index == DEVICE_NONE)
    return report (volume, "not attached");
  if (!options->disconnect && device_stays_in_use (index, who, sizeof who))
    return refuse_in_use (options->control, volume, index, who);
  /* Its agent would connect the device again. */
  status = lock_take_over (&lock, volume, index, error, sizeof error);
  if (status != TL_DONE)
    return command_complain (status, "%s", error);
  /* Before we had the lock another command may have ended the device, and given
   * its number to another volume.
   */
  if (device_is_of (index, volume))
    status = disconnect (volume, index, &lock);
  if (options->disconnect)
    warn_of_removal ();
  lock_release (&lock, status == TL_DONE || status == TL_TIMED_OUT);
  return status == TL_DONE ? report (volume, "detached") : status;
}
