/* Makes the system calls that its input names, one for each line, and describes
 * files.  test_operations.py uses it on an NFS client and on the server.
 *
 * Numbers are written as in C, and the values of attributes in hexadecimal.
 * `cd DIR` begins a group of calls, as root and with the umask 022.  A call
 * that fails prints `failed DIR ERROR CALL`, and ends its group.
 */
#include <arpa/inet.h>
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/nfs_mount.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

static char *words[6];
static char group[PATH_MAX];
static unsigned char buffer[1 << 20];
static int file = -1; /* from the last `open` */

static long
number (int word)
{
  return strtol (words[word], nullptr, 0);
}

/* Decodes a word into the buffer.  An absent word has no bytes. */
static size_t
bytes (int word)
{
  size_t size = words[word] ? strlen (words[word]) / 2 : 0;

  for (size_t i = 0; i < size; i++) {
    const char digits[] = {words[word][2 * i], words[word][2 * i + 1], '\0'};

    buffer[i] = (unsigned char)strtol (digits, nullptr, 16);
  }
  return size;
}

/* ---- Descriptions ---- */

static void
print_digest (const char *path, const char *field, ssize_t size)
{
  uint64_t sum = 0;

  if (size < 0) {
    printf ("has %s %s %s\n", path, field, strerrorname_np (errno));
    return;
  }
  for (ssize_t i = 0; i < size; i++)
    sum = sum * 1000003 + buffer[i];
  printf ("has %s %s %zd:%lx\n", path, field, size, sum);
}

static void
print_time (const char *path, const char *field, struct timespec time)
{
  printf ("has %s %s %ld%09ld\n", path, field, time.tv_sec, time.tv_nsec);
}

static void
print_attributes (const char *path)
{
  char names[1024];
  ssize_t size = llistxattr (path, names, sizeof names);

  if (size < 0)
    print_digest (path, "user.*", size);
  for (char *name = names; name < names + size; name += strlen (name) + 1)
    print_digest (path, name, lgetxattr (path, name, buffer, XATTR_SIZE_MAX));
}

/* A client's file handle holds the inode number and the generation. */
static void
print_handle (const char *path)
{
  struct file_handle *handle = calloc (1, sizeof *handle + MAX_HANDLE_SZ);
  int mount;

  if (!handle)
    err (1, "calloc");
  handle->handle_bytes = MAX_HANDLE_SZ;
  if (name_to_handle_at (AT_FDCWD, path, handle, &mount, 0) != 0)
    err (1, "%s", path);
  memcpy (buffer, handle->f_handle, handle->handle_bytes);
  print_digest (path, "handle", handle->handle_bytes);
  free (handle);
}

/* Prints `has PATH FIELD VALUE` for a tree.  Nothing here commits. */
static int
describe (const char *path)
{
  struct stat s;

  if (lstat (path, &s) != 0)
    return -1;
  printf ("has %s mode %o\nhas %s owner %u:%u\nhas %s links %lu\n", path,
          s.st_mode, path, s.st_uid, s.st_gid, path, s.st_nlink);
  printf ("has %s size %ld\nhas %s device %lx\n", path, s.st_size, path,
          s.st_rdev);
  print_time (path, "atime", s.st_atim);
  print_time (path, "mtime", s.st_mtim);
  print_time (path, "ctime", s.st_ctim);
  print_handle (path);
  print_attributes (path);
  if (S_ISLNK (s.st_mode))
    print_digest (path, "data", readlink (path, (char *)buffer, PATH_MAX));
  if (S_ISREG (s.st_mode)) {
    int fd = open (path, O_RDONLY | O_NOATIME);

    print_digest (path, "data", fd < 0 ? -1 : read (fd, buffer, sizeof buffer));
    if (fd >= 0)
      close (fd);
  }
  if (S_ISDIR (s.st_mode)) {
    DIR *directory = opendir (path);
    char below[PATH_MAX];

    if (!directory) {
      print_digest (path, "data", -1);
      return 0;
    }
    for (const struct dirent *entry; (entry = readdir (directory));) {
      snprintf (below, sizeof below, "%s/%s", path, entry->d_name);
      if (entry->d_name[0] != '.' && describe (below) != 0)
        err (1, "%s", below);
    }
    closedir (directory);
  }
  return 0;
}

/* ---- Calls ---- */

/* How many records ZFS has put into its logs. */
static long
logged (void)
{
  static const char name[] = "zil_itx_count ";
  FILE *counters = fopen ("/proc/spl/kstat/zfs/zil", "r");
  char line[128];
  long count = -1;

  while (counters && fgets (line, sizeof line, counters))
    if (strncmp (line, name, strlen (name)) == 0)
      count = strtol (strrchr (line, ' '), nullptr, 10);
  if (count < 0)
    errx (1, "there is no %s", name);
  fclose (counters);
  return count;
}

/* Commits all that waits in a dataset; prints `uncommitted PATH` if any did. */
static int
commit (const char *path)
{
  long before = logged ();
  int fd = open (path, O_RDONLY);

  if (fd < 0 || syncfs (fd) != 0)
    err (1, "%s", path);
  if (logged () != before)
    printf ("uncommitted %s\n", path);
  return close (fd);
}

/* The binary options take a file handle, and so need no rpc.mountd. */
static int
mount_version_3 (const char *directory, size_t handle_size)
{
  struct nfs_mount_data options = {
      .version = NFS_MOUNT_VERSION,
      .flags = NFS_MOUNT_VER3 | NFS_MOUNT_TCP | NFS_MOUNT_NONLM,
      .timeo = 6000,
      .retrans = 2,
      .addr = {.sin_family = AF_INET,
               .sin_port = htons (2049),
               .sin_addr = {htonl (INADDR_LOOPBACK)}},
      .hostname = "127.0.0.1",
      .root.size = (unsigned short)handle_size,
  };

  memcpy (options.root.data, buffer, handle_size);
  return (int)syscall (SYS_mount, "127.0.0.1:/", directory, "nfs", 0, &options);
}

/* No two writes are equal, and none compresses. */
static ssize_t
write_noise (off_t offset, size_t size)
{
  static uint64_t state;

  for (size_t i = 0; i < size; i++) {
    state = state * UINT64_C (6364136223846793005) + 1;
    buffer[i] = (unsigned char)(state >> 56);
  }
  return pwrite (file, buffer, size, offset);
}

/* From the file NAME into the open file.  The client tries CLONE before COPY,
 * but ZFS clones only whole blocks. */
static long
copy (const char *name, bool clone, off_t offset, size_t size)
{
  int source = open (name, O_RDONLY);
  long result = clone
                    ? ioctl (file, FICLONE, source)
                    : copy_file_range (source, &offset, file, nullptr, size, 0);
  int error = errno;

  close (source);
  errno = error;
  return result;
}

static int
set_times (const char *name, long seconds)
{
  const struct timespec time = {seconds, seconds ? 123456789 : UTIME_NOW};

  return utimensat (AT_FDCWD, name, (struct timespec[]){time, time},
                    AT_SYMLINK_NOFOLLOW);
}

static int
close_file (void)
{
  int fd = file;

  file = -1;
  return fd < 0 ? 0 : close (fd);
}

static int
begin_group (const char *directory)
{
  snprintf (group, sizeof group, "%s", directory);
  umask (022);
  if (close_file () != 0 || seteuid (0) != 0 || setegid (0) != 0)
    err (1, "before %s", directory);
  return chdir (directory);
}

static bool
is (const char *verb)
{
  return strcmp (words[0], verb) == 0;
}

/* Negative after a failure, with errno. */
static long
call (void)
{
  const char *name = words[1];

  if (is ("cd"))
    return begin_group (name);
  if (is ("user"))
    return setegid ((gid_t)number (1)) | seteuid ((uid_t)number (1));
  if (is ("root"))
    return seteuid (0);
  if (is ("umask"))
    return umask ((mode_t)number (1));
  if (is ("open"))
    return file = open (name, (int)number (2), 0666);
  if (is ("close"))
    return close_file ();
  if (is ("write"))
    return write_noise (number (1), (size_t)number (2));
  if (is ("fsync"))
    return fsync (file);
  if (is ("fallocate"))
    return fallocate (file, (int)number (1), number (2), number (3));
  if (is ("copy"))
    return copy (name, false, number (2), (size_t)number (3));
  if (is ("clone"))
    return copy (name, true, 0, 0);
  if (is ("mkdir"))
    return mkdir (name, 0777);
  if (is ("mknod"))
    return mknod (name, (mode_t)number (2), (dev_t)number (3));
  if (is ("symlink"))
    return symlink (name, words[2]);
  if (is ("link"))
    return link (name, words[2]);
  if (is ("rename"))
    return rename (name, words[2]);
  if (is ("unlink"))
    return unlink (name);
  if (is ("rmdir"))
    return rmdir (name);
  if (is ("truncate"))
    return truncate (name, number (2));
  if (is ("chmod"))
    return chmod (name, (mode_t)number (2));
  if (is ("chown"))
    return lchown (name, (uid_t)number (2), (gid_t)number (3));
  if (is ("utimes"))
    return set_times (name, number (2));
  if (is ("setxattr"))
    return setxattr (name, words[2], buffer, bytes (3), 0);
  if (is ("removexattr"))
    return removexattr (name, words[2]);
  if (is ("mount3"))
    return mount_version_3 (name, bytes (2));
  if (is ("commit"))
    return commit (name);
  if (is ("describe"))
    return describe (name);
  errx (2, "there is no call %s", words[0]);
}

int
main (void)
{
  char *line = nullptr;
  size_t size = 0;
  bool failed = false;

  while (getline (&line, &size, stdin) > 1) {
    char *rest = line;

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
      words[i] = strsep (&rest, " \n");
    if (failed && !is ("cd"))
      continue;
    failed = call () < 0;
    if (failed)
      printf ("failed %s %s %s\n", group, strerrorname_np (errno), words[0]);
  }
  free (line);
  return 0;
}
