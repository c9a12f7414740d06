/* A machine whose memory can run out, for one process: a library for
 * LD_PRELOAD, or to be linked to a test.
 *
 * It does what Linux does with vm.overcommit_memory=2, or on a tmpfs that is
 * full: a touch of a store's memory that was given back, and not asked for
 * again, is SIGBUS; and while the file exists that TWINLOG_NO_MEMORY names,
 * fallocate has no space.  With TWINLOG_NO_FALLOCATE there is no such call, as
 * on ext2.  A store is watched from the first time that it gives
 * memory back; one that is not filled in advance, from the start.
 *
 * And it can take long to have memory: none is prefaulted while the file exists
 * that TWINLOG_WAIT names.  In a process that was forked, with
 * TWINLOG_SLOW_FORKED set, each piece takes a second.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23 /* Linux 5.14 */
#endif

#define SMALL (16u << 20) /* not filled in advance, with lock=off */
#define EXPORT __attribute__ ((visibility ("default")))

/* The store's mapping.  A process has one; only its start changes it. */
static struct {
  void *base;
  size_t length;
  ino_t inode;
  bool watched;
} store;

static void
watch (void)
{
  struct uffdio_api api = {.api = UFFD_API,
                           .features = UFFD_FEATURE_SIGBUS |
                                       UFFD_FEATURE_MISSING_SHMEM};
  struct uffdio_register range = {
      .range = {.start = (uintptr_t)store.base, .len = store.length},
      .mode = UFFDIO_REGISTER_MODE_MISSING};
  int fd = (int)syscall (SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);

  store.watched = true;
  if (fd == -1 || ioctl (fd, UFFDIO_API, &api) == -1 ||
      ioctl (fd, UFFDIO_REGISTER, &range) == -1) {
    perror ("userfaultfd");
    abort ();
  }
  /* It stays open: closing it would end the watch. */
}

EXPORT void *
mmap64 (void *address, size_t length, int protection, int flags, int fd,
        off64_t offset)
{
  void *base = (void *)syscall (SYS_mmap, address, length, protection, flags,
                                fd, offset);
  struct stat st;

  if (base == MAP_FAILED || !(flags & MAP_SHARED) || (flags & MAP_POPULATE) ||
      !(protection & PROT_WRITE) || fd == -1 || fstat (fd, &st) == -1)
    return base;
  store.base = base;
  store.length = length;
  store.inode = st.st_ino;
  store.watched = false;
  if (length <= SMALL)
    watch ();
  return base;
}

EXPORT int
fallocate64 (int fd, int mode, off64_t offset, off64_t length)
{
  const char *full = getenv ("TWINLOG_NO_MEMORY");
  struct stat st;

  if (getenv ("TWINLOG_NO_FALLOCATE")) {
    errno = EOPNOTSUPP;
    return -1;
  }
  if (mode == 0 && full && access (full, F_OK) == 0) {
    errno = ENOSPC;
    return -1;
  }
  if ((mode & FALLOC_FL_PUNCH_HOLE) && store.base && !store.watched &&
      fstat (fd, &st) == 0 && st.st_ino == store.inode)
    watch ();
  return (int)syscall (SYS_fallocate, fd, mode, offset, length);
}

static pid_t loaded_by;

__attribute__ ((constructor)) static void
remember (void)
{
  loaded_by = getpid ();
}

EXPORT int
madvise (void *address, size_t length, int advice)
{
  const char *file = getenv ("TWINLOG_WAIT");

  if (advice == MADV_POPULATE_WRITE) {
    while (file && access (file, F_OK) == 0)
      usleep (10000);
    if (getpid () != loaded_by && getenv ("TWINLOG_SLOW_FORKED"))
      sleep (1);
  }
  return (int)syscall (SYS_madvise, address, length, advice);
}
