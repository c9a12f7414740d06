/* Whether an interface reaches the clients, according to sysfs.  One running
 * guest keeps the carrier of a bridge up, so the physical ports also decide.
 */
#include "serve/serve.h"
#include "lib/host.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <string.h>
#include <unistd.h>

#define NET "/sys/class/net/%s"
#define LOWER "lower_"
#define NESTING 8u     /* the kernel's limit */
#define FORWARDING "3" /* BR_STATE_FORWARDING */

/* The equivalent of IFF_RUNNING.  A read of "carrier" may wait for the kernel's
 * rtnl lock, so it is only the fallback for a tree without "operstate".
 */
static enum tl_fact
is_running (const char *name)
{
  char state[32];

  if (host_line (host_path (NET "/operstate", name), state, sizeof state))
    return strcmp (state, "up") == 0 || strcmp (state, "unknown") == 0 ? TL_YES
                                                                       : TL_NO;
  if (host_line (host_path (NET "/carrier", name), state, sizeof state))
    return state[0] == '1' ? TL_YES : TL_NO;
  return TL_UNKNOWN;
}

/* With spanning tree, a bridge port drops frames long after its link is up. */
static bool
passes_frames (const char *name)
{
  char state[8];

  return is_running (name) != TL_NO &&
         (!host_line (host_path (NET "/brport/state", name), state,
                      sizeof state) ||
          strcmp (state, FORWARDING) == 0);
}

static bool
has (const char *name, const char *entry)
{
  return access (host_path (NET "/%s", name, entry), F_OK) == 0;
}

/* Does a physical port work for NAME?  TL_UNKNOWN: there is none, as below a
 * tunnel or a guest's port.  A bond is an uplink even after losing its ports.
 */
/* NOLINTBEGIN(misc-no-recursion): it ends after LEVELS calls. */
static enum tl_fact
has_uplink (const char *name, unsigned levels)
{
  enum tl_fact found = TL_UNKNOWN;
  const struct dirent *entry;
  AUTO_CLOSEDIR DIR *directory = NULL;

  if (has (name, "device"))
    return TL_YES;
  directory = levels ? opendir (host_path (NET, name)) : NULL;
  if (!directory)
    return TL_UNKNOWN;
  while (found != TL_YES && (entry = readdir (directory)))
    if (strncmp (entry->d_name, LOWER, strlen (LOWER)) == 0) {
      const char *lower = entry->d_name + strlen (LOWER);
      enum tl_fact below = has_uplink (lower, levels - 1);

      if (below != TL_UNKNOWN)
        found = passes_frames (lower) ? below : TL_NO;
    }
  return found == TL_UNKNOWN && has (name, "bonding") ? TL_YES : found;
}
/* NOLINTEND(misc-no-recursion) */

enum tl_fact
serve_carrier (const char *interface)
{
  enum tl_fact running = is_running (interface);

  return running == TL_YES && has_uplink (interface, NESTING) == TL_NO
             ? TL_NO
             : running;
}
