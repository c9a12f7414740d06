/* Memory that was given back, or never had, where a touch of it would end the
 * process: tests/fault/memory.c.  Runs in with-tmpfs.sh.
 */
#include "stores.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define SIZE (64 * (uint64_t)TL_BLOCK)

static unsigned char bytes[SIZE], model[SIZE];

/* From now on there is no memory that the store does not have, or there is. */
static void
run_out (bool out)
{
  const char *path = unit_path ("full");

  ck_assert_int_eq (setenv ("TWINLOG_NO_MEMORY", path, 1), 0);
  if (out)
    unit_file ("full", "");
  else
    ck_assert_int_eq (unlink (path), 0);
}

static struct tl_store *
open_watched (const char *name)
{
  return open_store (SIZE, name ? unit_path (name) : NULL, false);
}

/* The test can fail. */
START_TEST (unreserved_write_is_fatal)
{
  signal (SIGBUS, SIG_DFL); /* a sanitizer's handler would exit */
  tl_store_write (open_watched (NULL), 0, 1, "x");
}
END_TEST

/* All that touches the store, where memory comes and goes: what is refused has
 * changed nothing, and what is not goes well.
 */
START_TEST (nothing_touches_a_hole)
{
  struct tl_store *store = open_watched (_i ? "played" : NULL);
  unsigned refused = 0;
  uint64_t state = 1;

  for (unsigned round = 0; round < 4000; round++) {
    uint64_t offset = unit_random (&state) % SIZE;
    uint64_t length = unit_random (&state) % (SIZE - offset) + 1;
    unsigned what = (unsigned)(unit_random (&state) % 6);
    struct tl_copy copy;

    if (unit_random (&state) % 4)
      length = length % 6000 + 1;
    if (length > SIZE - offset)
      length = SIZE - offset;
    if (round % 100 == 50 || round % 100 == 99)
      run_out (round % 100 == 50);
    if (what < 3 && tl_store_reserve (store, offset, length) != 0) {
      refused++;
      continue;
    }
    memset (bytes, (int)round, length);
    switch (what) {
    case 0:
      tl_store_write (store, offset, length, bytes);
      break;
    case 1:
      tl_store_write_later (store, offset, length, bytes, length);
      tl_store_take (store, &copy);
      tl_store_copy (store, &copy);
      break;
    case 2:
      tl_store_blank (store, offset, length);
      break;
    case 5:
      tl_store_read (store, 0, SIZE, bytes);
      ck_assert_mem_eq (bytes, model, SIZE);
      continue;
    default:
      tl_store_zero (store, offset, length);
    }
    memset (model + offset, what < 2 ? (int)round : 0, length);
  }
  ck_assert_uint_gt (refused, 100);
  tl_store_clear (store);
  tl_store_close (store);
}
END_TEST

/* What has its memory needs no more of it. */
START_TEST (memory_that_is_there)
{
  struct tl_store *store = open_watched (NULL);

  ck_assert_int_eq (tl_store_reserve (store, 5 * TL_BLOCK + 1, TL_BLOCK), 0);
  run_out (true);
  ck_assert_int_eq (tl_store_reserve (store, 5 * TL_BLOCK, 2 * TL_BLOCK), 0);
  tl_store_write (store, 5 * TL_BLOCK, 2 * TL_BLOCK, bytes);
  ck_assert_int_eq (tl_store_reserve (store, 5 * TL_BLOCK - 1, 2), ENOSPC);
  ck_assert_int_eq (tl_store_reserve (store, 0, SIZE), ENOSPC);
  ck_assert_uint_eq (tl_store_resident (store),
                     memory_of (5 * TL_BLOCK, 2 * TL_BLOCK));
  run_out (false);
  ck_assert_int_eq (tl_store_reserve (store, 0, SIZE), 0);
  ck_assert_uint_eq (tl_store_resident (store), SIZE);
  tl_store_close (store);
}
END_TEST

/* The lock of a store does not outlive a fork, and what it had given back may
 * be gone by then.
 */
START_TEST (relock_without_memory)
{
  struct tl_store *store = open_store (17 * MIB, NULL, true);
  pid_t child;
  int status;

  tl_store_zero (store, MIB, MIB);
  run_out (true);
  child = unit_fork ();
  if (child == 0) {
    if (tl_store_relock (store, error, sizeof error) != -1 ||
        strstr (error, "no memory is left") == NULL)
      _exit (1);
    run_out (false);
    _exit (tl_store_relock (store, error, sizeof error) == 0 ? 0 : 2);
  }
  ck_assert_int_eq (waitpid (child, &status, 0), child);
  ck_assert_int_eq (status, 0);
  tl_store_close (store);
}
END_TEST

/* A file system without fallocate: the holes of a file are filled by writing,
 * and what it holds stays.
 */
START_TEST (file_without_fallocate)
{
  int fd = open (unit_path ("holes"), O_RDWR | O_CREAT, 0600);
  struct tl_store *store;

  ck_assert_int_ge (fd, 0);
  ck_assert_int_eq (ftruncate (fd, (off_t)SIZE), 0);
  ck_assert_int_eq (pwrite (fd, "content", 7, TL_BLOCK), 7);
  ck_assert_int_eq (setenv ("TWINLOG_NO_FALLOCATE", "1", 1), 0);
  store = open_watched ("holes");
  ck_assert_uint_eq (tl_store_resident (store), SIZE);
  tl_store_read (store, TL_BLOCK, 7, bytes);
  ck_assert_mem_eq (bytes, "content", 7);
  tl_store_zero (store, 0, SIZE);
  ck_assert_int_eq (tl_store_reserve (store, 0, SIZE), 0);
  tl_store_write (store, 0, SIZE, bytes);
  tl_store_close (store);
  close (fd);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("holes");
  TCase *tests = tcase_create ("holes");

  if (getenv ("TL_TMPFS") == NULL) {
    fputs ("run it in with-tmpfs.sh\n", stderr);
    return EXIT_FAILURE;
  }
  if (syscall (SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY) == -1) {
    perror ("userfaultfd");
    return 77;
  }
  tcase_add_test_raise_signal (tests, unreserved_write_is_fatal, SIGBUS);
  tcase_add_loop_test (tests, nothing_touches_a_hole, 0, 2);
  tcase_add_test (tests, memory_that_is_there);
  tcase_add_test (tests, relock_without_memory);
  tcase_add_test (tests, file_without_fallocate);
  suite_add_tcase (suite, tests);
  return unit_run_suite (suite);
}
