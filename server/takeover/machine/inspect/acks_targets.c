/* The kernel's block targets, LIO and nvmet, as configfs shows them. */
#include "machine/inspect/acks_search.h"

#include <glob.h>

#define CONFIGFS "/sys/kernel/config/"

static const char *
attribute (const char *directory, const char *name, char text[PATH_MAX])
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, "%s/%s", directory, name);
  host_text (path, text, PATH_MAX);
  return text;
}

/* The part of TEXT between BEFORE and AFTER, or empty.  Changes TEXT. */
static const char *
between (char *text, const char *before, const char *after)
{
  char *begin = strstr (text, before);
  char *end = begin ? strstr (begin + strlen (before), after) : NULL;

  if (!end)
    return "";
  *end = '\0';
  return begin + strlen (before);
}

/* TARGET writes to PATH without flushing.  If it is BUFFERED, a write to a zvol
 * waits in the page cache, where sync=always has no effect.
 */
static void
judge (const struct search *s, const char *target, const char *path,
       bool buffered, const char *remedy)
{
  const char *zvol = acks_zvol_of (s, path);
  const char *dataset = zvol ?: acks_file_system_of (s, path);

  if (zvol && buffered)
    acks_add (s, "%s exports %s through the page cache; %s", target, zvol,
              remedy);
  else if (dataset && path[0])
    acks_need_always (s, target, dataset);
}

/* The formats are those of *_show_configfs_dev_params in drivers/target.  A
 * block backstore sets FUA only if the initiator does, whatever
 * emulate_write_cache says.  So does fileio with aio, which bypasses the page
 * cache (fd_execute_rw_aio).  Any other unbuffered fileio uses O_DSYNC.
 */
static void
judge_lio (const struct search *s, const char *backstore)
{
  char info[PATH_MAX], device[64];

  attribute (backstore, "info", info);
  if (strstr (info, " Async: 1"))
    judge (s, "LIO", between (info, " File: ", "  Size: "), false, "");
  else if (strstr (info, "  Mode: Buffered-WCE"))
    judge (s, "LIO", between (info, " File: ", "  Size: "), true,
           "use a block backstore and sync=always, or set write_back=false");
  else if (strstr (info, "  readonly: 0\n")) {
    snprintf (device, sizeof device, "/dev/%s",
              between (info, "iBlock device: ", " "));
    judge (s, "LIO", device, false, "");
  }
}

static void
judge_nvmet (const struct search *s, const char *namespace)
{
  char path[PATH_MAX], flag[PATH_MAX];

  if (attribute (namespace, "enable", flag)[0] != '1')
    return;
  attribute (namespace, "device_path", path);
  *strchrnul (path, '\n') = '\0';
  judge (s, "nvmet", path, attribute (namespace, "buffered_io", flag)[0] == '1',
         "set buffered_io to 0 in its namespace, and sync=always on the zvol");
}

static void
each (const struct search *s, const char *pattern,
      void (*judge_one) (const struct search *s, const char *directory))
{
  glob_t found = {0};

  glob (host_path (CONFIGFS "%s", pattern), GLOB_BRACE | GLOB_ONLYDIR, NULL,
        &found);
  for (size_t i = 0; i < found.gl_pathc; i++)
    judge_one (s, found.gl_pathv[i]);
  globfree (&found);
}

void
acks_of_targets (const struct search *s)
{
  each (s, "target/core/{iblock,fileio}_*/*", judge_lio);
  each (s, "nvmet/subsystems/*/namespaces/*", judge_nvmet);
}
