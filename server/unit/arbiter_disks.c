/* The partitions of arbiter-disks= are the node's for as long as that runs.
 * Their device files come and go, with a disk or with its partition table, so a
 * rule of udev makes the node's user their owner.  The rule also records what
 * to take back, since the configuration may be another one at the end.
 *
 * The node works without its arbiter, so nothing here stops its start.
 */
#include "unit/unit.h"
#include "arbiter/table.h"
#include "lib/cleanup.h"
#include "lib/say.h"
#include "lib/run.h"

#include "file/file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define DISKS 3
#define UDEV "/run/udev/control" /* exists while udev runs */
#define RULES "/run/udev/rules.d"
#define NOTE "# Lent to user "
#define SOCKET_NOTE "# Tables are checked at "
#define LIMIT_MS 5000

static const char *
rule_of (const char *file, char path[PATH_MAX])
{
  snprintf (path, PATH_MAX, RULES "/99-twinlog-%s.rules", basename (file));
  return path;
}

static void
udevadm (const char *verb, const char *option)
{
  struct run run = {.argv = (const char *[]){"udevadm", verb, option, NULL},
                    .limit = LIMIT_MS};

  if (access (UDEV, F_OK) == -1)
    return;
  run_one (&run);
  run_clear (&run);
}

/* ---- The rule ---- */

/* Without nowatch, udev would probe the partition after each write of the
 * arbiter.  No name that udev makes has a character of its patterns.
 */
static void
write_rule (FILE *rule, const char *disk, uid_t user)
{
  static const char *const keys[] = {"ENV{DEVNAME}==\"/dev/", "SYMLINK==\""};

  fprintf (rule, NOTE "%u: %s\n", user, disk);
  if (strncmp (disk, "/dev/", 5) != 0 || strpbrk (disk, "[|") ||
      disk[strlen (disk) - 1] == '\\')
    return;
  for (unsigned i = 0; i < countof (keys); i++)
    fprintf (rule,
             "ACTION!=\"remove\", SUBSYSTEM==\"block\", %s%s\", OWNER=\"%u\", "
             "OPTIONS:=\"nowatch\"\n",
             keys[i], disk + 5, user);
}

/* A reload adds to the rules of the start.  RULE is at its end afterwards. */
static bool
has_rule (FILE *rule, const char *disk)
{
  char line[PATH_MAX + 256], lent[4096];
  bool has = false;

  rewind (rule);
  while (fgets (line, sizeof line, rule))
    has = has || (sscanf (line, NOTE "%*u: %4095[^\n]", lent) == 1 &&
                  strcmp (lent, disk) == 0);
  return has;
}

static bool
write_rules (const struct tl_node_config *config, char *const disks[],
             unsigned n, uid_t user)
{
  char name[PATH_MAX], why[TL_WHY];
  FILE *rule;
  int fd;

  mkdir ("/run/udev", 0755);
  mkdir (RULES, 0755);
  fd = tl_file_open (rule_of (config->file, name), O_RDWR | O_CREAT | O_APPEND,
                     TL_FILE_OWN, why);
  rule = fd == -1 ? NULL : fdopen (fd, "a+");
  if (rule) {
    fchmod (fd, 0644);
    fprintf (rule, SOCKET_NOTE TABLE_SOCKET "\n", config->volume);
    for (unsigned i = 0; i < n; i++)
      if (!has_rule (rule, disks[i]))
        write_rule (rule, disks[i], user);
    if (fclose (rule) == 0)
      return true;
  }
  if (fd != -1)
    tl_why_errno (why);
  command_complain (TL_DONE,
                    "warning: cannot write %s: %s; the node cannot use its "
                    "arbiter until it is started again",
                    name, why);
  return false;
}

/* ---- A partition that this machine has not seen yet ---- */

/* The block device that has PARTITION, by its name: DISK-partN, DISKpN or
 * DISKN.  False: there is none.
 */
static bool
find_disk (const char *partition, char disk[PATH_MAX])
{
  size_t length = strlen (partition);
  struct stat file;

  while (isdigit ((unsigned char)partition[length - 1]))
    length--;
  if (!partition[length])
    return false;
  if (length > 5 && strncmp (partition + length - 5, "-part", 5) == 0)
    length -= 5;
  else if (partition[length - 1] == 'p' &&
           isdigit ((unsigned char)partition[length - 2]))
    length--;
  snprintf (disk, PATH_MAX, "%.*s", (int)length, partition);
  return stat (disk, &file) == 0 && S_ISBLK (file.st_mode);
}

/* In a child, since the disk may hang.  The kernel refuses with EBUSY while a
 * partition is open, and with EINVAL for a device whose partitions are devices
 * of the device mapper.  Both programs only add the partitions that are
 * still missing.
 */
static int
read_table (const char *const *argv)
{
  const char *disk = argv[1];
  int fd = open (disk, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  char device[PATH_MAX];

  if (fd == -1)
    return 1;
  if (ioctl (fd, BLKRRPART) == -1 && errno == EINVAL &&
      realpath (disk, device) &&
      (strncmp (device, "/dev/dm-", 8) == 0 || strstr (device, "/mapper/")))
    execlp ("kpartx", "kpartx", "-a", "-s", "-p", "-part", disk, NULL);
  else
    execlp ("partx", "partx", "--add", disk, NULL);
  return RUN_MISSING;
}

/* The other machine may have partitioned a disk after this one booted. */
static void
find_partitions (char *const disks[], unsigned n)
{
  static char whole[DISKS][PATH_MAX];
  const char *argv[DISKS][3] = {{NULL}};
  struct run runs[DISKS];
  unsigned used = 0;

  for (unsigned i = 0; i < n; i++)
    if (access (disks[i], F_OK) == -1 && find_disk (disks[i], whole[used])) {
      argv[used][0] = "read-table";
      argv[used][1] = whole[used];
      runs[used] = (struct run){
          .argv = argv[used], .function = read_table, .limit = LIMIT_MS};
      used++;
    }
  if (used == 0)
    return;
  run_all (runs, used);
  for (unsigned i = 0; i < used; i++)
    run_clear (&runs[i]);
  udevadm ("settle", "--timeout=4");
}

/* ---- The device files that exist ---- */

static int
try_alone (const char *const *argv)
{
  return open (argv[1], O_RDONLY | O_NONBLOCK | O_EXCL | O_CLOEXEC) == -1 &&
         errno == EBUSY;
}

/* Drop those of the N DISKS that were named by mistake, since a file system, a
 * pool or the device mapper holds them.  Returns how many are left.
 */
static unsigned
drop_held (char *disks[], unsigned n)
{
  const char *argv[DISKS][3] = {{NULL}};
  struct run runs[DISKS];
  unsigned left = 0;

  for (unsigned i = 0; i < n; i++) {
    argv[i][0] = "try-alone";
    argv[i][1] = disks[i];
    runs[i] =
        (struct run){.argv = argv[i], .function = try_alone, .limit = LIMIT_MS};
  }
  run_all (runs, n);
  for (unsigned i = 0; i < n; i++) {
    if (runs[i].status == 1)
      command_complain (
          TL_DONE,
          "warning: arbiter-disks=%s: access not granted, since it is in use; "
          "name a partition that holds nothing else",
          disks[i]);
    else
      disks[left++] = disks[i];
    run_clear (&runs[i]);
  }
  return left;
}

/* Make TO the owner of the block device PATH, if FROM is.  NULL, or why not,
 * which may be in WHY.
 */
static const char *
pass_on (const char *path, uid_t from, uid_t to, char why[TL_WHY])
{
  AUTO_CLOSE int fd = tl_file_open (path, O_PATH, TL_FILE_ANY, why);
  struct stat file;

  if (fd == -1)
    return why;
  if (fstat (fd, &file) == -1)
    return strerror (errno);
  if (file.st_uid == to)
    return NULL;
  if (!S_ISBLK (file.st_mode))
    return "it is not a block device";
  if (file.st_uid != from)
    return "it belongs to another user";
  if (fchownat (fd, "", to, (gid_t)-1, AT_EMPTY_PATH) == -1)
    return strerror (errno);
  return NULL;
}

void
unit_lend_arbiter (const struct tl_node_config *config,
                   const struct passwd *user)
{
  char *text = strdup (config->arbiter_disks), *rest = text;
  char *disks[DISKS] = {NULL}, why[TL_WHY];
  unsigned n = 0;

  while (rest && n < DISKS)
    disks[n++] = strsep (&rest, " ");
  n = drop_held (disks, n);
  if (!write_rules (config, disks, n, user->pw_uid))
    n = 0;
  else if (user->pw_uid != 0)
    unit_start_tables (config->volume, user);
  udevadm ("control", "--reload");
  find_partitions (disks, n);
  for (unsigned i = 0; i < n; i++) {
    const char *bad = pass_on (disks[i], 0, user->pw_uid, why);

    if (bad)
      command_complain (TL_DONE,
                        "warning: arbiter-disks=%s: access not granted to the "
                        "user %s: %s; the node runs without this disk",
                        disks[i], user->pw_name, bad);
  }
  free (text);
}

int
unit_release_arbiter (const char *file)
{
  char name[PATH_MAX], line[PATH_MAX + 256], disk[4096], why[TL_WHY];
  AUTO_FCLOSE FILE *rule =
      tl_file_stream (rule_of (file, name), TL_FILE_OWN, why);
  unsigned user;

  if (!rule)
    return errno == ENOENT
               ? TL_DONE
               : command_complain (TL_FAILED, "cannot read %s: %s", name, why);
  /* First the rule goes: else an event could lend a partition again. */
  unlink (name);
  udevadm ("control", "--reload");
  while (fgets (line, sizeof line, rule))
    if (sscanf (line, NOTE "%u: %4095[^\n]", &user, disk) == 2)
      pass_on (disk, user, 0, why); /* it may be gone */
    else if (sscanf (line, SOCKET_NOTE "%4095s", disk) == 1)
      unlink (disk);
  return TL_DONE;
}
