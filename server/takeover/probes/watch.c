/* The watcher keeps the process running, and tells it what the node knows. */
#include "probes/probes.h"
#include "query/status.h"
#include "status/read.h"
#include "lib/child.h"
#include "lib/clock.h"

#include "config/address.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Milliseconds. */
#define RESTART 1000
#define OVERDUE 2000 /* news, beyond a round */

struct tl_probe_facts
probe_facts (const struct probe_orders *orders, const struct probe_news *news)
{
  struct tl_probe_facts facts = orders->facts;

  facts.own_ports = orders->clients[0] ? news->ends.ports : TL_PORTS_NO_NETWORK;
  facts.witness = news->has_witness;
  facts.peer_armed &= clock_milliseconds () < orders->peer_valid_until;
  return facts;
}

/* ---- Orders ---- */

/* Both machines must choose the same network, whatever the order of their
 * lists: WATCHED if it has a floating address, or else that of the lowest
 * address.
 */
static void
choose_network (struct probe_orders *orders, const char *served,
                const char *watched)
{
  struct in6_addr *hosts = orders->floating;
  struct serve_addresses all;
  bool has_watched = false;
  unsigned lowest = 0;

  serve_list_parse (&all, served);
  memset (orders->floating, 0, sizeof orders->floating);
  for (unsigned i = 0; i < all.n; i++) {
    hosts[i] = probe_host_of (&all.at[i].ip.any);
    has_watched |= strcmp (all.at[i].interface, watched) == 0;
    if (memcmp (hosts[i].s6_addr, hosts[lowest].s6_addr, 16) < 0)
      lowest = i;
  }
  snprintf (orders->clients, sizeof orders->clients, "%s",
            has_watched || all.n == 0 ? watched : all.at[lowest].interface);
}

static void
read_parameters (struct probe_orders *orders,
                 const struct running_parameters *own)
{
  choose_network (orders, own->serve_address, own->watch_link ?: "");
  orders->interval = tl_probe_interval ((uint64_t)(own->deadline * 1e6));
  orders->facts.own = own->detection;
}

/* The peer's address stays when the connection ends. */
static void
read_status (struct probe_orders *orders, const json_t *status)
{
  struct takeover_status is = takeover_status_of (status);
  const struct running_parameters *theirs = &is.volume.peer_parameters;
  struct tl_address peer;
  char error[256];

  read_parameters (orders, &is.volume.parameters);
  if (is.volume.fence == TL_FENCE_OFF)
    orders->facts.own = TL_BY_DEADLINE;
  orders->facts.peer = theirs->detection;
  if (tl_address_parse (is.volume.peer_address, &peer, error, sizeof error) ==
      0) {
    orders->peer[TL_NET_LINK] = probe_host_of ((void *)&peer.storage);
    orders->zone = tl_address_zone (&peer);
  }
  prober_read_report (orders, &is.peer);
  /* A primary with longer rounds might not reach the arbiter first. */
  orders->facts.peer_armed &=
      tl_probe_interval ((uint64_t)(theirs->deadline * 1e6)) <=
      orders->interval;
}

/* ---- The process ---- */

/* It must not keep the watcher's locks and disks open. */
static void
start (struct prober *p)
{
  int ends[2];

  p->start_at = clock_milliseconds () + RESTART;
  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == -1)
    return;
  p->child = child_fork (SIGKILL);
  if (p->child == 0) {
    dup2 (ends[1], STDIN_FILENO);
    closefrom (STDERR_FILENO + 1);
    probe_rounds (STDIN_FILENO);
  }
  close (ends[1]);
  p->fd = ends[0];
  if (p->child == -1) {
    close (p->fd);
    p->child = 0;
  }
}

static void
exchange (struct prober *p)
{
  send (p->fd, &p->orders, sizeof p->orders, MSG_DONTWAIT | MSG_NOSIGNAL);
  while (recv (p->fd, &p->news, sizeof p->news, MSG_DONTWAIT) > 0)
    p->news_at = clock_milliseconds ();
  if (clock_milliseconds () >
      p->news_at + (int64_t)p->orders.interval / 1000 + OVERDUE)
    p->news.probes.armed = false;
  if (child_poll (p->child) == CHILD_RUNS)
    return;
  close (p->fd);
  p->child = 0;
  memset (&p->news, 0, sizeof p->news);
}

bool
prober_turn (struct prober *p, const json_t *status, const char *control)
{
  const struct tl_probe_facts *facts = &p->orders.facts;
  bool armed = p->news.probes.armed, wanted;

  if (status) {
    read_status (&p->orders, status);
    snprintf (p->orders.control, sizeof p->orders.control, "%s", control);
  }
  wanted = p->orders.clients[0] && facts->own != TL_BY_DEADLINE &&
           facts->peer != TL_BY_DEADLINE;
  if (wanted && !p->child && clock_milliseconds () >= p->start_at)
    start (p);
  if (!wanted && p->child)
    kill (p->child, SIGKILL);
  if (p->child)
    exchange (p);
  return armed != p->news.probes.armed;
}
