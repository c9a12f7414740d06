/* The state of the services in words.  Pure. */
#include "serve/health.h"

#include <stdio.h>
#include <string.h>

#define NAMES_IN_TEXT 3

const char *
health_word (enum tl_service_state state)
{
  static const char *const words[] = {[TL_SERVICE_UNKNOWN] = "unknown",
                                      [TL_SERVICE_OFF] = "off",
                                      [TL_SERVICE_STOPPED] = "stopped",
                                      [TL_SERVICE_UP] = "up",
                                      [TL_SERVICE_DEGRADED] = "degraded",
                                      [TL_SERVICE_UNREACHABLE] = "unreachable",
                                      [TL_SERVICE_DOWN] = "down"};

  return words[state];
}

const char *
health_name (enum service service)
{
  return service == SERVICE_NFS ? "nfs" : "address";
}

static void
list_names (char *end, const char *before, unsigned count,
            const char names[HEALTH_NAMES][HEALTH_NAME_SIZE])
{
  unsigned i;

  for (i = 0; i < count && i < NAMES_IN_TEXT; i++)
    end = stpcpy (stpcpy (end, i ? ", " : before), names[i]);
  if (i < count)
    snprintf (end, 32, " and %u more", count - i);
}

void
health_grace_text (const struct health_grace *grace,
                   char text[HEALTH_GRACE_SIZE])
{
  list_names (stpcpy (text, "grace period"), ": waiting for ", grace->awaited,
              grace->names);
}

void
health_silent_text (const struct health_silent *silent,
                    char text[HEALTH_GRACE_SIZE])
{
  list_names (stpcpy (text, "silent lock holders"), ": ", silent->count,
              silent->names);
}
