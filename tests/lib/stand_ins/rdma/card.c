/* The card's file, its lock, and its clock. */
#include "card.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

struct card *card;
int bell = -1;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

int
lock (void)
{
  pthread_mutex_lock (&mutex);
  if (!card) {
    int fd = open (getenv ("TWINLOG_CARD") ?: "", O_RDWR | O_CLOEXEC);

    card = mmap (NULL, sizeof *card, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    require (card != MAP_FAILED, "TWINLOG_CARD names no card");
    close (fd);
    card->objects = card->hanging = 0;
  }
  return 0;
}

void
unlock (int *locked)
{
  pthread_mutex_unlock (&mutex);
}

void
require (bool holds, const char *mistake)
{
  if (holds)
    return;
  fprintf (stderr, "RDMA stand-in: %s\n", mistake);
  abort ();
}

void *
make (size_t size)
{
  card->objects++;
  return calloc (1, size);
}

void
release (void *object)
{
  card->objects--;
  free (object);
}

uint64_t
now (void)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000ull + time.tv_nsec / 1000;
}

bool
chance (unsigned one_in)
{
  static unsigned seed;

  return rand_r (&seed) % one_in == 0;
}

void
wake (void)
{
  eventfd_write (bell, 1);
}

bool
tell (struct id *id, enum packet type, const void *data, size_t size)
{
  struct iovec parts[] = {{&(char){(char)type}, 1}, {(void *)data, size}};
  struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};

  id->full = sendmsg (id->fd, &message, MSG_NOSIGNAL) == -1 && errno == EAGAIN;
  return !id->full;
}
