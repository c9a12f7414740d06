#include "node/mirror/strangers.h"

#define MINUTE 60000000 /* microseconds */

bool
tl_strangers_note (struct tl_strangers *strangers,
                   const struct tl_address *host, uint64_t now)
{
  unsigned place = TL_STRANGERS;

  strangers->count++;
  for (unsigned i = 0; i < TL_STRANGERS; i++)
    if (now >= strangers->logged[i].until)
      place = i;
    else if (tl_address_same_host (&strangers->logged[i].host, host))
      return false;
  if (place == TL_STRANGERS)
    return false;
  strangers->logged[place].host = *host;
  strangers->logged[place].until = now + MINUTE;
  return true;
}
