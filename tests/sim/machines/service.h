/* The clients of the pair, and the checks of their service. */
#ifndef TWINLOG_SIM_MACHINES_SERVICE_H
#define TWINLOG_SIM_MACHINES_SERVICE_H

#include "machines.h"

/* clients.c.  A client uses one share of one pool through one link, and a set
 * of clients has a bit for each.
 */
bool link_is_up (const struct sim *sim, const struct machine *machine,
                 unsigned link);
unsigned links_up (const struct sim *sim, const struct machine *machine);
bool key_is_there (const struct sim *sim, const struct machine *machine);
/* No start would help. */
bool nfs_fails (const struct sim *sim, const struct machine *machine);
/* For that or any other reason, NFS or the address is down now. */
bool services_fail (const struct sim *sim, const struct machine *machine);

/* Those on these LINKS that use these SHARES of POOL, if they are expected. */
unsigned clients_of (const struct sim *sim, unsigned pool, unsigned shares,
                     unsigned links);
unsigned clients_expected (const struct sim *sim);
unsigned clients_served (struct sim *sim, const struct machine *machine);

/* Those whose exports the administrator has removed there by mistake. */
unsigned clients_removed (const struct sim *sim, const struct machine *machine);

/* Those that MACHINE's links and keys would let it serve. */
unsigned clients_in_reach (const struct sim *sim, const struct machine *machine,
                           bool has_key);

/* live.c */
void live_tick (struct sim *sim);
void live_restart (struct sim *sim); /* every client's wait begins again */

/* T15: the file of a loaded key is away, or was when SERVER could last list its
 * pools.  The standby then cannot show that it would serve all clients.
 */
bool live_has_uncompared_key (const struct sim *sim,
                              const struct machine *server);

/* maintenance.c.  False if the seed has no such round, or has had it. */
bool maintenance_begin (struct sim *sim);
void maintenance_tick (struct sim *sim);
void maintenance_check (struct sim *sim, const struct process *process,
                        const struct tl_takeover *t, struct tl_decision next);

/* mistakes.c.  False if the seed has no such round, or has had it. */
bool mistakes_begin (struct sim *sim);
void mistakes_make (struct sim *sim, struct machine *machine, uint64_t until);
void mistakes_tick (struct sim *sim, struct machine *machine);
void mistakes_repair (struct machine *machine);
/* In a power command.  True if it succeeds, and leaves VICTIM running. */
bool mistakes_spare (struct sim *sim, struct machine *victim);
void mistakes_check_import (struct sim *sim, const struct process *process,
                            uint64_t guid);

/* truthful.c */
void truthful_tick (struct sim *sim, struct machine *machine);
void truthful_check (struct sim *sim, const struct process *process,
                     struct tl_decision next);

/* needed.c */
void needed_tick (struct sim *sim, struct machine *machine);
void needed_check (struct sim *sim, const struct process *process,
                   struct tl_decision next);

/* obedient.c */
void obedient_tick (struct sim *sim);
void obedient_check (struct sim *sim, const struct process *process,
                     struct tl_decision next);
/* systemctl stop twinlog-serving@slog0.target; and what ends that stop. */
void stop_services (struct sim *sim, struct machine *machine);
void stop_end (struct sim *sim);

/* outages.c */
typedef void outage (struct sim *sim, struct machine *machine, uint64_t until);
bool outages_begin (struct sim *sim);
bool outages_whole (struct sim *sim); /* the pair would survive a crash */
/* MACHINE serves, and its agent has nothing in hand. */
bool outages_at_rest (struct sim *sim, const struct machine *machine);
void outages_tick (struct sim *sim);
void outages_repair (struct sim *sim);
/* A fault of a link, a key or NFS, or a busy pool. */
void outages_strike (struct sim *sim, struct machine *machine, uint64_t time);

#endif
