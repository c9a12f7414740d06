/* The partition of a spool is the node's for as long as that runs: the group
 * disk would give it every other one as well.  A note in /run says what was
 * lent to whom, since the configuration may be another one at the end.
 */
#include "unit/unit.h"
#include "commands.h"

#include "file/file.h"
#include "file/rights.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static const char *
note_of (const char *file, char path[PATH_MAX])
{
  snprintf (path, PATH_MAX, "/run/twinlog-%s.lent", basename (file));
  return path;
}

int
unit_lend_partition (const char *file, const char *path, int fd,
                     const struct passwd *user)
{
  char name[PATH_MAX], device[PATH_MAX] = "", link[TL_FD_PATH], why[TL_WHY];
  int note = tl_file_open (note_of (file, name), O_WRONLY | O_CREAT | O_EXCL,
                           TL_FILE_OWN, why);
  int status = TL_DONE;

  if (note == -1)
    return command_complain (TL_FAILED, "cannot write %s: %s", name, why);
  if (readlink (tl_fd_path (fd, link), device, sizeof device - 1) == -1 ||
      dprintf (note, "%u %u %s\n", user->pw_uid, user->pw_gid, device) < 0 ||
      tl_rights_user (fd, user->pw_uid, user->pw_gid, R_OK | W_OK) == -1) {
    status = command_complain (TL_FAILED,
                               "%s: not lent to the user %s: %m; make that its "
                               "owner, with a rule of udev",
                               path, user->pw_name);
    unlink (name);
  }
  close (note);
  return status;
}

static int
release_spool (const char *file)
{
  char name[PATH_MAX], device[4096], why[TL_WHY];
  FILE *note = tl_file_stream (note_of (file, name), TL_FILE_OWN, why);
  int fd = -1, status = TL_DONE;
  unsigned user, group;

  if (!note)
    return errno == ENOENT
               ? TL_DONE
               : command_complain (TL_FAILED, "cannot read %s: %s", name, why);
  if (fscanf (note, "%u %u %4095[^\n]", &user, &group, device) == 3)
    fd = tl_file_open (device, O_PATH, TL_FILE_ANY, why); /* it may be gone */
  fclose (note);
  if (fd != -1 && tl_rights_user (fd, user, group, 0) == -1)
    status = command_complain (TL_FAILED, "cannot take %s back: %m", device);
  else
    unlink (name);
  if (fd != -1)
    close (fd);
  return status;
}

int
unit_release (const char *file)
{
  int spool = release_spool (file), arbiter = unit_release_arbiter (file);

  return spool != TL_DONE ? spool : arbiter;
}
