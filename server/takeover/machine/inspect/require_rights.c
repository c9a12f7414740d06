/* The peer chooses the paths in its requirements, and its reports may be
 * forged.  So the standby examines a path without any privilege, unless root
 * has listed it in /etc/twinlog/VOLUME.paths.
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"

#include "config/registration.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sys/prctl.h>
#include <unistd.h>

#define LIST TL_CONFIG_DIRECTORY "/%s.paths"
#define NOBODY 65534
#define BOM "\xef\xbb\xbf"
#define BLANKS " \t\r\n"

/* Read once, since an inspection is a process of its own. */
static struct {
  bool read;
  char *text;       /* NULL: there is no usable list */
  char why[TL_WHY]; /* not empty: the file exists, and was refused */
} list;

static bool dropped;
static gid_t own_group;

static void
read_list (const char *volume)
{
  int fd = tl_file_open (host_path (LIST, volume), O_RDONLY | O_NONBLOCK,
                         TL_FILE_COMMANDS, list.why);
  size_t length;

  list.read = true;
  if (fd == -1 && errno == ENOENT)
    list.why[0] = '\0';
  else if (fd != -1 && !(list.text = tl_file_load (fd, &length)))
    snprintf (list.why, sizeof list.why, "%m");
}

static bool
leads_up (const char *path)
{
  for (; (path = strstr (path, "/..")); path++)
    if (path[3] == '/' || path[3] == '\0')
      return true;
  return false;
}

/* A line is a path, or with a final slash everything below a directory. */
static bool
is_listed (const char *path)
{
  const char *line = list.text ?: "";

  if (strncmp (line, BOM, strlen (BOM)) == 0)
    line += strlen (BOM);
  for (; *(line += strspn (line, BLANKS)); line = strchrnul (line, '\n')) {
    size_t length = strcspn (line, "\n");

    while (strchr (BLANKS, line[length - 1]))
      length--;
    if (line[0] == '/' && strncmp (line, path, length) == 0 &&
        (path[length] == '\0' ||
         (line[length - 1] == '/' && !leads_up (path + length - 1))))
      return true;
  }
  return false;
}

/* The kernel clears the signal at the parent's death with each change. */
static bool
act_as (uid_t user, gid_t group)
{
  pid_t parent = getppid ();
  int signal = 0;
  bool done;

  prctl (PR_GET_PDEATHSIG, &signal);
  done = seteuid (0) == 0 && setegid (group) == 0 && seteuid (user) == 0;
  if (prctl (PR_SET_PDEATHSIG, signal) == -1 || getppid () != parent)
    _exit (TL_FAILED);
  return done;
}

bool
require_enter (const struct requiring *r, const char *path)
{
  if (!list.read)
    read_list (r->m->volume);
  if (path[0] != '/' || strlen (path) >= PATH_MAX / 2)
    return false;
  if (geteuid () != 0 || is_listed (path))
    return true;
  own_group = getegid ();
  dropped = true;
  return (getgroups (0, NULL) == 0 || setgroups (0, NULL) == 0) &&
         act_as (NOBODY, NOBODY);
}

void
require_leave (const struct requiring *r, const char *path, bool examined)
{
  const char *volume = r->m->volume;

  if (dropped && !act_as (0, own_group))
    _exit (TL_FAILED);
  dropped = false;
  if (examined)
    return;
  if (list.why[0])
    inspect_found (r->into, TL_FINDING_PATH_UNCHECKED,
                   "%.100s, since " LIST " is refused: %s", path, volume,
                   list.why);
  else
    inspect_found (r->into, TL_FINDING_PATH_UNCHECKED,
                   "%.200s; if the pool uses that path for a key, a mount or a "
                   "link, add it as a line to " LIST " on both machines",
                   path, volume);
}
