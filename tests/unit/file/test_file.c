/* server/file, as far as one user can try it; tests/integration/test_files.py
 * has several.
 */
#include "unit.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>

static char error[1024];

static bool
reads (const char *name, bool secret)
{
  int fd = tl_file_read ("key", unit_path (name), secret, error, sizeof error);

  return fd != -1 && close (fd) == 0;
}

START_TEST (secrets)
{
  unit_file ("key", "secret");
  for (mode_t mode = 0600; mode < 0700; mode++) {
    ck_assert_int_eq (chmod (unit_path ("key"), mode), 0);
    ck_assert_int_eq (reads ("key", true), !(mode & 0026));
  }
  assert_says (error, "chmod 600");
  ck_assert (reads ("key", false)); /* nobody else gets into the directory */
  ck_assert_int_eq (mkfifo (unit_path ("fifo"), 0600), 0);
  ck_assert (!reads ("fifo", true));
  assert_says (error, "not a regular file");
  ck_assert (!reads ("missing", true));
  ck_assert_int_eq (errno, ENOENT);
}
END_TEST

/* The inode of FD, which is closed; or the error, negative. */
static intmax_t
outcome (int fd)
{
  struct stat file;

  if (fd == -1 || fstat (fd, &file) == -1)
    return -errno;
  close (fd);
  return (intmax_t)file.st_ino;
}

/* Among our own links every path leads where the kernel has it lead. */
START_TEST (as_the_kernel)
{
  static const char *const names[] = {"d", "f", "up",   "top",  "to-f",
                                      ".", "",  "d/..", "loop", "dangling"};
  char path[PATH_MAX], why[TL_WHY];
  uint64_t random = 1;
  unsigned found = 0;

  unit_file ("f", "");
  ck_assert (chdir (unit_scratch) == 0 && mkdir ("d", 0700) == 0 &&
             symlink ("../", "d/up") == 0 &&
             symlink (unit_scratch, "top") == 0 &&
             symlink ("top/d/up/f", "to-f") == 0 &&
             symlink ("loop", "loop") == 0 && symlink ("no", "dangling") == 0);
  for (unsigned i = 0; i < 5000; i++) {
    char *end = stpcpy (path, i % 2 ? "." : unit_scratch);
    intmax_t expected;

    for (unsigned n = 0; n <= i % 5; n++)
      end = stpcpy (stpcpy (end, "/"), names[unit_random (&random) % 10]);
    expected = outcome (open (path, O_RDONLY));
    found += expected > 0;
    ck_assert_msg (outcome (tl_file_open (path, O_RDONLY, TL_FILE_ANY, why)) ==
                       expected,
                   "%s", path);
  }
  ck_assert_uint_gt (found, 500);
}
END_TEST

UNIT_MAIN ("file", secrets, as_the_kernel)
