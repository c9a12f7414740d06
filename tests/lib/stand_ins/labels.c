/* Presents a file of file_disks.py as a disk with binary ZFS labels, to a
 * program that opens it with O_NONBLOCK.  All others see the text.
 */
#include "label_pack.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <limits.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#pragma weak gnutls_hash_fast /* a program that checks labels has it */

#define LABEL (256L << 10)
#define SKIP (16L << 10)
#define PAIRS (112L << 10)
#define DEFAULT_SIZE (1L << 40)

/* The disk that this thread has read last. */
static _Thread_local struct {
  struct stat file;
  char *pairs;
  size_t length;
  off_t size;
  bool fails;
} disk;

/* To be freed; empty if the file is missing. */
static char *
text_of (const char *path)
{
  FILE *file = fopen (path, "re");
  char *line = NULL, *text;
  bool found = file && getdelim (&line, &(size_t){0}, '\0', file) >= 0;

  text = strdup (found ? line : "");
  free (line);
  if (file)
    fclose (file);
  return text;
}

static bool
is_not_ready (const char *path)
{
  const char *name = basename (path), *who = getenv ("TWINLOG_INITIATOR");
  char file[PATH_MAX + 8], key[64], *state, *at;
  bool found = false;

  snprintf (file, sizeof file, "%.*s.%s.scsi", (int)(name - path), path, name);
  snprintf (key, sizeof key, "\"%s\": ", who ? who : "a");
  state = text_of (file);
  if ((at = strstr (state, "\"faults\": {")) != NULL) {
    *strchrnul (at, '}') = '\0';
    at = strstr (at, key);
    found = at && strtol (at + strlen (key), NULL, 10) == 2;
  }
  free (state);
  return found;
}

static void
load (int fd)
{
  char link[48], path[PATH_MAX] = "", *text, *at;

  snprintf (link, sizeof link, "/proc/thread-self/fd/%d", fd);
  if (readlink (link, path, sizeof path - 1) > 0 &&
      (at = strstr (path, " (deleted)")) != NULL) /* it was just replaced */
    *at = '\0';
  disk.fails = is_not_ready (path);
  for (text = text_of (path); !disk.fails && strncmp (text, "hang", 4) == 0;
       text = text_of (path)) {
    free (text);
    poll (NULL, 0, 50);
  }
  if ((at = strstr (text, "\n    delay_ms: ")) != NULL)
    poll (NULL, 0, (int)strtol (strchr (at, ':') + 1, NULL, 10));
  disk.fails |= text[0] != '-';
  free (disk.pairs);
  disk.pairs = malloc (8 * strlen (text) + 64);
  disk.length = label_pack (text, disk.pairs, 8 * strlen (text) + 64);
  free (text);
}

static bool
is_disk (int fd)
{
  struct stat st;
  char head[4];

  if (!(fcntl (fd, F_GETFL) & O_NONBLOCK) || fstat (fd, &st) != 0 ||
      !S_ISREG (st.st_mode))
    return false;
  if (st.st_ino == disk.file.st_ino &&
      memcmp (&st.st_ctim, &disk.file.st_ctim, sizeof st.st_ctim) == 0)
    return true;
  fcntl (fd, F_SETFL, fcntl (fd, F_GETFL) & ~O_DIRECT);
  if (syscall (SYS_pread64, fd, head, sizeof head, 0L) != sizeof head ||
      (memcmp (head, "----", 4) != 0 && memcmp (head, "hang", 4) != 0))
    return false;
  disk.file = st;
  disk.size = st.st_size >= 4 * LABEL ? st.st_size : DEFAULT_SIZE;
  load (fd);
  return true;
}

static void
add_checksum (char *pairs, off_t offset)
{
  uint64_t tail[5] = {UINT64_C (0x0210da7ab10c7a11), offset};

  memcpy (pairs + PAIRS - sizeof tail, tail, sizeof tail);
  gnutls_hash_fast (GNUTLS_DIG_SHA256, pairs, PAIRS, tail + 1);
  for (int i = 1; i < 5; i++)
    tail[i] = be64toh (tail[i]);
  memcpy (pairs + PAIRS - sizeof tail, tail, sizeof tail);
}

/* A read that does not begin at the pairs of a label returns zeroes. */
ssize_t
pread64 (int fd, void *buf, size_t nbytes, off_t offset)
{
  if (!is_disk (fd))
    return syscall (SYS_pread64, fd, buf, nbytes, offset);
  if (disk.fails) {
    errno = EIO;
    return -1;
  }
  memset (buf, 0, nbytes);
  if (offset % LABEL == SKIP &&
      (offset / LABEL < 2 || offset / LABEL >= disk.size / LABEL - 2)) {
    memcpy (buf, disk.pairs, nbytes < disk.length ? nbytes : disk.length);
    if (nbytes >= PAIRS)
      add_checksum (buf, offset);
  }
  return (ssize_t)nbytes;
}

/* A fortified program calls this if the compiler knows the buffer's size. */
ssize_t
__pread64_chk (int fd, void *buf, size_t nbytes, off_t offset, size_t room)
{
  assert (nbytes <= room);
  return pread64 (fd, buf, nbytes, offset);
}

off_t
lseek64 (int fd, off_t offset, int whence)
{
  if (whence == SEEK_END && is_disk (fd))
    return disk.size + offset;
  return syscall (SYS_lseek, fd, offset, whence);
}
