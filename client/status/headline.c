/* The headline of `twinlog status` and `twinlog check`. */
#include "status/show.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "status/headline.h"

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
