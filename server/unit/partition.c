/* The partition of a spool is the node's for as long as that runs: the group
 * disk would give it every other one as well.  A note in /run says what was
 * lent to whom, a line for each partition, since the configuration may be
 * another one at the end.
 */
#include "unit/unit.h"
#include "lib/cleanup.h"
#include "lib/say.h"

#include "file/file.h"
#include "file/rights.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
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
  AUTO_CLOSE int note = tl_file_open (
      note_of (file, name), O_WRONLY | O_CREAT | O_APPEND, TL_FILE_OWN, why);
  int status = TL_DONE;

  if (note == -1)
    return command_complain (TL_FAILED, "cannot write %s: %s", name, why);
  if (readlink (tl_fd_path (fd, link), device, sizeof device - 1) == -1 ||
      tl_rights_user (fd, user->pw_uid, user->pw_gid, R_OK | W_OK) == -1 ||
      dprintf (note, "%u %u %s\n", user->pw_uid, user->pw_gid, device) < 0) {
    status = command_complain (TL_FAILED,
                               "%s: access not granted to the user %s: %m; "
                               "make that user its owner with a udev rule",
                               path, user->pw_name);
    tl_rights_user (fd, user->pw_uid, user->pw_gid, 0);
  }
  return status;
}

struct loan {
  unsigned user, group;
  char device[4096];
};

static bool
read_loan (FILE *note, struct loan *loan)
{
  return fscanf (note, "%u %u %4095[^\n]", &loan->user, &loan->group,
                 loan->device) == 3;
}

bool
unit_has_lent (const char *file, const char *path)
{
  char name[PATH_MAX], device[PATH_MAX], why[TL_WHY];
  AUTO_FCLOSE FILE *note =
      realpath (path, device)
          ? tl_file_stream (note_of (file, name), TL_FILE_OWN, why)
          : NULL;
  struct loan loan;

  while (note && read_loan (note, &loan))
    if (strcmp (loan.device, device) == 0)
      return true;
  return false;
}

static int
release_spool (const char *file)
{
  char name[PATH_MAX], why[TL_WHY];
  FILE *note = tl_file_stream (note_of (file, name), TL_FILE_OWN, why);
  int status = TL_DONE;
  struct loan loan;

  if (!note)
    return errno == ENOENT
               ? TL_DONE
               : command_complain (TL_FAILED, "cannot read %s: %s", name, why);
  while (read_loan (note, &loan)) {
    AUTO_CLOSE int fd = tl_file_open (loan.device, O_PATH, TL_FILE_ANY, why);

    if (fd == -1)
      continue; /* it may be gone */
    if (tl_rights_user (fd, loan.user, loan.group, 0) == -1)
      status =
          command_complain (TL_FAILED, "cannot take %s back: %m", loan.device);
  }
  fclose (note);
  if (status == TL_DONE)
    unlink (name);
  return status;
}

int
unit_release (const char *file)
{
  int spool = release_spool (file), arbiter = unit_release_arbiter (file);

  return spool != TL_DONE ? spool : arbiter;
}
