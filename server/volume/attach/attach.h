/* `twinlog attach` and `twinlog detach`: a volume as a block device of this
 * machine, through ublk or the kernel's NBD client.
 *
 * attach.c adopts a device that is left, or has connect.c make one; then
 * agent.c, a process that stays, gives it a new connection where the old one
 * ended.  rules.c says when it may; lock.c sees to it that a volume has one
 * agent, and keeps what that knows.  detach.c ends agent and device.
 *
 * kernel.c speaks netlink to the kernel's NBD client, and export.c NBD to the
 * node.  device.c reads what sysfs has of a device; device_name.c makes its
 * name in /dev/disk/by-id.  ublk.h has what a ublk device needs besides.
 */
#ifndef TWINLOG_ATTACH_ATTACH_H
#define TWINLOG_ATTACH_ATTACH_H

#include <stddef.h>

/* As in twinlog(1).  A string is NULL if it was not given. */
struct attach_options {
  const char *volume, *control, *device, *driver, *socket, *reconnect;
  bool foreground, disconnect;
};

/* Both print their result, and return the exit status. */
int attach_volume (const struct attach_options *options);
int detach_volume (const struct attach_options *options);

/* Are the values of --device, --driver and --reconnect what they should be?  0,
 * or -1 with one line in ERROR.
 */
int attach_check_options (const struct attach_options *options, char *error,
                          size_t error_size);

#endif
