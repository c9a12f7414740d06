/* The NFSv4 owner and scope must be equal on both machines, and differ from
 * those of every other server.  They come from the first address, and then stay
 * in the state directory.  A copy of the pool at another site shares no address
 * with that record, and so gets a name of its own.
 */
#include "serve/nfs.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/record.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CHOSEN SERVE_NFS_RUN "/name"
#define SIZE (HOST_NAME_MAX + 1)

/* The recorded NAME and LIST, and how many of OURS are in LIST. */
static unsigned
load (int state, const struct serve_addresses *ours, char name[SIZE],
      struct serve_addresses *list)
{
  AUTO_FREE char *record =
      record_load (openat (state, NFS_NAME, O_RDONLY | O_CLOEXEC));
  char text[SERVE_LIST_SIZE];
  unsigned shared = 0;

  record_value (record, "name", name, SIZE);
  record_value (record, "addresses", text, sizeof text);
  serve_list_parse (list, text);
  SERVE_FOR (one, ours)
    shared += serve_list_find (list, one) != NULL;
  return shared;
}

static bool
is_chosen (char name[SIZE])
{
  return host_line (CHOSEN, name, SIZE) && name[0];
}

/* Most starts change nothing, and so do not wait for the pool. */
void
nfs_name_record (const struct serve_config *config, int state)
{
  const struct serve_addresses *ours = &config->addresses;
  char name[SIZE], before[SIZE], list[SERVE_LIST_SIZE];
  char text[SERVE_LIST_SIZE + 2 * SIZE];
  struct serve_addresses recorded;

  if (ours->n == 0 || !is_chosen (name) ||
      (load (state, ours, before, &recorded) == ours->n &&
       recorded.n == ours->n && strcmp (name, before) == 0))
    return;
  snprintf (text, sizeof text, RECORD_FORMAT "name=%s\naddresses=%s\n", name,
            serve_list_text (ours, list));
  /* serve_clients repeats this call until the record matches. */
  (void)nfs_store (state, NFS_NAME, text);
}

void
nfs_name_choose (const struct serve_config *config, char name[SIZE])
{
  struct serve_addresses recorded;
  AUTO_CLOSE int state = -1;

  if (is_chosen (name))
    return;
  state = serve_state_open (config);
  if (load (state, &config->addresses, name, &recorded) == 0 || !name[0])
    snprintf (name, SIZE, "twinlog-%s", config->addresses.at[0].text);
  serve_write (CHOSEN, "%s\n", name);
  nfs_name_record (config, state);
}

void
nfs_name_forget (void)
{
  unlink (CHOSEN);
}
