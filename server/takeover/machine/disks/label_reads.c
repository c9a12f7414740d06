/* Reads the labels of many devices at once.  A reader process has a thread for
 * each device, which costs far less than a process.  A thread that waits for a
 * dead disk keeps its process from exiting, so the reader's parent keeps the
 * time and leaves it behind.  A late answer then still ends the disk's silence.
 */
#include "machine/disks/label_reads.h"

#include "lib/byte.h"
#include "lib/block.h"
#include "machine/disks/silence.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/run.h"

#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define PAGE 4096
#define STACK (256 << 10)
#define LINGER 30  /* seconds that the reader outlives the limit */
#define SLACK 1000 /* milliseconds that its parent may */

/* The children inherit this. */
static struct {
  struct label_read *reads;
  unsigned n;
  int64_t limit;
  int64_t *ends; /* until when each read is awaited */
  int done[2];   /* a pipe for the index of each read that has ended */
} batch;

/* ---- The reader ---- */

static bool
fill (int fd, unsigned char *bytes, uint64_t offset, size_t length)
{
  return pread (fd, bytes, length, (off_t)offset) == (ssize_t)length;
}

/* The checksum includes the offset.  So the last labels of a partition are not
 * taken for those of its disk, which may end at the same place.  Most copies
 * equal the previous one, and their padding is not read.
 */
static void
read_copies (int fd, struct label_read *read)
{
  uint64_t size = read->size - read->size % LABEL_SIZE;
  unsigned char *bytes = allocated (aligned_alloc (PAGE, LABEL_BYTES));
  unsigned char *previous = NULL;
  size_t used = PAGE;

  for (unsigned i = 0; i < 4 && size >= 4 * LABEL_SIZE; i++) {
    uint64_t at =
        LABEL_SKIP + (i < 2 ? i * LABEL_SIZE : size - (4 - i) * LABEL_SIZE);
    bool filled = fill (fd, bytes, at, used);
    struct label next;
    size_t length;

    if (filled && (!label_begins (bytes) ||
                   (previous && memcmp (bytes, previous, used) == 0)))
      continue;
    if (!filled || !fill (fd, bytes, at, LABEL_BYTES))
      read->result = LABEL_UNREADABLE;
    else if (!label_is_intact (bytes, at))
      continue;
    else if ((length = label_decode (bytes, LABEL_BYTES, &next)) == 0)
      read->result = LABEL_MALFORMED;
    else {
      if (!previous || label_supersedes (&next, &read->label)) {
        label_clear (&read->label);
        read->label = next;
      } else
        label_clear (&next);
      used = (length + PAGE - 1) / PAGE * PAGE;
      previous = memcpy (allocated (realloc (previous, used)), bytes, used);
    }
  }
  if (previous)
    read->result = LABEL_FOUND;
  free (previous);
  free (bytes);
}

/* The output is a file opened for appending, so each write stays whole. */
static void
report (struct label_read *read)
{
  const struct label *label = &read->label;
  unsigned index = read - batch.reads;
  struct iovec parts[] = {
      {&index, sizeof index},
      {read, sizeof *read},
      {label->holes, label->n_holes * sizeof *label->holes},
      {label->leaves, label->n_leaves * sizeof *label->leaves}};

  if (writev (STDOUT_FILENO, parts, 4) < 0 ||
      write (batch.done[1], &index, sizeof index) < 0)
    _exit (EXIT_FAILURE);
}

static void
read_device (struct label_read *read)
{
  int fd = open_unless_piled_up (read->path);
  off_t size = fd < 0 ? -1 : lseek (fd, 0, SEEK_END);
  struct stat st;

  read->result = LABEL_UNREADABLE; /* also a disk that has lost its capacity */
  if (size > 0 || (size == 0 && fstat (fd, &st) == 0 && S_ISREG (st.st_mode))) {
    read->result = LABEL_NONE;
    read->size = size;
    read_copies (fd, read);
    silence_end (read->path, SILENCE_READ);
  }
  if (fd >= 0)
    close (fd);
  report (read);
}

/* With shared descriptors, one thread that hangs for good would keep the locks
 * of all threads that were killed, and their disks would stay piled up.
 */
static void *
read_apart (void *read)
{
  unshare (CLONE_FILES);
  read_device (read);
  return NULL;
}

static _Noreturn void
be_reader (void)
{
  pthread_t *threads = allocate (batch.n, sizeof *threads);
  pthread_attr_t attributes;
  unsigned n = 0;

  alarm (batch.limit / 1000 + LINGER);
  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, STACK);
  for (unsigned i = 0; i < batch.n; i++) {
    if (pthread_create (&threads[n], &attributes, read_apart,
                        &batch.reads[i]) == 0)
      n++;
    else
      read_device (&batch.reads[i]);
  }
  while (n > 0)
    pthread_join (threads[--n], NULL);
  _exit (EXIT_SUCCESS);
}

/* ---- Its parent ---- */

static int
keep_time (const char *const *argv)
{
  pid_t reader = pipe (batch.done) == 0 ? child_fork (CHILD_OUTLIVES) : -1;
  struct pollfd done = {batch.done[0], POLLIN, 0};

  (void)argv;
  if (reader == 0)
    be_reader ();
  if (reader < 0)
    return EXIT_FAILURE;
  close (batch.done[1]);
  for (;;) {
    unsigned indexes[256];
    int64_t last = 0, wait;
    ssize_t length;

    for (unsigned i = 0; i < batch.n; i++)
      last = batch.ends[i] > last ? batch.ends[i] : last;
    if (last == 0)
      return child_wait (reader) == CHILD_LOST;
    wait = earlier (last - clock_milliseconds (), INT32_MAX);
    if (poll (&done, 1, wait > 0 ? (int)wait : 0) == 0)
      return EXIT_SUCCESS;
    if ((length = read (done.fd, indexes, sizeof indexes)) <= 0)
      return EXIT_FAILURE;
    for (size_t i = 0; i < length / sizeof *indexes; i++)
      batch.ends[indexes[i]] = 0;
  }
}

/* ---- The caller ---- */

static void *
take_array (struct tl_reader *in, unsigned n, size_t size)
{
  void *array = allocate (n, size);

  tl_get_bytes (in, array, n * size);
  return array;
}

static void
take_report (struct tl_reader *in)
{
  struct label_read read;
  struct label *label = &read.label;
  unsigned index;

  tl_get_bytes (in, &index, sizeof index);
  tl_get_bytes (in, &read, sizeof read);
  label->holes = take_array (in, label->n_holes, sizeof *label->holes);
  label->leaves = take_array (in, label->n_leaves, sizeof *label->leaves);
  if (in->failed || index >= batch.n)
    label_clear (label);
  else
    batch.reads[index] = read;
}

void
labels_read (struct label_read *reads, unsigned n, int64_t limit, bool disks)
{
  int64_t began = clock_milliseconds ();
  struct run run = {.argv = (const char *[]){"labels", NULL},
                    .function = keep_time,
                    .stderr_apart = true};
  struct tl_reader in;

  if (n == 0)
    return;
  batch.reads = reads;
  batch.n = n;
  batch.limit = limit = limit > 0 ? limit : 1;
  batch.ends = allocate (n, sizeof *batch.ends);
  for (unsigned i = 0; i < n; i++) {
    reads[i] = (struct label_read){.path = reads[i].path, .result = LABEL_HUNG};
    batch.ends[i] =
        began + (disks ? silence_read_limit (reads[i].path, limit) : limit);
  }
  run.limit = limit + SLACK;
  run_one (&run);
  in = (struct tl_reader){(const void *)run.output, run.length, false};
  while (in.left > 0)
    take_report (&in);
  for (unsigned i = 0; i < n; i++)
    if (disks && run.status == 0 && reads[i].result == LABEL_HUNG)
      silence_begin (reads[i].path, SILENCE_READ, began);
  run_clear (&run);
  free (batch.ends);
}
