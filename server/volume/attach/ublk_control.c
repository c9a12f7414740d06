#include "attach/ublk_control.h"

#include "blockdev/ublk_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define DEL_DEV_ASYNC 0x14     /* Linux 6.9 */
#define TIMEOUT 60000          /* milliseconds */
#define ZEROES_MOST (1u << 21) /* sectors of a discard or a zero */

static int
begin (struct ublk_command *command, unsigned what,
       struct ublksrv_ctrl_cmd argument)
{
  struct io_uring_sqe *sqe;
  int result;

  command->fd = open (UBLK_CONTROL, O_RDWR | O_CLOEXEC);
  if (command->fd == -1)
    return -errno;
  result = io_uring_queue_init (1, &command->ring, IORING_SETUP_SQE128);
  if (result == 0) {
    argument.queue_id = UINT16_MAX;
    sqe = io_uring_get_sqe (&command->ring);
    tl_ublk_prepare (sqe, command->fd, what, &argument, sizeof argument);
    if (what == UBLK_CMD_GET_DEV_INFO || what == DEL_DEV_ASYNC)
      sqe->cmd_op = (uint32_t)_IOR ('u', what, struct ublksrv_ctrl_cmd);
    result = io_uring_submit (&command->ring);
    if (result == 1)
      return 0;
    io_uring_queue_exit (&command->ring);
  }
  close (command->fd);
  return result < 0 ? result : -EIO;
}

int
ublk_begin (struct ublk_command *command, unsigned what, uint32_t number)
{
  return begin (command, what,
                (struct ublksrv_ctrl_cmd){.dev_id = number,
                                          .data = {(uint64_t)getpid ()}});
}

int
ublk_finish (struct ublk_command *command, unsigned timeout)
{
  struct __kernel_timespec limit = {.tv_sec = timeout / 1000,
                                    .tv_nsec = timeout % 1000 * 1000000L};
  struct io_uring_cqe *cqe;
  int result;

  do
    result = io_uring_wait_cqe_timeout (&command->ring, &cqe, &limit);
  while (result == -EINTR);
  if (result == 0)
    result = cqe->res;
  io_uring_queue_exit (&command->ring);
  close (command->fd);
  return result;
}

static int
call (unsigned what, uint32_t number, void *buffer, uint16_t length)
{
  struct ublk_command command;
  int result =
      begin (&command, what,
             (struct ublksrv_ctrl_cmd){
                 .dev_id = number, .len = length, .addr = (uintptr_t)buffer});

  return result ? result : ublk_finish (&command, TIMEOUT);
}

int
ublk_add (uint32_t *number, uint64_t token)
{
  struct ublksrv_ctrl_dev_info info = {.nr_hw_queues = 1,
                                       .queue_depth = TL_UBLK_DEPTH,
                                       .max_io_buf_bytes = TL_UBLK_BYTES,
                                       .dev_id = *number,
                                       .flags = UBLK_F_USER_RECOVERY |
                                                UBLK_F_USER_RECOVERY_REISSUE |
                                                UBLK_F_USER_COPY,
                                       .ublksrv_flags = token};
  int result = call (UBLK_CMD_ADD_DEV, *number, &info, sizeof info);

  *number = info.dev_id;
  return result;
}

/* Without UBLK_ATTR_VOLATILE_CACHE the kernel sends no flushes. */
int
ublk_set_size (uint32_t number, uint64_t size, uint64_t block_size)
{
  uint8_t shift = (uint8_t)__builtin_ctzll (block_size);
  struct ublk_params parameters = {
      .len = sizeof parameters,
      .types = UBLK_PARAM_TYPE_BASIC | UBLK_PARAM_TYPE_DISCARD,
      .basic = {.logical_bs_shift = shift,
                .physical_bs_shift = shift,
                .io_min_shift = shift,
                .io_opt_shift = shift,
                .max_sectors = TL_UBLK_BYTES >> 9,
                .dev_sectors = size >> 9},
      .discard = {.discard_granularity = (uint32_t)block_size,
                  .max_discard_sectors = ZEROES_MOST,
                  .max_write_zeroes_sectors = ZEROES_MOST,
                  .max_discard_segments = 1}};

  return call (UBLK_CMD_SET_PARAMS, number, &parameters, sizeof parameters);
}

int
ublk_info (uint32_t number, struct ublksrv_ctrl_dev_info *info)
{
  return call (UBLK_CMD_GET_DEV_INFO, number, info, sizeof *info);
}

int
ublk_recover (uint32_t number)
{
  return call (UBLK_CMD_START_USER_RECOVERY, number, NULL, 0);
}

/* Deleting stops the device too, but blocks every other deletion meanwhile. */
int
ublk_delete (uint32_t number)
{
  int result = call (UBLK_CMD_STOP_DEV, number, NULL, 0);

  return result ? result : call (DEL_DEV_ASYNC, number, NULL, 0);
}
