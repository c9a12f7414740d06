/* A store that outlives its process: what it keeps, when that is believed, and
 * that no end of the process leaves a block torn.
 */
#include "stores.h"

#include "core/core.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <time.h>

#define BLOCKS 64u
#define SIZE ((uint64_t)BLOCKS * TL_BLOCK)

static struct tl_store *
open_kept (const char *name)
{
  return open_store (SIZE, unit_path (name), false);
}

START_TEST (memory_keeps_nothing)
{
  struct tl_store *store = open_store (SIZE, NULL, false);
  uint64_t *dirty;

  ck_assert_ptr_null (tl_store_kept (store, &dirty));
  tl_store_close (store);
}
END_TEST

START_TEST (all_is_there_again)
{
  struct tl_store *store = open_kept ("again");
  unsigned char bytes[TL_BLOCK], is[TL_BLOCK];
  uint64_t *dirty, incarnation;
  struct tl_kept *kept = tl_store_kept (store, &dirty);

  ck_assert_uint_ne (kept->incarnation, 0);
  ck_assert_uint_eq (kept->data, TL_EMPTY);
  incarnation = kept->incarnation;
  kept->data = TL_COMPLETE;
  kept->map_incarnation = 7;
  dirty[0] = 5;
  memset (bytes, 'x', sizeof bytes);
  tl_store_write (store, 3 * TL_BLOCK, TL_BLOCK, bytes);
  tl_store_close (store);

  store = open_kept ("again");
  kept = tl_store_kept (store, &dirty);
  ck_assert_uint_eq (kept->incarnation, incarnation);
  ck_assert_uint_eq (kept->data, TL_COMPLETE);
  ck_assert_uint_eq (kept->map_incarnation, 7);
  ck_assert_uint_eq (dirty[0], 5);
  ck_assert_uint_eq (tl_store_allocated (store)->count, 1);
  tl_store_read (store, 3 * TL_BLOCK, TL_BLOCK, is);
  ck_assert_mem_eq (is, bytes, sizeof is);
  tl_store_close (store);
}
END_TEST

/* Change one byte of the header file at OFFSET. */
static void
damage (const char *name, off_t offset)
{
  int fd = open (unit_path (name), O_RDWR);
  char byte;

  ck_assert_int_ne (fd, -1);
  ck_assert_int_eq (pread (fd, &byte, 1, offset), 1);
  byte ^= 1;
  ck_assert_int_eq (pwrite (fd, &byte, 1, offset), 1);
  close (fd);
}

/* Is a store that was COMPLETE believed after DAMAGE_AT is changed? */
static bool
believed (const char *name, off_t damage_at, bool new_file)
{
  struct tl_store *store = open_kept (name);
  uint64_t *dirty, incarnation;
  struct tl_kept *kept = tl_store_kept (store, &dirty);
  char header[64];
  bool same;

  kept->data = TL_COMPLETE;
  incarnation = kept->incarnation;
  tl_store_close (store);
  snprintf (header, sizeof header, "%s.header", name);
  if (damage_at >= 0)
    damage (header, damage_at);
  if (new_file)
    ck_assert_int_eq (unlink (unit_path (name)), 0);
  store = open_kept (name);
  kept = tl_store_kept (store, &dirty);
  same = kept->incarnation == incarnation;
  ck_assert_uint_eq (kept->data, same ? TL_COMPLETE : TL_EMPTY);
  tl_store_close (store);
  return same;
}

START_TEST (only_what_is_its_own_is_believed)
{
  ck_assert (believed ("same", -1, false));
  ck_assert (!believed ("format", 3, false)); /* another format */
  ck_assert (!believed ("boot", 20, false));  /* another boot */
  ck_assert (!believed ("file", -1, true));   /* another file */
}
END_TEST

/* Write and zero for ever, whole blocks of one byte each. */
static void
scribble (const char *name, uint64_t seed)
{
  struct tl_store *store = open_kept (name);
  static unsigned char bytes[BLOCKS * TL_BLOCK];

  for (;;) {
    uint64_t random = unit_random (&seed);
    uint64_t first = random % BLOCKS;
    uint64_t count = 1 + (random >> 8) % (BLOCKS - first);

    if ((random >> 16) % 8 == 0) {
      /* Parts of two blocks, which are zero or not, never half. */
      tl_store_zero (store, first * TL_BLOCK, count * TL_BLOCK);
      continue;
    }
    memset (bytes, (int)(random >> 24 & 0xff), count * TL_BLOCK);
    tl_store_write (store, first * TL_BLOCK, count * TL_BLOCK, bytes);
  }
}

START_TEST (no_end_leaves_a_block_torn)
{
  uint64_t seed = 42;

  for (unsigned round = 0; round < 300; round++) {
    struct timespec wait = {.tv_nsec = 200000};
    unsigned char bytes[TL_BLOCK];
    struct tl_store *store;
    pid_t child = unit_fork ();
    int status;

    if (child == 0)
      scribble ("torn", seed + round);
    wait.tv_nsec += (long)(unit_random (&seed) % 1500000);
    nanosleep (&wait, NULL);
    kill (child, SIGKILL);
    ck_assert_int_eq (waitpid (child, &status, 0), child);
    ck_assert (WIFSIGNALED (status));

    store = open_kept ("torn");
    for (unsigned i = 0; i < BLOCKS; i++) {
      tl_store_read (store, (uint64_t)i * TL_BLOCK, TL_BLOCK, bytes);
      ck_assert_msg (memcmp (bytes, bytes + 1, TL_BLOCK - 1) == 0,
                     "round %u: block %u is torn", round, i);
    }
    tl_store_close (store);
  }
}
END_TEST

/* Start the store NAME in a process that is killed at its Nth stop; it stops
 * before and after each system call.  False where it was open before that.
 */
static bool
start_killed_at (const char *name, unsigned n)
{
  pid_t child = unit_fork ();
  int status;

  if (child == 0) {
    if (ptrace (PTRACE_TRACEME, 0, NULL, NULL) == -1)
      _exit (1);
    raise (SIGSTOP);
    open_kept (name);
    raise (SIGTERM);
  }
  ck_assert_int_eq (waitpid (child, &status, 0), child);
  ck_assert_msg (WIFSTOPPED (status), "a process may not be traced here");
  while (n > 0 && WSTOPSIG (status) != SIGTERM) {
    ck_assert_int_eq (ptrace (PTRACE_SYSCALL, child, NULL, NULL), 0);
    ck_assert_int_eq (waitpid (child, &status, 0), child);
    ck_assert (WIFSTOPPED (status));
    n--;
  }
  ck_assert_int_eq (kill (child, SIGKILL), 0);
  ck_assert_int_eq (waitpid (child, NULL, 0), child);
  return WSTOPSIG (status) != SIGTERM;
}

/* A store full of 'x', whose data is complete. */
static void
make_complete (const char *name)
{
  struct tl_store *store = open_kept (name);
  static unsigned char bytes[SIZE];
  uint64_t *dirty;

  memset (bytes, 'x', sizeof bytes);
  tl_store_write (store, 0, SIZE, bytes);
  tl_store_kept (store, &dirty)->data = TL_COMPLETE;
  tl_store_close (store);
}

/* What is there after a start that was killed: nothing, once it is cleared as
 * the core does it.
 */
static void
check_blank (const char *name)
{
  struct tl_store *store = open_kept (name);
  unsigned char bytes[TL_BLOCK];
  uint64_t *dirty;

  ck_assert_uint_eq (tl_store_kept (store, &dirty)->data, TL_EMPTY);
  if (tl_store_allocated (store)->count > 0)
    tl_store_clear (store);
  for (uint64_t at = 0; at < SIZE; at += TL_BLOCK) {
    tl_store_write (store, at, 1, "y");
    tl_store_read (store, at, TL_BLOCK, bytes);
    ck_assert_int_eq (bytes[0], 'y');
    ck_assert (all_zero (bytes + 1, TL_BLOCK - 1));
  }
  tl_store_close (store);
}

START_TEST (killed_start_keeps_what_is_complete)
{
  unsigned char bytes[TL_BLOCK];
  uint64_t *dirty;

  make_complete ("whole");
  for (unsigned n = 0; start_killed_at ("whole", n); n++) {
    struct tl_store *store = open_kept ("whole");

    ck_assert_uint_eq (tl_store_kept (store, &dirty)->data, TL_COMPLETE);
    ck_assert_uint_eq (tl_store_allocated (store)->count, BLOCKS);
    tl_store_read (store, SIZE - TL_BLOCK, TL_BLOCK, bytes);
    ck_assert_int_eq (bytes[0], 'x');
    tl_store_close (store);
  }
}
END_TEST

/* The operator emptied the store, and left its header. */
START_TEST (killed_start_vouches_for_no_blank_store)
{
  bool killed = true;

  for (unsigned n = 0; killed; n++) {
    make_complete ("emptied");
    ck_assert_int_eq (truncate (unit_path ("emptied"), 0), 0);
    killed = start_killed_at ("emptied", n);
    check_blank ("emptied");
  }
}
END_TEST

/* Nobody vouches for the content. */
START_TEST (killed_start_takes_no_content_for_blank)
{
  bool killed = true;

  for (unsigned n = 0; killed; n++) {
    make_complete ("foreign");
    ck_assert_int_eq (unlink (unit_path ("foreign.header")), 0);
    killed = start_killed_at ("foreign", n);
    check_blank ("foreign");
  }
}
END_TEST

/* A core would end at the write, and count the bits for ever. */
START_TEST (blocks_beyond_the_end_are_not_believed)
{
  static const struct {
    uint64_t first, count, dirty, allocated;
    enum tl_data data;
  } cases[] = {{BLOCKS - 1, 1, 0, 0, TL_COMPLETE},
               {BLOCKS - 1, 2, 0, 0, TL_EMPTY},
               {BLOCKS + 1, 0, 0, 0, TL_EMPTY},
               {1, UINT64_MAX, 0, 0, TL_EMPTY},
               {0, 0, 1, 0, TL_EMPTY},
               {0, 0, 0, 1, TL_EMPTY}};

  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
    struct tl_store *store = open_kept ("beyond");
    uint64_t *dirty;
    struct tl_kept *kept = tl_store_kept (store, &dirty);

    kept->data = TL_COMPLETE;
    kept->writes[TL_KEPT_WRITES - 1].first = cases[i].first;
    kept->writes[TL_KEPT_WRITES - 1].count = cases[i].count;
    dirty[BLOCKS / 64] = cases[i].dirty;
    tl_store_allocated (store)->words[BLOCKS / 64] = cases[i].allocated;
    tl_store_close (store);
    store = open_kept ("beyond");
    ck_assert_uint_eq (tl_store_kept (store, &dirty)->data, cases[i].data);
    tl_store_close (store);
  }
}
END_TEST

UNIT_MAIN ("kept", memory_keeps_nothing, all_is_there_again,
           blocks_beyond_the_end_are_not_believed,
           only_what_is_its_own_is_believed, no_end_leaves_a_block_torn,
           killed_start_keeps_what_is_complete,
           killed_start_vouches_for_no_blank_store,
           killed_start_takes_no_content_for_blank)
