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

/* TARGET serves PATH.  With a REMEDY, a write to a zvol waits in the page
 * cache, where sync=always has no effect.
 */
static void
judge (const struct search *s, const char *target, const char *path,
       bool flushes, const char *remedy)
{
  const char *dataset = acks_note_served (s, target, path);

  if (!dataset || flushes)
    return;
  if (remedy && acks_zvol_of (s, path))
    acks_add (s, "%s exports %s through the page cache; %s", target, dataset,
              remedy);
  else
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
  bool aio = strstr (attribute (backstore, "info", info), " Async: 1");
  bool buffered = !aio && strstr (info, "  Mode: Buffered-WCE");
  bool writable = strstr (info, "  readonly: 0\n");

  if (strstr (info, " File: "))
    judge (
        s, "LIO", between (info, " File: ", "  Size: "), !aio && !buffered,
        buffered
            ? "use a block backstore and sync=always, or set write_back=false"
            : NULL);
  else if (strstr (info, "iBlock device: ")) {
    snprintf (device, sizeof device, "/dev/%s",
              between (info, "iBlock device: ", " "));
    judge (s, "LIO", device, !writable, NULL);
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
  judge (
      s, "nvmet", path, false,
      attribute (namespace, "buffered_io", flag)[0] == '1'
          ? "set buffered_io to 0 in its namespace, and sync=always on the zvol"
          : NULL);
}

static void
each (const struct search *s, const char *pattern,
      void (*judge_one) (const struct search *s, const char *directory))
{
  AUTO (globfree) glob_t found = {0};

  glob (host_path (CONFIGFS "%s", pattern), GLOB_BRACE | GLOB_ONLYDIR, NULL,
        &found);
  for (size_t i = 0; i < found.gl_pathc; i++)
    judge_one (s, found.gl_pathv[i]);
}

void
acks_of_targets (const struct search *s)
{
  each (s, "target/core/{iblock,fileio}_*/*", judge_lio);
  each (s, "nvmet/subsystems/*/namespaces/*", judge_nvmet);
}
