/* The clients' records in RAM, while the pool is full or unusable.  A reserve
 * file would not do: a snapshot keeps its blocks, and clients take any space
 * that is freed.
 */
#include "serve/nfs.h"
#include "file/replace.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PARTIAL NFS_RAM ".partial"
#define COPY ".copy" /* rpc.statd ignores names with a leading dot */
#define READ (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

/* The original may have been given away by a chown -R. */
static bool
inherit_owner (int directory, int file)
{
  struct stat is;

  return fstat (directory, &is) == 0 &&
         fchown (file, is.st_uid, is.st_gid) == 0 && fchmod (file, 0644) == 0;
}

/* rpc.statd must reach sm and sm.bak, and owns them. */
static bool
set_owner (int directory, const char *name)
{
  static const struct passwd root;
  const struct passwd *user =
      strncmp (basename (name), "sm", 2) == 0 ? nfs_statd_user () : &root;

  return fchown (directory, user->pw_uid, user->pw_gid) == 0 &&
         fchmod (directory, strcmp (name, "statd") == 0 ? 0755 : 0700) == 0;
}

struct copy {
  int original, directory; /* the directory is that of the copy */
};

static bool
fill_copy (int out, const void *context)
{
  const struct copy *copy = context;
  char block[16384];
  ssize_t n;

  while ((n = read (copy->original, block, sizeof block)) > 0) {
    errno = ENOSPC; /* of a short write */
    if (write (out, block, (size_t)n) != n)
      return false;
  }
  return n == 0 && inherit_owner (copy->directory, out);
}

static bool
copy_file (int from, int to, const char *name)
{
  AUTO_CLOSE int original = openat (from, name, READ);
  struct copy copy = {original, to};
  struct tl_replacement with = {.finish = fill_copy,
                                .context = &copy,
                                .mode = 0600,
                                .durability = TL_DURABLE_CONTENTS,
                                .temporary = COPY};

  if (original == -1)
    return errno == ENOENT; /* sm-notify has deleted it */
  return tl_file_replace (to, name, &with) == TL_REPLACE_DONE;
}

static bool
remove_surplus (int copy, int original, const char *name)
{
  return faccessat (original, name, F_OK, 0) == 0 ||
         unlinkat (copy, name, 0) == 0 || errno == ENOENT;
}

static bool
each_file (int directory, int other, bool (*act) (int, int, const char *))
{
  int fd = openat (directory, ".", READ);
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  bool good = all;

  while (good && (entry = readdir (all)))
    if (entry->d_type == DT_REG && entry->d_name[0] != '.')
      good = act (directory, other, entry->d_name);
  return good;
}

/* The removal comes first: an old journal must not meet a new database. */
bool
nfs_copy_directory (int from, int to, const char *name)
{
  AUTO_CLOSE int in = openat (from, name, READ | O_DIRECTORY), out = -1;

  if (in == -1)
    return errno == ENOENT;
  if (mkdirat (to, name, 0700) == 0 || errno == EEXIST)
    out = openat (to, name, READ | O_DIRECTORY);
  return out != -1 && set_owner (out, name) &&
         each_file (out, in, remove_surplus) &&
         each_file (in, out, copy_file) && fsync (out) == 0;
}

/* The directory of serve-nfs= may also have files that are not ours. */
static bool
copy_state (int from, int to)
{
  static const char *const all[] = {"cld", "statd", "statd/recent", "statd/sm",
                                    "statd/sm.bak"};

  for (size_t i = 0; i < countof (all); i++)
    if (!nfs_copy_directory (from, to, all[i]))
      return false;
  return copy_file (from, to, SERVE_CONNECTIONS) &&
         copy_file (from, to, NFS_NAME) && copy_file (from, to, NFS_TIMES) &&
         copy_file (from, to, NFS_ADDRESSES) && copy_file (from, to, NFS_HOSTS);
}

static int
remove_one (const char *path, const struct stat *is, int type, struct FTW *at)
{
  remove (path);
  return 0;
}

static void
remove_partial (void)
{
  nftw (PARTIAL, remove_one, 4, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

void
nfs_ram_discard (void)
{
  remove_partial ();
  if (rename (NFS_RAM, PARTIAL) == 0)
    remove_partial ();
}

bool
nfs_is_in_ram (void)
{
  return access (NFS_RAM, F_OK) == 0;
}

bool
nfs_ram_enter (int pool)
{
  AUTO_CLOSE int ram = -1;

  remove_partial ();
  ram = mkdir (PARTIAL, 0700) == 0 ? open (PARTIAL, READ) : -1;
  return ram != -1 && (pool == -1 || copy_state (pool, ram)) &&
         rename (PARTIAL, NFS_RAM) == 0;
}

bool
nfs_ram_leave (int pool)
{
  AUTO_CLOSE int ram = open (NFS_RAM, READ);

  if (ram == -1 || !copy_state (ram, pool))
    return false;
  nfs_ram_discard ();
  return true;
}
