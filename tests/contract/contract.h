/* The contract of machine/machine.h, as a sequence of clauses.
 *
 * A driver provides a created pair without watchers.  Machine a is the primary,
 * and has imported POOL, whose log is on the volume.  The driver runs each
 * clause in a new process, which continues from the state of the last clause.
 * These processes are short, and free nothing.
 */
#ifndef TWINLOG_CONTRACT_H
#define TWINLOG_CONTRACT_H

#include "machine/machine.h"

#define POOL "tank"
#define LIMIT 300000 /* milliseconds; only a failure takes so long */

/* clang-format off */
#define CLAUSES(ON, RESET)                                                     \
  ON (a, job_has_copy_and_result)                                              \
  ON (a, lock_ends_with_last_holder)                                           \
  ON (a, job_ended_with_parent)                                                \
  ON (a, request_ends_with_either_side)                                        \
  ON (a, node_agrees_with_arbiter)                                             \
  ON (b, report_reaches_peer)                                                  \
  ON (a, listing_agrees_with_labels)                                           \
  ON (a, open_log_prevents_detach)                                             \
  ON (a, dataset_keeps_note)                                                   \
  ON (a, scan_counts_as_work)                                                  \
  ON (a, services_start_and_stop)                                              \
  ON (a, export_changes_labels)                                                \
  ON (a, import_survives_caller)                                               \
  ON (a, each_import_has_new_serial)                                           \
  ON (a, offline_lasts_unless_temporary)                                       \
  ON (a, fault_lasts_unless_temporary)                                         \
  ON (a, sealed_volume_fails_log)                                              \
  ON (a, import_needs_log)                                                     \
  ON (a, log_is_removed_and_added)                                             \
  ON (a, log_label_can_be_newer)                                               \
  ON (a, reservation_needs_key)                                                \
  ON (b, only_preempt_takes_reservation)                                       \
  ON (a, preempted_pool_suspends)                                              \
  ON (a, preempted_machine_can_register)                                       \
  ON (b, evict_and_clear_remove_keys)                                          \
  ON (a, records_are_stored)                                                   \
  RESET (a)                                                                    \
  ON (a, only_durable_records_survive)                                         \
  ON (b, survivor_is_promoted)                                                 \
  ON (b, active_pool_needs_force)                                              \
  ON (b, forced_import_opens_log)
/* clang-format on */

#define DECLARE(machine, clause) void clause (void);
#define NOTHING(machine)
CLAUSES (DECLARE, NOTHING)

/* A driver makes its table with CLAUSES (CLAUSE_ROW, RESET_ROW). */
struct clause {
  const char *machine, *name;
  void (*run) (void); /* NULL: the machine loses its power, and boots */
};
#define CLAUSE_ROW(machine, clause) {#machine, #clause, clause},
#define RESET_ROW(machine) {#machine, "reset", NULL},

/* The state of every job. */
struct state {
  int copied;
  _Atomic int *shared;
};

/* The driver: machine_open with this --timeout, and a failed expectation. */
void contract_open (int64_t timeout);
void contract_fail (const char *file, int line, const char *text);

#define EXPECT(condition)                                                      \
  ((condition) ? (void)0 : contract_fail (__FILE__, __LINE__, #condition))

#define EVENTUALLY(condition)                                                  \
  for (int64_t end = machine_now () + LIMIT; !(condition);                     \
       machine_sleep (100))                                                    \
    if (machine_now () > end) {                                                \
      contract_fail (__FILE__, __LINE__, #condition);                          \
      break;                                                                   \
    }

static inline bool
same (const char *text, const char *wanted)
{
  return text && strcmp (text, wanted) == 0;
}

/* host.c.  start_job returns when the job has called linger. */
struct job start_job (job_function *function);
struct bytes linger (struct state *state);
void kill_job (struct job job);
struct node_status node_now (void);

/* disks.c: POOL, by the labels on its disks. */
struct labelled scanned (void);

#endif
