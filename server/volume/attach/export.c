#include "attach/kernel.h"
#include "attach/sectors.h"
#include "lib/clock.h"

#include "lib/exit.h"
#include "file/file.h"

#include <fcntl.h>
#include <libnbd.h>
#include <linux/nbd.h>
#include <stdcountof.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

/* Sectors of the kernel's block layer, and its pages. */
#define BLOCK_LEAST 512
#define BLOCK_MOST 4096
#define SEND_BUFFER (1 << 20) /* bytes */

static int
fail_for (const char *path, const char *text, char *error, size_t error_size)
{
  snprintf (error, error_size,
            "cannot connect to the export at %s: %s; is this the socket of "
            "nbd=, or of nbdkit's --unix?",
            path, text ? text : "?");
  return TL_FAILED;
}

static int
fail (const char *path, char *error, size_t error_size)
{
  return fail_for (path, nbd_get_error (), error, error_size);
}

/* A node is not to lead root to the export of somebody else. */
static int
hold (struct tl_held *held, const char *path, const char *control, char *error,
      size_t error_size)
{
  char why[TL_WHY] = "it does not belong to the node's user";
  struct stat node;

  if (tl_file_socket (held, path, why) == 0) {
    if (!control || (lstat (control, &node) == 0 &&
                     (node.st_uid == 0 || node.st_uid == held->owner)))
      return TL_DONE;
    close (held->fd);
  }
  return fail_for (path, why, error, error_size);
}

/* The kernel knows neither structured replies nor any other extension. */
static int
shake_hands (struct nbd_handle *nbd, const struct tl_held *held,
             const char *path, const char *name, unsigned timeout, char *error,
             size_t error_size)
{
  int64_t until = clock_milliseconds () + timeout, left;

  if (nbd_set_export_name (nbd, name) == -1 ||
      nbd_set_request_structured_replies (nbd, false) == -1 ||
      nbd_aio_connect_unix (nbd, held->path) == -1)
    return fail (path, error, error_size);
  while (!nbd_aio_is_ready (nbd)) {
    left = until - clock_milliseconds ();
    if (left <= 0) {
      snprintf (error, error_size,
                "the export at %s does not accept connections", path);
      return TL_TIMED_OUT;
    }
    if (nbd_aio_is_dead (nbd) || nbd_aio_is_closed (nbd) ||
        nbd_poll (nbd, left < 1000 ? (int)left : 1000) == -1)
      return fail (path, error, error_size);
  }
  return TL_DONE;
}

/* Flush is left out, although it is offered: an acknowledged write is on all
 * members, so that the kernel would send one for each commit to no avail.
 * Without it the device is a "write through" one.
 */
static uint64_t
flags_of (struct nbd_handle *nbd)
{
  const struct {
    int (*is) (struct nbd_handle *nbd);
    uint64_t flag;
  } asked[] = {
      {nbd_is_read_only, NBD_FLAG_READ_ONLY},
      {nbd_can_fua, NBD_FLAG_SEND_FUA},
      {nbd_can_trim, NBD_FLAG_SEND_TRIM},
      {nbd_can_zero, 1 << 6}, /* NBD_FLAG_SEND_WRITE_ZEROES of newer kernels */
      {nbd_can_multi_conn, NBD_FLAG_CAN_MULTI_CONN},
  };
  uint64_t flags = NBD_FLAG_HAS_FLAGS;

  for (size_t i = 0; i < countof (asked); i++)
    if (asked[i].is (nbd) == 1)
      flags |= asked[i].flag;
  return flags;
}

/* The preferred size of a block, within what the kernel takes. */
static uint64_t
block_size_of (struct nbd_handle *nbd)
{
  int64_t size = nbd_get_block_size (nbd, LIBNBD_SIZE_PREFERRED);

  if (size < BLOCK_LEAST)
    return BLOCK_LEAST;
  return size < BLOCK_MOST ? (uint64_t)size : BLOCK_MOST;
}

/* A read may fail, but the kernel must not get its answer. */
static int
fit_to_content (struct export *export, struct nbd_handle *nbd, const char *path,
                unsigned timeout, char *error, size_t error_size)
{
  static unsigned char head[SECTORS_HEAD]; /* outlives a read without an end */
  int64_t until = clock_milliseconds () + timeout, cookie;
  int done;

  export->looked = nbd_get_size (nbd) < SECTORS_HEAD; /* no room for a label */
  if (export->looked)
    return TL_DONE;
  cookie = nbd_aio_pread (nbd, head, sizeof head, 0, NBD_NULL_COMPLETION, 0);
  if (cookie == -1)
    return fail (path, error, error_size);
  while ((done = nbd_aio_command_completed (nbd, cookie)) == 0) {
    if (clock_milliseconds () >= until) {
      snprintf (error, error_size,
                "the export at %s does not answer a read; see twinlog status",
                path);
      return TL_TIMED_OUT;
    }
    if (nbd_poll (nbd, 1000) == -1)
      return fail (path, error, error_size);
  }
  export->looked = done == 1;
  if (export->looked)
    export->block_size = sectors_needed (head, export->block_size);
  return nbd_aio_is_ready (nbd) ? TL_DONE : fail (path, error, error_size);
}

/* Large writes go out one behind the other, and need not wait until the node
 * has read the one before.  Only root may exceed the limit of the system.
 */
static void
enlarge_buffer (int fd)
{
  int size = SEND_BUFFER;

  if (setsockopt (fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) == -1)
    setsockopt (fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
}

int
export_open (struct export *export, const char *path, const char *control,
             const char *name, unsigned timeout, bool look, char *error,
             size_t error_size)
{
  struct nbd_handle *nbd = nbd_create ();
  struct tl_held held;
  int64_t size;
  int status;

  if (!nbd)
    return fail (path, error, error_size);
  status = hold (&held, path, control, error, error_size);
  if (status == TL_DONE) {
    status = shake_hands (nbd, &held, path, name, timeout, error, error_size);
    close (held.fd);
  }
  if (status == TL_DONE) {
    *export = (struct export){.block_size = block_size_of (nbd)};
    if (look)
      status = fit_to_content (export, nbd, path, timeout, error, error_size);
  }
  if (status == TL_DONE) {
    size = nbd_get_size (nbd);
    export->size = size > 0 ? (uint64_t)size : 0;
    export->flags = flags_of (nbd);
    export->fd = fcntl (nbd_aio_get_fd (nbd), F_DUPFD_CLOEXEC, 3);
    if (export->fd == -1) {
      snprintf (error, error_size, "cannot keep the connection to %s: %m",
                path);
      status = TL_FAILED;
    } else if (!export->size) {
      snprintf (error, error_size, "the export at %s has no size", path);
      close (export->fd);
      status = TL_REFUSED;
    } else
      enlarge_buffer (export->fd);
  }
  nbd_close (nbd);
  return status;
}
