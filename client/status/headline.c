/* The headline of `twinlog status` and `twinlog check`. */
#include "status/show.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "names.h"
#include "query/volume.h"
#include "status/headline.h"

#include <errno.h>
#include <unistd.h>

void
show_add_headline (json_t *node)
{
  struct takeover_status status = takeover_status_of (node);
  struct headline headline;

  if (!status.volume.has_role)
    return;
  headline_of (&status, clock_calendar (), &headline);
  json_object_set_new (node, "headline", headline_json (&headline));
}

void
show_headline (const json_t *object, const char *margin, FILE *stream)
{
  const json_t *headline = json_object_get (object, "headline");
  const char *action = text_in (headline, "action-text");

  if (headline)
    fprintf (stream, "%s%s\n%sstatus: %s\n%saction: %s\n", margin,
             text_in (headline, "text"), margin,
             text_in (headline, "status-text"), margin,
             action[0] ? action : "none");
}

/* False if there is no such volume, or this user may not ask its node. */
static bool
find_silence (const char *volume, struct headline *headline)
{
  json_auto_t *pools = NULL;
  char path[PATH_MAX], subject[sizeof headline->subject];

  if (!volume || !names_is_volume (volume))
    return false;
  volume_socket (NULL, volume, path, NULL, 0);
  if (access (path, W_OK) == -1 && errno == EACCES)
    return false;
  pools = names_pools (volume);
  snprintf (subject, sizeof subject, "%s%s",
            json_string_value (json_array_get (pools, 0)) ?: volume,
            json_array_size (pools) > 1 ? ", ..." : "");
  headline_of_silence (subject, "this machine", headline);
  return true;
}

void
show_silence (const char *volume, FILE *stream)
{
  json_auto_t *object = NULL;
  struct headline headline;

  if (!find_silence (volume, &headline))
    return;
  object = json_pack ("{s:o}", "headline", headline_json (&headline));
  show_headline (object, "", stream);
  fflush (stream);
}

/* Its only keys are "name" and "error". */
void
show_add_silence (json_t *node)
{
  const char *error = string_in (node, "error");
  struct headline headline;

  if (error && find_silence (string_in (node, "name"), &headline))
    json_object_set_new (
        node, "error",
        json_sprintf ("%s (%s); %s", headline.title, error, headline.action));
}
