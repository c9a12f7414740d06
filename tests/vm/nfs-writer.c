/* An NFS client's program that reports which records were acknowledged to it,
 * and the comparison of these records on the server.
 *
 *   nfs-writer write MODE PATH MILLISECONDS   a record, fsync, a pause; no end
 *   nfs-writer verify MODE PATH COUNT         print how many of them are lost
 *   nfs-writer held PATH                      exit status 0: the file is locked
 *
 * MODE is append (one file that stays open), locked (the same, under an fcntl
 * lock) or create (a new file for each record in the directory PATH).  For each
 * attempt `write` prints `NAME NUMBER RESULT MILLISECONDS`: the last component
 * of PATH, the record, `ack` or an error such as ESTALE, and the monotonic
 * time.  After SIGUSR1 the pause is two seconds.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define WORDS 512
#define SIZE ((ssize_t)(WORDS * sizeof (uint64_t)))

struct stream {
  const char *path, *name;
  bool create, locked;
};

/* No two records of a test are equal, and none compresses. */
static void
fill (const struct stream *stream, long number, uint64_t *record)
{
  uint64_t state = (uint64_t)number;

  for (const char *c = stream->name; *c != '\0'; c++)
    state = state * 1000003 + (unsigned char)*c;
  for (int i = 0; i < WORDS; i++) {
    state = state * UINT64_C (6364136223846793005) + 1;
    record[i] = state;
  }
}

static off_t
offset_of (const struct stream *stream, long number)
{
  return stream->create ? 0 : number * SIZE;
}

static int
open_record (const struct stream *stream, long number, int flags)
{
  char name[PATH_MAX];

  if (!stream->create)
    return open (stream->path, flags | O_CLOEXEC, 0644);
  snprintf (name, sizeof name, "%s/%ld", stream->path, number);
  return open (name, flags | O_CLOEXEC, 0644);
}

/* Returns 0 or the error.  *FD stays open for the next record, except after an
 * error and for a file of one record.
 */
static int
write_record (const struct stream *stream, long number, int *fd)
{
  struct flock lock = {.l_type = F_WRLCK};
  bool opens = *fd == -1;
  uint64_t record[WORDS];
  int error = 0;

  fill (stream, number, record);
  if (opens)
    *fd = open_record (stream, number, O_WRONLY | O_CREAT);
  if (*fd == -1)
    return errno;
  errno = ENOSPC; /* of a short write */
  if ((opens && stream->locked && fcntl (*fd, F_SETLKW, &lock) == -1) ||
      pwrite (*fd, record, SIZE, offset_of (stream, number)) != SIZE ||
      fsync (*fd) == -1)
    error = errno;
  if (error != 0 || stream->create) {
    if (close (*fd) == -1 && error == 0)
      error = errno;
    *fd = -1;
  }
  return error;
}

static _Noreturn void
write_records (const struct stream *stream, long pause)
{
  struct timespec rest = {pause / 1000, pause % 1000 * 1000000};
  long number = 0;
  sigset_t throttle;
  int fd = -1;

  /* Blocked, so that it interrupts no NFS request. */
  sigemptyset (&throttle);
  sigaddset (&throttle, SIGUSR1);
  sigprocmask (SIG_BLOCK, &throttle, NULL);
  for (;;) {
    int error = write_record (stream, number, &fd);
    struct timespec now;

    clock_gettime (CLOCK_MONOTONIC, &now);
    /* One write for each line: several writers share the output. */
    printf ("%s %ld %s %ld\n", stream->name, number,
            error == 0 ? "ack" : strerrorname_np (error),
            now.tv_sec * 1000 + now.tv_nsec / 1000000);
    fflush (stdout);
    if (error == 0)
      number++;
    if (sigtimedwait (&throttle, NULL, &rest) == SIGUSR1)
      rest = (struct timespec){.tv_sec = 2};
  }
}

static long
count_lost (const struct stream *stream, long count)
{
  uint64_t expected[WORDS], found[WORDS];
  long lost = 0;

  for (long number = 0; number < count; number++) {
    int fd = open_record (stream, number, O_RDONLY);

    fill (stream, number, expected);
    if (fd == -1 ||
        pread (fd, found, SIZE, offset_of (stream, number)) != SIZE ||
        memcmp (expected, found, SIZE) != 0)
      lost++;
    if (fd != -1)
      close (fd);
  }
  return lost;
}

static int
held (const char *path)
{
  struct flock lock = {.l_type = F_WRLCK};
  int fd = open (path, O_WRONLY | O_CLOEXEC);

  if (fd == -1 || fcntl (fd, F_GETLK, &lock) == -1) {
    perror (path);
    return 2;
  }
  return lock.l_type == F_WRLCK ? 0 : 1;
}

static int
usage (void)
{
  fprintf (stderr, "usage: nfs-writer write|verify append|locked|create PATH"
                   " NUMBER, or nfs-writer held PATH\n");
  return 2;
}

int
main (int argc, char **argv)
{
  struct stream stream;
  long number;
  char *end;

  if (argc == 3 && strcmp (argv[1], "held") == 0)
    return held (argv[2]);
  if (argc != 5)
    return usage ();
  stream = (struct stream){.path = argv[3],
                           .name = basename (argv[3]),
                           .create = strcmp (argv[2], "create") == 0,
                           .locked = strcmp (argv[2], "locked") == 0};
  number = strtol (argv[4], &end, 10);
  if (end == argv[4] || *end != '\0' || number < 0 ||
      !(stream.create || stream.locked || strcmp (argv[2], "append") == 0))
    return usage ();
  if (strcmp (argv[1], "write") == 0)
    write_records (&stream, number);
  if (strcmp (argv[1], "verify") != 0)
    return usage ();
  printf ("%ld\n", count_lost (&stream, number));
  return 0;
}
