/* The commands of /dev/ublk-control.  One thread.  Each returns 0 or a negative
 * errno value.
 */
#ifndef TWINLOG_ATTACH_UBLK_CONTROL_H
#define TWINLOG_ATTACH_UBLK_CONTROL_H

#include <liburing.h>
#include <linux/ublk_cmd.h>
#include <stdint.h>

#define UBLK_CONTROL "/dev/ublk-control"
#define UBLK_ANY UINT32_MAX /* in place of the number of a device */

/* *NUMBER: the wanted one or UBLK_ANY, then that of the new device.  The kernel
 * keeps TOKEN with it, as `ublksrv_flags`.
 */
int ublk_add (uint32_t *number, uint64_t token);
int ublk_set_size (uint32_t number, uint64_t size, uint64_t block_size);
int ublk_info (uint32_t number, struct ublksrv_ctrl_dev_info *info);

/* Let another server fetch the requests of the one that has exited. */
int ublk_recover (uint32_t number);

/* Fail all requests and delete the device.  Waits, not to be interrupted, for
 * the requests that the server has.
 */
int ublk_delete (uint32_t number);

/* A command that is under way. */
struct ublk_command {
  struct io_uring ring;
  int fd;
};

/* UBLK_CMD_START_DEV or UBLK_CMD_END_USER_RECOVERY, which wait until a server
 * fetches.  The caller has opened the character device.  After 0, ublk_finish
 * waits for the result, at most TIMEOUT milliseconds.
 */
int ublk_begin (struct ublk_command *command, unsigned what, uint32_t number);
int ublk_finish (struct ublk_command *command, unsigned timeout);

#endif
