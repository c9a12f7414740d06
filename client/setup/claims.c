/* Whether another host has a floating address.  The probes are those that the
 * address's keeper sends after a reload, and change no neighbour's cache.
 */
#include "setup/setup.h"
#include "lib/clock.h"
#include "serve/serve.h"

#include <poll.h>

#define PROBES 3

static void
give_up_probing (const struct serve_address *address, struct pollfd *listener)
{
  printf ("Warning: cannot probe for %s on %s (%m); check that no host has "
          "that address.\n",
          address->text, address->interface);
  if (listener->fd != -1)
    close (listener->fd);
  listener->fd = -1;
}

static void
refuse_answers (const struct serve_addresses *all, struct pollfd *listeners)
{
  constexpr int patience = 400; /* milliseconds for the answer to a probe */
  int64_t end = clock_milliseconds () + patience;

  for (int64_t left; (left = end - clock_milliseconds ()) > 0;) {
    poll (listeners, all->n, (int)left);
    for (unsigned i = 0; i < all->n; i++)
      if (listeners[i].revents &&
          serve_hear (&all->at[i], listeners[i].fd) == SERVE_HEARD_CLAIM)
        GIVE_UP (TL_REFUSED,
                 "another host on %s has %s; give --address an unused address",
                 all->at[i].interface, all->at[i].text);
  }
}

void
setup_require_unclaimed (const struct tl_node_config *config)
{
  struct pollfd listeners[SERVE_ADDRESSES];
  struct serve_addresses all;

  if (!serve_list_parse (&all, config->serve_address) || all.n == 0)
    return;
  for (unsigned i = 0; i < all.n; i++) {
    listeners[i] = (struct pollfd){serve_listen (&all.at[i]), POLLIN, 0};
    if (listeners[i].fd == -1)
      give_up_probing (&all.at[i], &listeners[i]);
  }
  for (unsigned probe = 0; probe < PROBES; probe++) {
    for (unsigned i = 0; i < all.n; i++)
      if (listeners[i].fd != -1 && !serve_probe (&all.at[i]))
        give_up_probing (&all.at[i], &listeners[i]);
    refuse_answers (&all, listeners);
  }
  for (unsigned i = 0; i < all.n; i++)
    if (listeners[i].fd != -1)
      close (listeners[i].fd);
}
