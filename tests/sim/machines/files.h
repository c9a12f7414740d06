/* twinlog-sim --files: the pools keep their intent log on the simulated volume
 * or on their own disks, and the agents change between the two by
 * rules/write_through.h.  files.c checks G10.
 */
#ifndef TWINLOG_SIM_MACHINES_FILES_H
#define TWINLOG_SIM_MACHINES_FILES_H

#include "machines.h"

/* device.c */
bool device_answers (struct sim *sim, const struct machine *machine);
bool device_is_sealed (struct sim *sim, const struct machine *machine);
/* The last write to a sector of a device that answers; all 0: it is blank. */
struct version device_read (struct sim *sim, const struct machine *machine,
                            unsigned pool, enum log_sector sector);
/* False while the pool's last write is outstanding. */
bool device_write (struct sim *sim, struct machine *machine, unsigned pool,
                   enum log_sector sector, unsigned slog);
void device_retry (struct sim *sim, struct machine *machine, unsigned pool);

/* zpool.c */
struct slog *slog_find (struct slogs *slogs, unsigned id);
struct slog *slog_online (struct slogs *slogs);
/* A program; NULL while the CALLER's last one runs. */
struct process *zpool_run (struct machine *machine, enum caller caller,
                           const struct log_order *order);
void zpool_opened (struct sim *sim, struct machine *machine, unsigned pool,
                   bool refused);
/* Does a command hold the pool's configuration lock, or use the pool at all? */
bool zpool_opens (const struct machine *machine, unsigned pool);
bool zpool_uses (const struct machine *machine, unsigned pool);

/* files.c */
void files_reset (struct sim *sim);
void files_tick (struct sim *sim);
void files_logged (struct sim *sim, struct machine *machine, unsigned pool,
                   const struct log_write *write);
/* An import opens the logs.  False: ZFS refuses the pool. */
bool files_open_logs (struct sim *sim, struct machine *machine, unsigned pool);
void files_commit (struct sim *sim, struct machine *machine, unsigned pool);
/* MACHINE has decided to accept a loss. */
void files_give_up (struct sim *sim, const struct machine *machine);
void files_check (struct sim *sim);
bool files_write_back (struct sim *sim);

/* admin.c */
void admin_toggle_logs (struct sim *sim, struct machine *machine,
                        unsigned pool);
void admin_meddle (struct sim *sim, struct machine *machine);
void admin_accept_loss (struct sim *sim, struct machine *machine, bool fenced);
void admin_acknowledge (struct sim *sim, struct machine *machine);
bool admin_sees_loss (const struct sim *sim);
bool admin_waits_longer (struct sim *sim);
void admin_repair (struct sim *sim);
void admin_recover (struct sim *sim);
/* True if there was a log that an operator had taken offline. */
bool admin_unpark (struct sim *sim);

/* scenes.c */
/* False if the scene that was drawn does not apply to this pair. */
bool scene_begin (struct sim *sim);
/* False once it has ended. */
bool scene_continues (struct sim *sim);

#endif
