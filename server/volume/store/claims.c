/* A claim is a read lock on the file that has the figure, as many bytes long as
 * it says.  The kernel releases it with the process; it needs no right but to
 * read the file, and no file of our own that all users of a machine share.
 *
 * Of the locks in a range the kernel tells one.  So each claim has a slot for
 * itself, far beyond the end of the file.
 */
#include "claims.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SLOTS 64
#define SLOT (INT64_C (1) << 52) /* bytes; more than a machine has */

#define TURN_TRIES 300
#define TURN_PAUSE 10000000 /* nanoseconds */

static int
open_figure (const char *dir, const char *name)
{
  char path[PATH_MAX];

  if ((size_t)snprintf (path, sizeof path, "%s/%s", dir, name) >= sizeof path)
    return -1;
  return open (path, O_RDONLY | O_CLOEXEC);
}

void
tl_claims_begin (struct tl_claims *claims, const char *proc, uint64_t length)
{
  const struct timespec pause = {.tv_nsec = TURN_PAUSE};

  claims->n = 0;
  claims->length = length < SLOT ? length : SLOT;
  claims->turn = open_figure (proc, "meminfo");
  for (unsigned i = 0; claims->turn != -1 && i < TURN_TRIES; i++) {
    if (flock (claims->turn, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
      return;
    nanosleep (&pause, NULL);
  }
}

/* The bytes that others claim in the slot at AT. */
static uint64_t
claimed (int fd, int64_t at)
{
  struct flock lock = {
      .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = at, .l_len = SLOT};

  if (fcntl (fd, F_OFD_GETLK, &lock) == -1 || lock.l_type == F_UNLCK)
    return 0;
  return lock.l_len > 0 ? (uint64_t)lock.l_len : SLOT;
}

/* The claim that was made on that file already, or NULL. */
static const struct tl_claim *
find (const struct tl_claims *claims, const struct stat *st)
{
  for (unsigned i = 0; i < claims->n; i++)
    if (claims->of[i].file[0] == st->st_dev &&
        claims->of[i].file[1] == st->st_ino)
      return &claims->of[i];
  return NULL;
}

/* See what others claim, and find a slot: 0 where none is free. */
static uint64_t
look (int fd, int64_t *slot)
{
  uint64_t others = 0, bytes;

  *slot = 0;
  for (int64_t at = SLOTS * SLOT; at > 0; at -= SLOT) {
    bytes = claimed (fd, at);
    if (bytes == 0)
      *slot = at;
    others += bytes;
  }
  return others;
}

uint64_t
tl_claims_add (struct tl_claims *claims, const char *dir, const char *name)
{
  struct flock lock = {.l_type = F_RDLCK,
                       .l_whence = SEEK_SET,
                       .l_len = (int64_t)claims->length};
  int fd = open_figure (dir, name);
  const struct tl_claim *earlier;
  uint64_t others = 0;
  struct stat st;

  if (fd == -1)
    return 0;
  if (fstat (fd, &st) == 0) {
    earlier = find (claims, &st);
    others = earlier ? earlier->by_others : look (fd, &lock.l_start);
  }
  if (lock.l_start == 0 || lock.l_len == 0 || claims->n == TL_CLAIMS ||
      fcntl (fd, F_OFD_SETLK, &lock) == -1) {
    close (fd);
    return others;
  }
  claims->of[claims->n++] = (struct tl_claim){.fd = fd,
                                              .at = lock.l_start,
                                              .file = {st.st_dev, st.st_ino},
                                              .by_others = others};
  return others;
}

void
tl_claims_pass (struct tl_claims *claims)
{
  if (claims->turn != -1)
    close (claims->turn);
  claims->turn = -1;
}

void
tl_claims_left (struct tl_claims *claims, uint64_t left)
{
  struct flock lock = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

  if (left >= claims->length)
    return;
  lock.l_len = (int64_t)(claims->length - left);
  for (unsigned i = 0; i < claims->n; i++) {
    lock.l_start = claims->of[i].at;
    fcntl (claims->of[i].fd, F_OFD_SETLK, &lock);
  }
}

void
tl_claims_end (struct tl_claims *claims)
{
  tl_claims_pass (claims);
  while (claims->n > 0)
    close (claims->of[--claims->n].fd);
}
