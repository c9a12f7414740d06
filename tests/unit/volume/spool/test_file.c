/* The file or partition of a spool: taken, or refused and left as it was.  It
 * runs on a tmpfs of 8 MiB.
 */
#include "core/map.h"
#include "spool/spool.h"

#include "unit.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

static char error[512];

static struct tl_spool_config
config_of (const char *path)
{
  return (struct tl_spool_config){
      .path = path, .size = MIB, .volume = "v", .node = "a"};
}

static struct tl_spool *
open_spool (const char *path)
{
  const struct tl_spool_config config = config_of (path);
  struct tl_spool *spool = NULL;

  ck_assert_msg (tl_spool_open (&spool, &config, error, sizeof error) == 0,
                 "%s", error);
  return spool;
}

static void
refuse_config (const struct tl_spool_config *config, const char *words)
{
  struct tl_spool *spool = NULL;

  ck_assert_int_eq (tl_spool_open (&spool, config, error, sizeof error), -1);
  ck_assert_ptr_null (spool);
  assert_says (error, words);
  assert_says (error, config->path);
}

static void
refuse (const char *path, const char *words)
{
  const struct tl_spool_config config = config_of (path);

  refuse_config (&config, words);
}

static bool
take (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  ck_assert_uint_eq (offset, 7 * TL_BLOCK);
  ck_assert_uint_eq (length, TL_BLOCK);
  ck_assert_str_eq (bytes, "hello");
  ++*(int *)opaque;
  return true;
}

/* A moment is there after the spool was closed. */
static void
use (const char *path)
{
  const struct tl_spool_moment moment = {.id = 5, .closed = true};
  struct tl_spool *spool = open_spool (path);
  const struct tl_blocks run = {7, 1, true};
  unsigned char bytes[TL_BLOCK] = "hello";
  struct tl_spool_moment found;
  int taken = 0;

  ck_assert_int_eq (tl_spool_put (spool, &run, 1, bytes, error, sizeof error),
                    0);
  ck_assert_int_eq (tl_spool_commit (spool, &moment, error, sizeof error), 0);
  tl_spool_close (spool);
  spool = open_spool (path);
  ck_assert (tl_spool_moment (spool, &found));
  ck_assert_uint_eq (found.id, 5);
  ck_assert (found.closed);
  ck_assert_int_eq (tl_spool_read (spool, take, &taken, error, sizeof error),
                    0);
  ck_assert_int_eq (taken, 1);
  tl_spool_close (spool);
}

START_TEST (file_is_created)
{
  const char *path = unit_path ("created");
  struct stat st;

  use (path);
  ck_assert_int_eq (stat (path, &st), 0);
  ck_assert_uint_eq (st.st_size, tl_spool_space (MIB));
  ck_assert_int_eq (st.st_mode & 07777, 0600);
  ck_assert_int_ge (st.st_blocks * 512, st.st_size); /* no holes */
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

/* What is written there would be gone with the process. */
START_TEST (file_is_removed)
{
  const struct tl_spool_moment moment = {.id = 5};
  const char *path = unit_path ("removed");
  struct tl_spool *spool = open_spool (path);

  ck_assert_int_eq (unlink (path), 0);
  ck_assert_int_eq (tl_spool_commit (spool, &moment, error, sizeof error), -1);
  assert_says (error, "removed");
  tl_spool_close (spool);
  use (path);
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

START_TEST (file_in_use)
{
  const char *path = unit_path ("used");
  struct tl_spool *spool = open_spool (path);

  refuse (path, "in use");
  tl_spool_close (spool);
  tl_spool_close (open_spool (path));
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

START_TEST (another_spool)
{
  const char *path = unit_path ("another");
  struct tl_spool_config config = config_of (path);

  use (path);
  config.volume = "w";
  refuse_config (&config, "volume v, of 1048576 bytes, not to");
  config.volume = "v";
  config.node = "b";
  refuse_config (&config, "not to node b");
  config.node = "a";
  config.size = 2 * MIB;
  refuse_config (&config, "of 2097152 bytes");
  use (path);
  ck_assert_int_eq (truncate (path, 2 * MIB), 0);
  config.size = MIB;
  ck_assert_int_eq (tl_spool_inspect (&config, false, error, sizeof error),
                    TL_SPOOL_UNUSABLE);
  assert_says (error, "its end is missing");
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

/* One byte, wherever it is in the first MiB. */
START_TEST (something_else)
{
  static const off_t places[] = {0, 510, 1080, 4096, 65600, MIB - 1};
  const char *path = unit_path ("else");
  char byte;

  for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
    int fd = open (path, O_RDWR | O_CREAT | O_TRUNC, 0600);

    ck_assert_int_ge (fd, 0);
    ck_assert_int_eq (pwrite (fd, "x", 1, places[i]), 1);
    refuse (path, "it holds something else");
    ck_assert_int_eq (lseek (fd, 0, SEEK_END), places[i] + 1);
    ck_assert_int_eq (pread (fd, &byte, 1, places[i]), 1);
    ck_assert_int_eq (byte, 'x');
    close (fd);
  }
  ck_assert_int_eq (truncate (path, 0), 0);
  ck_assert_int_eq (truncate (path, 3 * MIB), 0);
  use (path); /* zeroes are nothing */
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

START_TEST (no_file)
{
  ck_assert_int_eq (mkdir (unit_path ("dir"), 0700), 0);
  ck_assert_int_eq (mkfifo (unit_path ("fifo"), 0600), 0);
  refuse (unit_path ("dir"), "neither a file nor a partition");
  refuse (unit_path ("fifo"), "neither a file nor a partition");
  refuse (unit_path ("none/none"), "create its directory");
}
END_TEST

START_TEST (no_room)
{
  const char *path = unit_path ("large");
  struct tl_spool_config config = config_of (path);
  char needed[64];
  struct stat st;

  config.size = 8 * MIB;
  snprintf (needed, sizeof needed, "%ju bytes are needed",
            (uintmax_t)tl_spool_space (config.size));
  refuse_config (&config, needed);
  ck_assert_int_eq (stat (path, &st), 0);
  ck_assert_int_eq (st.st_blocks, 0);
  ck_assert_int_eq (unlink (path), 0);
}
END_TEST

/* A block device over a new file of SIZE bytes, which goes when it is closed.
 * -1 where none can be had.
 */
static int
make_device (const char *name, uint64_t size, char path[32])
{
  int control = open ("/dev/loop-control", O_RDWR | O_CLOEXEC);
  int file = open (unit_path (name), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  struct loop_config config = {.fd = (uint32_t)file,
                               .info.lo_flags = LO_FLAGS_AUTOCLEAR};
  int device = -1, number;

  ck_assert_int_eq (ftruncate (file, (off_t)size), 0);
  /* Somebody else may take the free one first. */
  for (int tries = 0; tries < 20 && device == -1; tries++) {
    number = ioctl (control, LOOP_CTL_GET_FREE);
    snprintf (path, 32, "/dev/loop%d", number);
    device = number < 0 ? -1 : open (path, O_RDWR | O_CLOEXEC);
    if (device != -1 && ioctl (device, LOOP_CONFIGURE, &config) == -1) {
      close (device);
      device = -1;
    }
  }
  close (file);
  if (control != -1)
    close (control);
  return device;
}

START_TEST (partition)
{
  char path[32];
  int device = make_device ("device", tl_spool_space (MIB), path), user;

  if (device == -1) {
    puts ("no loop devices here");
    return;
  }
  use (path);
  user = open (path, O_RDONLY | O_EXCL | O_CLOEXEC);
  ck_assert_int_ge (user, 0);
  refuse (path, "in use");
  close (user);
  close (device);
  device = make_device ("small", tl_spool_space (MIB) - TL_BLOCK, path);
  ck_assert_int_ge (device, 0);
  refuse (path, "too small for the spool");
  close (device);
}
END_TEST

UNIT_MAIN ("spool-file", file_is_created, file_is_removed, file_in_use,
           another_spool, something_else, no_file, no_room, partition)
