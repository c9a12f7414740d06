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
 *
 * This room may call the files directly in client and lib/run.h, but not
 * bench.  From server it takes the names of volumes, the exit statuses, the
 * queue of a ublk device, and what tells a service manager.  Other rooms call
 * only what is declared here.
 */
#ifndef TWINLOG_ATTACH_ATTACH_H
#define TWINLOG_ATTACH_ATTACH_H

#include <stddef.h>

struct arguments;

int command_attach (const struct arguments *arguments);
int command_detach (const struct arguments *arguments);

/* Are the values of --device, --driver and --reconnect what they should be?  0,
 * or -1 with one line in ERROR.
 */
int attach_check_options (const struct arguments *arguments, char *error,
                          size_t error_size);

#endif
