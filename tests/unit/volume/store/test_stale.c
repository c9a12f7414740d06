/* A cleared store is zeroed piece by piece, and never exposes its old bytes. */
#include "stores.h"

#include <fcntl.h>

#define SIZE (4 * MIB + TL_BLOCK)

static unsigned char bytes[SIZE], model[SIZE];

static struct tl_store *
open_cleared (const char *path)
{
  struct tl_store *store = open_store (SIZE, path, false);

  memset (bytes, 'o', SIZE);
  tl_store_write (store, 0, SIZE, bytes);
  tl_store_clear (store);
  memset (model, 0, SIZE);
  return store;
}

static void
read_file (const char *name, size_t length)
{
  int fd = open (unit_path (name), O_RDONLY);

  ck_assert_int_eq (read (fd, bytes, length), length);
  close (fd);
}

static size_t
old_bytes (const char *name)
{
  size_t n = 0;

  read_file (name, SIZE);
  for (size_t i = 0; i < SIZE; i++)
    n += bytes[i] == 'o';
  return n;
}

static void
write_both (struct tl_store *store, uint64_t offset, uint64_t length)
{
  struct tl_copy copy;

  memset (model + offset, 'n', length);
  tl_store_write_later (store, offset, length, model + offset, length);
  tl_store_take (store, &copy);
  tl_store_copy (store, &copy);
}

/* Each kind of change, on parts of blocks, before and after the scrub. */
static void
change_and_check (struct tl_store *store)
{
  write_both (store, 100, 1);
  write_both (store, MIB + 100, 5 * TL_BLOCK);
  write_both (store, SIZE - 1, 1);
  tl_store_blank (store, 2 * MIB + 100, 2 * TL_BLOCK);
  tl_store_zero (store, 3 * MIB + 100, 3 * PAGE);
  write_both (store, 3 * MIB, 1);
  for (unsigned i = 0; i < 2; i++) {
    tl_store_read (store, 0, SIZE, bytes);
    ck_assert (memcmp (bytes, model, SIZE) == 0);
    while (tl_store_scrub (store))
      ;
  }
  ck_assert_uint_eq (tl_store_resident (store), memory_of (0, SIZE) - 2 * PAGE);
}

START_TEST (old_bytes_are_never_exposed)
{
  struct tl_store *store = open_cleared (NULL);

  change_and_check (store);
  tl_store_close (store);
}
END_TEST

START_TEST (zeroed_in_pieces)
{
  struct tl_store *store = open_cleared (unit_path ("pieces"));

  for (uint64_t done = 0; done < 4 * MIB; done += MIB) {
    ck_assert_uint_eq (old_bytes ("pieces"), SIZE - done);
    ck_assert (tl_store_scrub (store));
  }
  ck_assert (!tl_store_scrub (store));
  ck_assert_uint_eq (old_bytes ("pieces"), 0);
  tl_store_close (store);
}
END_TEST

START_TEST (next_process_finishes)
{
  struct tl_store *store = open_cleared (unit_path ("next"));

  write_both (store, 7 * TL_BLOCK, TL_BLOCK);
  tl_store_close (store);
  read_file ("next.header", 16);
  ck_assert_str_eq ((char *)bytes, "twinlog store 2");
  store = open_store (SIZE, unit_path ("next"), false);
  ck_assert_uint_eq (tl_store_allocated (store)->count, 1);
  tl_store_read (store, 0, SIZE, bytes);
  ck_assert (memcmp (bytes, model, SIZE) == 0);
  write_both (store, 9 * TL_BLOCK, 1);
  while (tl_store_scrub (store))
    ;
  read_file ("next", SIZE);
  ck_assert (memcmp (bytes, model, SIZE) == 0);
  read_file ("next.header", 16);
  ck_assert_str_eq ((char *)bytes, "twinlog store 1");
  tl_store_close (store);
}
END_TEST

/* A short read into the store would leave old bytes as content. */
START_TEST (nothing_is_placed_before_the_scrub)
{
  struct tl_store *store = open_cleared (NULL);

  ck_assert (!tl_store_may_place (store));
  while (tl_store_scrub (store))
    ;
  ck_assert (tl_store_may_place (store));
  *tl_store_place (store, TL_BLOCK, TL_BLOCK) = model[TL_BLOCK] = 'n';
  tl_store_read (store, 0, SIZE, bytes);
  ck_assert_mem_eq (bytes, model, SIZE);
  tl_store_close (store);
}
END_TEST

UNIT_MAIN ("stale", old_bytes_are_never_exposed, zeroed_in_pieces,
           next_process_finishes, nothing_is_placed_before_the_scrub)
