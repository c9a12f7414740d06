/* The process that runs the keepers of a volume's addresses, and follows
 * reloads.  An address is in the note before it is added and until it has been
 * removed, so a stop finds every address whenever this process is killed.
 */
#include "serve/keeper.h"
#include "lib/clock.h"
#include "lib/host.h"

#include "rules/takeover.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 1000
#define TICK 250
#define STANDSTILL 4000 /* between two turns */
#define STALL 1500      /* between two ticks: the fastest detection */

#define NEWCOMER 8 /* turns in which a new address must be up */

struct keepers {
  struct serve_config config;
  int note;
  bool behind; /* the keepers or the note do not match CONFIG yet */
  unsigned n;
  struct keeper at[SERVE_ADDRESSES];
};

/* ---- Reloads ---- */

static struct serve_addresses
list_kept (const struct keepers *all, bool with_foreign)
{
  struct serve_addresses list = {0};

  for (unsigned i = 0; i < all->n; i++)
    if (with_foreign || !all->at[i].foreign)
      list.at[list.n++] = all->at[i].address;
  return list;
}

/* MORE may be NULL. */
static bool
write_note (struct keepers *all, const struct serve_address *more)
{
  const char *path = host_path (SERVE_ADDRESS_NOTE, all->config.volume);
  struct serve_addresses ours = list_kept (all, false);

  if (more)
    ours.at[ours.n++] = *more;
  if (!keeper_is_wanted (all->note) || !serve_list_store (&ours, path, false))
    return false;
  close (all->note);
  all->note = open (path, O_PATH | O_CLOEXEC);
  return true;
}

/* WAS_UP: only its prefix or interface is new, so it needs no probes. */
static bool
admit (struct keepers *all, const struct serve_address *address, bool was_up)
{
  bool foreign = serve_address_is_here (address);

  if (all->n == SERVE_ADDRESSES || (!foreign && !write_note (all, address)))
    return false;
  if (was_up && !foreign)
    serve_address_add (address);
  keeper_begin (&all->at[all->n], address, foreign);
  all->at[all->n++].newcomer = foreign ? 0 : NEWCOMER;
  return true;
}

static bool
dismiss (struct keepers *all, struct keeper *keeper)
{
  const struct keeper old = *keeper;
  const struct serve_address *changed =
      serve_list_find (&all->config.addresses, &old.address);

  if (!keeper_end (keeper))
    return false;
  *keeper = all->at[--all->n];
  if (!changed) {
    tl_log (TL_INFO, "%s is no longer served", old.address.text);
    return write_note (all, NULL);
  }
  if (!admit (all, changed, !old.dropped))
    return false;
  all->at[all->n - 1].doubt_until = old.doubt_until;
  return true;
}

/* What fails is tried again in the next turn. */
static void
follow_list (struct keepers *all)
{
  const struct serve_addresses *wanted = &all->config.addresses;
  struct serve_addresses kept;

  serve_refresh (&all->config);
  all->behind = all->behind && !write_note (all, NULL);
  for (unsigned i = all->n; i-- > 0;) {
    struct keeper *keeper = &all->at[i];

    if (!serve_list_has (wanted, &keeper->address) ||
        (keeper->foreign && !serve_address_is_here (&keeper->address)))
      all->behind |= !dismiss (all, keeper);
  }
  kept = list_kept (all, true);
  SERVE_FOR (one, wanted)
    if (!serve_list_find (&kept, one))
      all->behind |= !admit (all, one, false);
}

/* ---- The report ---- */

/* The status has room for only one fault, so the journal has all. */
static void
log_fault (struct keeper *keeper, const char *fault)
{
  if (fault && fault != keeper->logged)
    serve_complain (TL_DONE, "%s: %s %s", keeper->address.text,
                    keeper->address.interface, fault);
  keeper->logged = fault;
}

static void
describe (const struct keepers *all, const struct keeper *worst,
          unsigned faults, char *text, size_t size)
{
  char more[32] = "";
  const char *fault;

  keeper_state (worst, &fault);
  if (faults > 1)
    snprintf (more, sizeof more, "; %u more with trouble", faults - 1);
  snprintf (text, size, "%s%s%s %s%s", all->n > 1 ? worst->address.text : "",
            all->n > 1 ? ": " : "", worst->address.interface, fault, more);
}

/* The state is that of the worst address.  An address that a reload is still
 * adding counts only if no other is up.
 */
static void
publish (struct keepers *all)
{
  struct tl_service_seen is = {.state =
                                   all->n ? TL_SERVICE_UP : TL_SERVICE_OFF};
  const struct keeper *worst = NULL;
  bool settled = !all->behind, serves = false;
  char detail[256] = "", list[SERVE_LIST_SIZE];
  unsigned faults = 0;
  const char *fault;

  for (unsigned i = 0; i < all->n; i++)
    serves |= keeper_state (&all->at[i], &fault) == TL_SERVICE_UP;
  for (struct keeper *k = all->at; k < all->at + all->n; k++) {
    enum tl_service_state state = keeper_state (k, &fault);

    settled = settled && !k->newcomer;
    if (k->newcomer && serves)
      continue;
    if (all->n > 1)
      log_fault (k, fault);
    faults += fault != NULL;
    if (health_failures (&k->losses) > is.failures)
      is.failures = health_failures (&k->losses);
    if (state > is.state) {
      is.state = state;
      worst = k;
    }
  }
  is.partial = serves && worst;
  if (worst)
    describe (all, worst, faults, detail, sizeof detail);
  health_write_addresses (
      all->config.volume, is, detail,
      settled ? serve_list_text (&all->config.addresses, list) : NULL);
}

/* ---- The loop ---- */

static void
turn (struct keepers *all, int64_t now)
{
  follow_list (all);
  for (unsigned i = 0; i < all->n; i++)
    keeper_turn (&all->at[i], all->note, now);
  publish (all);
}

void
serve_keep (const struct serve_config *config,
            const struct serve_addresses *ours, int note)
{
  const struct sched_param first = {.sched_priority = 1};
  struct keepers all = {.config = *config, .note = note};
  int64_t last = clock_since_boot (), now = last;

  /* It must run before the NFS server does, and load is no standstill. */
  sched_setscheduler (0, SCHED_FIFO, &first);
  mlockall (MCL_CURRENT | MCL_ONFAULT);
  SERVE_FOR (one, &config->addresses)
    keeper_begin (&all.at[all.n++], one, !serve_list_find (ours, one));
  publish (&all);
  for (;;) {
    struct pollfd listeners[SERVE_ADDRESSES] = {0};
    int64_t tick = now;

    for (unsigned i = 0; i < all.n; i++)
      listeners[i] =
          (struct pollfd){.fd = all.at[i].listener, .events = POLLIN};
    poll (listeners, all.n, (int)earlier (last + TURN - now, TICK));
    now = clock_since_boot ();
    if (!keeper_is_wanted (all.note))
      break;
    for (unsigned i = 0; i < all.n; i++) {
      if (now - last > STANDSTILL)
        keeper_stood_still (&all.at[i]);
      if (now - tick >= STALL)
        keeper_stalled (&all.at[i], now);
      if (listeners[i].revents)
        keeper_hear (&all.at[i], now);
    }
    if (now - last >= TURN) {
      last = now;
      turn (&all, now);
    }
  }
  _exit (0);
}
