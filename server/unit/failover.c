/* A node says when there is to be a failover, and root's file says what is run
 * for it.  Of the node's words only states and names get through, each in a
 * variable that notify= has anyway.
 */
#include "unit/unit.h"
#include "lib/say.h"

#include "file/file.h"

#include <fcntl.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool
skip (const char **text, const char *begin)
{
  size_t length = strlen (begin);

  if (strncmp (*text, begin, length) != 0)
    return false;
  *text += length;
  return true;
}

static bool
may_be_told (const char *name)
{
  static const char *const names[] = {
      "ROLE",      "DISK_STATE",      "CONNECTION_STATE",
      "PEER_ROLE", "PEER_DISK_STATE", "COPIES",
      "SPOOL",     "PEER_NODE",       "VIEW"};

  if (!skip (&name, "TWINLOG_"))
    return false;
  skip (&name, "OLD_");
  for (size_t i = 0; i < countof (names); i++)
    if (strcmp (name, names[i]) == 0)
      return true;
  return false;
}

static bool
set_variables (const struct tl_node_config *config, char *told)
{
  char *value, *name;

  while ((value = strsep (&told, "\n"))) {
    name = strsep (&value, "=");
    if (value && may_be_told (name) && tl_name_valid (value) &&
        setenv (name, value, 1) == -1)
      return false;
  }
  return setenv ("TWINLOG_VOLUME", config->volume, 1) == 0 &&
         setenv ("TWINLOG_NODE", config->node, 1) == 0 &&
         setenv ("TWINLOG_CONTROL", config->control, 1) == 0;
}

static bool
names_failover (const char *text)
{
  static const char between[] = " \t\"'\\\n";

  if (strstr (text, "twinlog-failover"))
    return true;
  /* Without --notify, the two words may be the subject of a mail. */
  if (!strstr (text, "--notify"))
    return false;
  while ((text = strstr (text, "twinlog"))) {
    text += strlen ("twinlog");
    text += strspn (text, between);
    if (strncmp (text, "--control", strlen ("--control")) == 0) {
      text += strlen ("--control");
      text += strspn (text, between);
      text += strcspn (text, " \t");
      text += strspn (text, between);
    }
    if (strncmp (text, "failover", strlen ("failover")) == 0)
      return true;
  }
  return false;
}

/* A command that sends mail, say, was never meant for root.  One is meant that
 * names the program, or begins with the path of a script that does.
 */
static int
check_meant (const char *file, const char *command)
{
  static char script[1 << 16];
  char path[PATH_MAX], why[TL_WHY];
  const char *word = command + strspn (command, "\"'");
  ssize_t n = 0;
  int fd;

  snprintf (path, sizeof path, "%.*s",
            (int)strcspn (word, word == command ? " \t;&|<>" : "\"'"), word);
  if (path[0] == '/') {
    fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_COMMANDS, why);
    if (fd == -1)
      return command_complain (TL_FAILED, "%s: %s", path, why);
    n = read (fd, script, sizeof script - 1);
    close (fd);
  }
  if (names_failover (command) || (n > 0 && names_failover (script)))
    return TL_DONE;
  return command_complain (
      TL_FAILED,
      "%s: root runs notify= only for a failover; name twinlog failover "
      "--notify there, or a script that does, by its full path",
      file);
}

int
unit_failover (const struct tl_node_config *config, char *told)
{
  const char *command = config->notify ? config->notify : "";
  int status = check_meant (config->file, command);

  if (status != TL_DONE)
    return status;
  if (set_variables (config, told) && freopen ("/dev/null", "r", stdin))
    execl ("/bin/sh", "sh", "-c", command, (char *)NULL);
  return command_complain (TL_FAILED, "cannot run the command of notify=: %m");
}
