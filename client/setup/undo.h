/* The parts of `twinlog setup --undo`.  setup/rules/undo.h chooses the steps.
 */
#ifndef TWINLOG_CLIENT_SETUP_UNDO_H
#define TWINLOG_CLIENT_SETUP_UNDO_H

#include "setup/setup.h"

#include "setup/rules/undo.h"

struct undo {
  struct setup_job *job;
  struct tl_undo_facts facts;
  struct reservation_keys keys;
  const char *disk;          /* that is silent or foreign */
  char importer[SETUP_LINE]; /* and its remedy */
};

/* ---- undo_look.c ---- */

void undo_look (struct undo *u);
void undo_write_record (const struct undo *u);

/* Will zfs-import-scan run at boot? */
bool undo_boot_scans (void);

/* ---- undo_arbiter.c ---- */

/* If so, this sets ARBITER_PROBLEM. */
bool undo_arbiter_fails (const struct undo *u);

/* Exit with PREFIX, ARBITER_PROBLEM and the remedy. */
void undo_refuse_arbiter (const struct setup_job *job, const char *prefix)
    __attribute__ ((noreturn));

void undo_retire_arbiter (const struct undo *u);

/* ---- undo_steps.c ---- */

void undo_take_step (struct undo *u, enum tl_undo_step step);

#endif
