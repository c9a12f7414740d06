/* The ports and cards below VLANs, bonds and bridges, according to sysfs. */
#include "probes/probes.h"
#include "lib/host.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define PORTS 32u
#define NESTING 8u /* the kernel's limit */
#define LOWER "lower_"

/* Hashes of the names. */
struct ports {
  uint64_t port[PORTS], card[PORTS];
  bool down[PORTS];
  unsigned n, n_down;
};

static uint64_t
hash (const char *text)
{
  return XXH64 (text, strlen (text), 0);
}

/* The functions of a PCI device are one card.  Cut PATH behind the device. */
static void
cut_at_card (char *path)
{
  for (size_t i = strlen (path); i-- > 0;)
    if (fnmatch ("/*:??:??.?", path + i, FNM_PATHNAME | FNM_LEADING_DIR) == 0) {
      *strchr (path + i, '.') = '\0';
      return;
    }
}

/* Not the file "carrier", which may wait for a lock in the kernel. */
static bool
is_down (const char *name)
{
  char state[32];

  return host_line (host_path ("/sys/class/net/%s/operstate", name), state,
                    sizeof state) &&
         (strcmp (state, "down") == 0 || strcmp (state, "lowerlayerdown") == 0);
}

/* A virtual function uses the port and the card of its physical one. */
static bool
add_port (struct ports *ports, const char *name)
{
  char device[PATH_MAX];
  bool function =
      realpath (host_path ("/sys/class/net/%s/device/physfn", name), device);

  if (ports->n == PORTS ||
      (!function &&
       !realpath (host_path ("/sys/class/net/%s/device", name), device)))
    return false;
  ports->port[ports->n] = hash (function ? device : name);
  ports->down[ports->n] = is_down (name);
  ports->n_down += ports->down[ports->n];
  cut_at_card (device);
  ports->card[ports->n++] = hash (device);
  return true;
}

/* NOLINTBEGIN(misc-no-recursion): it ends after LEVELS calls. */
static void
collect (struct ports *ports, const char *name, unsigned levels)
{
  const struct dirent *entry;
  AUTO_CLOSEDIR DIR *directory = NULL;

  if (add_port (ports, name) || levels == 0)
    return;
  directory = opendir (host_path ("/sys/class/net/%s", name));
  while (directory && (entry = readdir (directory)))
    if (strncmp (entry->d_name, LOWER, strlen (LOWER)) == 0)
      collect (ports, entry->d_name + strlen (LOWER), levels - 1);
}
/* NOLINTEND(misc-no-recursion) */

bool
probe_has_card (const char *name)
{
  struct ports ports = {.n = 0};

  collect (&ports, name, NESTING);
  return ports.n > 0;
}

/* A dead port of a bond is no second card.  If all are dead, the probes tell.
 */
static bool
counts (const struct ports *ports, unsigned i)
{
  return !ports->down[i] || ports->n_down == ports->n;
}

enum tl_ports
probe_ports (const char *one, const char *other)
{
  struct ports a = {.n = 0}, b = {.n = 0};
  enum tl_ports found = TL_PORTS_ONE_CARD;

  collect (&a, one, NESTING);
  collect (&b, other, NESTING);
  for (unsigned i = 0; i < a.n; i++)
    for (unsigned k = 0; k < b.n; k++) {
      if (a.port[i] == b.port[k])
        return TL_PORTS_SHARED;
      if (a.card[i] != b.card[k] && counts (&a, i) && counts (&b, k))
        found = TL_PORTS_TWO_CARDS;
    }
  return a.n == 0 || b.n == 0 ? TL_PORTS_SHARED : found;
}
