/* The process that sends the probes, and gives the verdict to the node. */
#include "probes/probes.h"
#include "lib/clock.h"
#include "query/status.h"

#include "state/mark.h"

#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Milliseconds. */
#define REVIEW 5000 /* between two looks at the networks */
#define TELL 1      /* for the answer, which the verdict does not need */

#define NEIGHBOURS 64u

struct rounds {
  int watcher;
  struct probe_orders orders;
  struct probe_news news;
  struct probe_ends found; /* by the last review */
  struct in6_addr peer[TL_NETWORKS];
  struct echo echo[TL_NETWORKS];
  struct in6_addr asked[WITNESSES];
  bool answered[WITNESSES]; /* since the last review */
  unsigned candidate;       /* the next one to ask */
  int64_t review_at;
};

static bool
has_networks (const struct rounds *r)
{
  return r->news.ends.ports >= TL_PORTS_ONE_CARD &&
         r->orders.facts.peer_ports >= TL_PORTS_ONE_CARD;
}

/* ---- Witnesses ---- */

static void
ask_witnesses (struct rounds *r)
{
  for (unsigned i = 0; i < WITNESSES; i++)
    echo_send (&r->echo[TL_NET_CLIENTS], &r->asked[i]);
}

static bool
is_third_host (const struct rounds *r, const struct in6_addr *host)
{
  return !IN6_IS_ADDR_UNSPECIFIED (host) &&
         !probe_is_floating (&r->orders, host) &&
         !IN6_ARE_ADDR_EQUAL (host, &r->peer[TL_NET_CLIENTS]) &&
         !probe_is_local (host);
}

/* Its place in `asked`, or WITNESSES. */
static unsigned
find_witness (const struct rounds *r, const struct in6_addr *host)
{
  unsigned i = 0;

  while (i < WITNESSES && !IN6_ARE_ADDR_EQUAL (host, &r->asked[i]))
    i++;
  return i;
}

/* A standby may have no neighbours, so it also tries the other's witnesses. */
static void
fill_vacancies (struct rounds *r)
{
  struct in6_addr hosts[WITNESSES + NEIGHBOURS];
  unsigned n = WITNESSES;

  memcpy (hosts, r->orders.peer_witnesses, sizeof r->orders.peer_witnesses);
  n += probe_neighbours (r->news.ends.index[TL_NET_CLIENTS],
                         &r->peer[TL_NET_CLIENTS], hosts + n, NEIGHBOURS);
  for (unsigned left = n, place;
       left > 0 && (place = find_witness (r, &in6addr_any)) < WITNESSES;
       left--) {
    const struct in6_addr *host = &hosts[r->candidate++ % n];

    if (find_witness (r, host) == WITNESSES && is_third_host (r, host))
      r->asked[place] = *host;
  }
}

static void
review_witnesses (struct rounds *r)
{
  r->news.has_witness = false;
  for (unsigned i = 0; i < WITNESSES; i++) {
    if (r->answered[i] && is_third_host (r, &r->asked[i]) &&
        probe_is_outside (r->news.ends.index[TL_NET_CLIENTS], &r->asked[i]))
      r->news.has_witness = true;
    else
      r->asked[i] = in6addr_any;
    r->answered[i] = false;
  }
  memcpy (r->news.witnesses, r->asked, sizeof r->asked);
  /* The peer's other addresses are known only once it has answered. */
  if (r->news.probes.steady > 0 && find_witness (r, &in6addr_any) < WITNESSES)
    fill_vacancies (r);
  ask_witnesses (r);
}

/* ---- The networks ---- */

static void
start_over (struct rounds *r)
{
  r->news = (struct probe_news){.ends = r->found};
  memcpy (r->peer, r->orders.peer, sizeof r->peer);
  memset (r->asked, 0, sizeof r->asked);
  for (unsigned i = 0; i < TL_NETWORKS; i++)
    echo_bind (&r->echo[i], r->found.index[i]);
}

/* A primary whose interfaces are being restarted must stay armed, since it has
 * to reach the arbiter first.  So a change counts only when it is seen twice.
 */
static void
review (struct rounds *r)
{
  struct probe_ends before = r->found;

  r->review_at = clock_milliseconds () + REVIEW;
  probe_find_ends (&r->orders, &r->found);
  if (r->news.probes.armed && memcmp (&before, &r->found, sizeof before) != 0)
    return;
  if (memcmp (&r->news.ends, &r->found, sizeof before) != 0 ||
      memcmp (r->peer, r->orders.peer, sizeof r->peer) != 0)
    start_over (r);
  review_witnesses (r);
}

/* A review can block in the kernel while an interface goes down. */
static bool
is_review_due (const struct rounds *r)
{
  const struct tl_probes *p = &r->news.probes;

  if (p->armed && p->misses[TL_NET_LINK] + p->misses[TL_NET_CLIENTS] > 0)
    return false;
  return clock_milliseconds () >= r->review_at ||
         memcmp (r->peer, r->orders.peer, sizeof r->peer) != 0;
}

/* ---- A round ---- */

static struct tl_probe_answers
collect_answers (struct rounds *r)
{
  struct tl_probe_answers answers = {.witness = false};
  struct in6_addr host;

  for (unsigned i = 0; i < TL_NETWORKS; i++)
    while (echo_receive (&r->echo[i], &host)) {
      unsigned place = find_witness (r, &host);

      if (IN6_ARE_ADDR_EQUAL (&host, &r->peer[i])) {
        answers.peer[i] = true;
      } else if (place < WITNESSES) {
        r->answered[place] = true;
        /* A candidate counts only after a review. */
        answers.witness |=
            IN6_ARE_ADDR_EQUAL (&host, &r->news.witnesses[place]);
      }
    }
  return answers;
}

static void
tell_watcher (const struct rounds *r)
{
  send (r->watcher, &r->news, sizeof r->news, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* The next round repeats a verdict that did not arrive. */
static void
tell_node (const struct rounds *r, bool dead, uint64_t time)
{
  json_auto_t *request =
      json_pack ("{s:s, s:b, s:o}", "command", "silence", "dead", dead, "time",
                 tl_decimal_json (time));
  json_auto_t *answer = NULL;
  char error[256];

  control_ask (r->orders.control, request, TELL, &answer, error, sizeof error);
}

static void
judge (struct rounds *r)
{
  uint64_t time = (uint64_t)clock_nanoseconds () / 1000;
  struct tl_probe_answers answers = collect_answers (r);
  struct tl_probe_facts facts = probe_facts (&r->orders, &r->news);
  struct tl_probes *p = &r->news.probes;
  enum tl_probe_verdict verdict;

  tl_probes_round (p, &answers, r->orders.interval);
  r->news.judged &= tl_probes_silence (p) > 0;
  if (!p->armed || tl_probes_silence (p) == 0)
    return;
  ask_witnesses (r);
  verdict = tl_probes_verdict (
      p, &facts,
      tl_probes_silence (p) >= TL_ROUNDS_DEAD &&
          probe_carrier_lost (r->news.ends.name[TL_NET_LINK]));
  if (verdict == TL_PEER_MAY_LIVE)
    return;
  r->news.judged = true;
  tell_watcher (r); /* which the node wakes */
  tell_node (r, verdict == TL_PEER_DEAD, time);
}

/* Each probe gets a whole interval, however late it was sent.  So a stall of
 * this machine counts as one round.
 */
void
probe_rounds (int watcher)
{
  const struct sched_param first = {.sched_priority = 1};
  struct rounds r = {.watcher = watcher};

  sched_setscheduler (0, SCHED_FIFO, &first);
  mlockall (MCL_CURRENT | MCL_ONFAULT);
  if (recv (watcher, &r.orders, sizeof r.orders, 0) != sizeof r.orders)
    _exit (1);
  for (;;) {
    while (recv (watcher, &r.orders, sizeof r.orders, MSG_DONTWAIT) > 0)
      ;
    if (is_review_due (&r))
      review (&r);
    tell_watcher (&r);
    for (unsigned i = 0; i < TL_NETWORKS && has_networks (&r); i++)
      echo_send (&r.echo[i], &r.peer[i]);
    poll (NULL, 0, (int)(r.orders.interval / 1000));
    if (has_networks (&r))
      judge (&r);
    else
      r.news.probes = (struct tl_probes){.armed = false};
  }
}
