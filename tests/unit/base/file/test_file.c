/* server/base/file, as far as one user can try it;
 * tests/integration/test_files.py has several.
 */
#include "unit.h"

#include "file/file.h"
#include "file/replace.h"
#include "file/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>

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

/* ---- The atomic write ---- */

static char syncs[128];
static unsigned failing_sync; /* counts down; 0: none fails */

static const char *
contents (const char *name)
{
  static char text[32];
  int fd = open (name, O_RDONLY);

  memset (text, 0, sizeof text);
  ck_assert (fd != -1 && read (fd, text, sizeof text - 1) >= 0);
  close (fd);
  return text;
}

/* Notes what is synced, and what a reader of the file "f" finds meanwhile. */
int
fsync (int fd)
{
  char *end = strchr (syncs, '\0'), path[TL_FD_PATH];
  struct stat file;

  ck_assert_int_eq (fstat (fd, &file), 0);
  end = stpcpy (end, S_ISDIR (file.st_mode) ? "directory"
                                            : contents (tl_fd_path (fd, path)));
  stpcpy (stpcpy (stpcpy (end, " at "), contents ("f")), ";");
  errno = EIO;
  return failing_sync > 0 && --failing_sync == 0 ? -1 : 0;
}

/* Enter a new directory, in which "f" has the text "old". */
static int
enter_directory (void)
{
  char name[] = "XXXXXX";

  unit_file ("old", "old");
  ck_assert (chdir (unit_scratch) == 0 && mkdtemp (name) && chdir (name) == 0 &&
             rename ("../old", "f") == 0);
  return open (".", O_RDONLY);
}

static void
assert_only_file (const char *text)
{
  glob_t all;

  ck_assert_str_eq (contents ("f"), text);
  ck_assert (glob ("*", 0, NULL, &all) == 0 && all.gl_pathc == 1);
  globfree (&all);
}

START_TEST (replace_syncs_before_rename)
{
  static const struct {
    enum tl_durability durability;
    unsigned failing;
    enum tl_replace_result result;
    const char *syncs, *left;
  } cases[] = {
      {TL_DURABLE_NOT, 0, TL_REPLACE_DONE, "", "new"},
      {TL_DURABLE_CONTENTS, 0, TL_REPLACE_DONE, "new at old;", "new"},
      {TL_DURABLE_FULLY, 0, TL_REPLACE_DONE, "new at old;directory at new;",
       "new"},
      {TL_DURABLE_FULLY, 1, TL_REPLACE_FAILED, "new at old;", "old"},
      {TL_DURABLE_FULLY, 2, TL_REPLACE_NOT_SYNCED,
       "new at old;directory at new;", "new"},
  };

  for (int i = 0; i < UNIT_COUNT (cases); i++) {
    struct tl_replacement with = {
        .text = "new", .mode = 0600, .durability = cases[i].durability};
    int dir = enter_directory ();

    syncs[0] = '\0';
    failing_sync = cases[i].failing;
    ck_assert (tl_file_replace (dir, "f", &with) == cases[i].result &&
               (!cases[i].failing || errno == EIO));
    ck_assert_str_eq (syncs, cases[i].syncs);
    assert_only_file (cases[i].left);
    close (dir);
  }
}
END_TEST

START_TEST (replace_follows_no_link)
{
  struct tl_replacement with = {.text = "new", .newline = true, .mode = 0666};
  int dir = enter_directory ();
  struct stat file;

  umask (027);
  ck_assert (symlink ("f", "g") == 0 && symlink ("f", "g.new") == 0);
  ck_assert_int_eq (tl_file_replace (dir, "g", &with), TL_REPLACE_DONE);
  ck_assert_str_eq (contents ("g"), "new\n");
  ck_assert (lstat ("g", &file) == 0 && file.st_mode == (S_IFREG | 0640));
  unlink ("g");
  assert_only_file ("old");
}
END_TEST

static bool
write_meanwhile (int fd, const void *text)
{
  struct tl_replacement with = {.text = text, .mode = 0600, .concurrent = true};

  return tl_file_replace (AT_FDCWD, "f", &with) == TL_REPLACE_DONE;
}

START_TEST (replace_beside_another_writer)
{
  struct tl_replacement with = {.text = "new",
                                .finish = write_meanwhile,
                                .context = "other",
                                .mode = 0600,
                                .must_exist = true,
                                .concurrent = true};
  int dir = enter_directory ();

  ck_assert_int_eq (tl_file_replace (dir, "f", &with), TL_REPLACE_DONE);
  assert_only_file ("new");
  ck_assert (tl_file_replace (dir, "g", &with) == TL_REPLACE_FAILED &&
             errno == ENOENT);
  ck_assert_int_eq (tl_file_replace (dir, "no/f", &with), TL_REPLACE_NOT_BEGUN);
  assert_only_file ("other");
}
END_TEST

/* ---- The mount table ---- */

START_TEST (mount_table)
{
  static const char *const texts[] = {
      "tank/a\\040b /a\\134b zfs xattr,ro 0 0\n"
      "too short\n"
      " /c tmpfs errors=ro 0 0\n"
      "/dev/vda / ext4 rw 0 0\n",
      "2 1 0:2 / /a\\134b rw shared:1 - zfs tank/a\\040b xattr,ro\n"
      "3 1 0:3 / /short rw - zfs\n"
      "4 1 0:4 /d /c rw - tmpfs  errors=ro\n"
      "5 1 0:5 / / rw - ext4 /dev/root rw\n"};
  struct tl_mount_table table;

  for (int format = 0; format < UNIT_COUNT (texts); format++) {
    unit_file ("mounts", texts[format]);
    table = tl_mounts_open (unit_path ("mounts"));
    ck_assert (tl_mounts_next (&table));
    ck_assert_str_eq (table.source, "tank/a b");
    ck_assert_str_eq (table.point, "/a\\b");
    ck_assert (tl_mounts_has_option (table.options, "ro"));
    ck_assert (tl_mounts_next (&table));
    ck_assert_str_eq (table.point, "/c");
    ck_assert_str_eq (table.type, "tmpfs");
    ck_assert_pstr_eq (table.root, format == 0 ? NULL : "/d");
    ck_assert (!tl_mounts_has_option (table.options, "ro"));
    ck_assert (tl_mounts_next (&table));
    /* libmount must not have searched for the root's device. */
    ck_assert_str_eq (table.source, format == 0 ? "/dev/vda" : "/dev:root");
    ck_assert (!tl_mounts_next (&table) && tl_mounts_close (&table));
  }
  table = tl_mounts_open (unit_path ("missing"));
  ck_assert (!tl_mounts_next (&table) && !tl_mounts_close (&table));
  table = tl_mounts_open (unit_scratch);
  ck_assert (!tl_mounts_next (&table) && !tl_mounts_close (&table));
}
END_TEST

UNIT_MAIN ("file", secrets, as_the_kernel, replace_syncs_before_rename,
           replace_follows_no_link, replace_beside_another_writer, mount_table)
