/* What has changed, for whoever keeps another copy: that gets each block as it
 * was when it was taken, although it is copied without the lock.
 */
#include "stores.h"

#include "store/internal.h"

#include <pthread.h>
#include <sched.h>

#define BLOCKS 200u
#define SIZE ((uint64_t)BLOCKS * TL_BLOCK)
#define PART ((uint64_t)TL_CHANGES * TL_BLOCK)

static struct tl_store *store;
static struct tl_changes changes;
static unsigned char written[PART], taken[PART], kept[SIZE], bytes[SIZE];
static _Atomic bool done;

static void
open_watched (void)
{
  store = open_store (SIZE, NULL, false);
  ck_assert_int_eq (tl_store_watch (store), 0);
  memset (written, 'w', sizeof written);
  memset (taken, 0, sizeof taken);
}

/* Take MOST blocks into the other copy. */
static void
keep (unsigned most)
{
  const unsigned char *from = taken;
  uint64_t end = 0;

  tl_store_take_changes (store, most, taken, &changes);
  tl_store_copy_changes (store, &changes);
  ck_assert (changes.n <= most && changes.blocks <= most);
  for (unsigned i = 0; i < changes.n; i++) {
    const struct tl_blocks *run = &changes.runs[i];
    uint64_t length = run->count * TL_BLOCK;

    ck_assert_uint_ge (run->block, end);
    end = run->block + run->count;
    if (run->content) {
      memcpy (kept + run->block * TL_BLOCK, from, length);
      from += length;
    } else {
      memset (kept + run->block * TL_BLOCK, 0, length);
    }
  }
  ck_assert_ptr_eq (from, taken + changes.blocks * TL_BLOCK);
}

START_TEST (equal_once_nothing_is_left)
{
  uint64_t state = 1;
  unsigned compared = 0;

  open_watched ();
  for (unsigned i = 0; i < 2000; i++) {
    uint64_t length = unit_random (&state) % PART + 1;
    uint64_t offset = unit_random (&state) % (SIZE - length + 1);

    memset (written, (int)(i % 255 + 1), length);
    if (i % 3 == 0)
      tl_store_zero (store, offset, length);
    else
      tl_store_write (store, offset, length, written);
    keep (unit_random (&state) % (TL_CHANGES + 4) + 1);
    if (tl_store_changed_bytes (store) == 0) {
      tl_store_read (store, 0, SIZE, bytes);
      ck_assert (memcmp (bytes, kept, SIZE) == 0);
      compared++;
    }
  }
  ck_assert_uint_gt (compared, 100);
  tl_store_close (store);
}
END_TEST

static void *
write_last (void *unused)
{
  tl_store_write (store, SIZE - 1, 1, "n");
  done = true;
  return NULL;
}

static void *
take_part (void *unused)
{
  keep (TL_CHANGES);
  done = true;
  return NULL;
}

/* Run WORK as one that holds the lock, until it waits for a copy. */
static pthread_t
start_waiting (void *(*work) (void *))
{
  pthread_t thread;

  done = false;
  ck_assert_int_eq (pthread_create (&thread, NULL, work, NULL), 0);
  while (!done && atomic_load (&store->copies.busy) >> TL_COPIES == 0)
    sched_yield ();
  ck_assert (!done);
  return thread;
}

START_TEST (later_write_is_not_in_it)
{
  pthread_t thread;

  open_watched ();
  tl_store_write (store, TL_BLOCK, 1, "a");
  tl_store_write (store, SIZE - 1, 1, "z");
  tl_store_take_changes (store, TL_CHANGES, taken, &changes);
  tl_store_write (store, 0, TL_BLOCK, written); /* apart: it does not wait */
  thread = start_waiting (write_last);
  tl_store_copy_changes (store, &changes);
  pthread_join (thread, NULL);
  ck_assert_int_eq (taken[0], 'a');
  ck_assert_int_eq (taken[2 * TL_BLOCK - 1], 'z');
  ck_assert_uint_eq (tl_store_changed_bytes (store) / TL_BLOCK, 2);
  tl_store_close (store);
}
END_TEST

START_TEST (earlier_write_is_in_it)
{
  struct tl_copy copy;
  pthread_t thread;

  open_watched ();
  tl_store_write_later (store, 0, PART, written, PART);
  tl_store_take (store, &copy);
  thread = start_waiting (take_part);
  tl_store_copy (store, &copy);
  pthread_join (thread, NULL);
  ck_assert_mem_eq (taken, written, PART);
  tl_store_close (store);
}
END_TEST

START_TEST (one_too_many_is_made_at_once)
{
  open_watched ();
  for (unsigned i = 0; i < TL_COPIES; i++)
    tl_copies_begin (&store->copies, PART + i, 1);
  tl_store_write (store, 0, 1, "a");
  tl_store_take_changes (store, 1, taken, &changes);
  tl_store_write (store, 0, 1, "n");
  tl_store_copy_changes (store, &changes);
  ck_assert_int_eq (taken[0], 'a');
  for (int i = 0; i < TL_COPIES; i++)
    tl_copies_end (&store->copies, i);
  tl_store_close (store);
}
END_TEST

UNIT_MAIN ("changes", equal_once_nothing_is_left, later_write_is_not_in_it,
           earlier_write_is_in_it, one_too_many_is_made_at_once)
