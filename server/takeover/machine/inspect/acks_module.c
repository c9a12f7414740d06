/* The parameters of the ZFS module; see zfs(4). */
#include "machine/inspect/acks_search.h"

#include <glob.h>
#include <stdcountof.h>

#define VALUE 64 /* bytes */

/* Empty if it is unknown. */
static const char *
value_of (const char *name, char value[VALUE])
{
  return host_line (host_path (ACKS_PARAMETERS "%s", name), value, VALUE)
             ? value
             : "";
}

enum tl_fact
acks_parameter (const char *name)
{
  const char *value = value_of (name, (char[VALUE]){});

  return !value[0] ? TL_UNKNOWN : strcmp (value, "0") != 0 ? TL_YES : TL_NO;
}

bool
acks_zfs_is_before (const char *version)
{
  char loaded[VALUE];

  return host_line (host_path ("/sys/module/zfs/version"), loaded,
                    sizeof loaded) &&
         strverscmp (loaded, version) < 0;
}

static void
find_changed_defaults (const struct search *s)
{
  static const struct {
    const char *name, *safe, *effect;
  } parameters[] = {
      {"zil_replay_disable", "0",
       "ZFS discards the log instead of replaying it"},
      {"zil_nocacheflush", "0", "a commit does not flush the disks' caches"},
      {"zfs_nocacheflush", "0", "ZFS never flushes the disks' caches"},
      {"zfs_zil_saxattr", "1", "ZFS does not log extended attributes"},
      {"zfs_deadman_failmode", "wait",
       "ZFS gives up a write that waits for the log, or stops the machine"}};

  for (size_t i = 0; i < countof (parameters); i++) {
    const char *name = parameters[i].name, *safe = parameters[i].safe;
    const char *value = value_of (name, (char[VALUE]){});

    if (value[0] && strcmp (value, safe) != 0)
      acks_add (s,
                "with %s=%s, %s; remove it from /etc/modprobe.d, and run echo "
                "%s >" ACKS_PARAMETERS "%s",
                name, value, parameters[i].effect, safe, name);
  }
}

/* In a file other than setup's. */
static bool
is_configured (const char *name)
{
  AUTO (globfree) glob_t files = {};
  char text[16384];

  glob (host_path ("/etc/modprobe.d/*.conf"), 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++) {
    if (strcmp (files.gl_pathv[i], host_path (ACKS_OPTIONS)) == 0)
      continue;
    host_text (files.gl_pathv[i], text, sizeof text);
    for (char *rest = text, *line; (line = strsep (&rest, "\n"));)
      if (line[strspn (line, " \t")] != '#' && strstr (line, name))
        return true;
  }
  return false;
}

/* zpl_fallocate_common grows the file without a log record.  With 0, ZFS
 * refuses the call, and the C library writes the blocks instead.
 */
static void
find_fallocate (const struct search *s)
{
  static const char loss[] = "this OpenZFS does not log fallocate";
  const char *value = value_of (ACKS_FALLOCATE, (char[VALUE]){});

  if (!value[0] || strcmp (value, "0") == 0 ||
      !(acks_zfs_is_before ("2.3.9") ||
        (acks_zfs_is_before ("2.4.4") && !acks_zfs_is_before ("2.4"))))
    return;
  if (s->has_setup && strcmp (value, ACKS_FALLOCATE_DEFAULT) == 0 &&
      !is_configured (ACKS_FALLOCATE))
    json_array_append_new (
        s->found->changes,
        json_pack ("[s, s, s, s]", "option", ACKS_FALLOCATE, "0", loss));
  else
    acks_add (
        s,
        "%s, as 2.3.9 and 2.4.4 do; set " ACKS_FALLOCATE "=0 in "
        "/etc/modprobe.d, and run echo 0 >" ACKS_PARAMETERS ACKS_FALLOCATE,
        loss);
}

void
acks_of_module (const struct search *s)
{
  find_changed_defaults (s);
  find_fallocate (s);
}
