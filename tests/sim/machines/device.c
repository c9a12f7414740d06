/* The volume as a block device of a machine, with one block for each pool.
 * Writes go through the node, and wait until they succeed (T11), unless the
 * volume is sealed (W3).
 */
#include "files.h"

static uint32_t
sector_of (unsigned p, enum log_sector sector)
{
  return p * SECTORS_PER_BLOCK + sector;
}

static bool
is_connected (struct sim *sim, const struct machine *machine)
{
  const struct node *node = node_of (sim, machine);
  char why[256];

  return machine->device && node->alive && !node->halted &&
         node->frozen_until <= sim->now &&
         tl_core_admit (node->core, why, sizeof why) == 0;
}

/* By G7, a primary that was superseded answers no read. */
bool
device_answers (struct sim *sim, const struct machine *machine)
{
  return is_connected (sim, machine) &&
         node_of (sim, machine)->era == sim->oracle.era;
}

bool
device_is_sealed (struct sim *sim, const struct machine *machine)
{
  return is_connected (sim, machine) &&
         node_status (sim, node_of (sim, machine))->sealed;
}

struct version
device_read (struct sim *sim, const struct machine *machine, unsigned p,
             enum log_sector sector)
{
  uint32_t at = sector_of (p, sector);
  unsigned char bytes[SECTOR];
  struct seen seen;

  tl_store_read (node_of (sim, machine)->store, (uint64_t)at * SECTOR, SECTOR,
                 bytes);
  if (!content_see (sim, bytes, at, 1, NULL, &seen, "log") || !seen.version)
    return (struct version){0};
  return sim->oracle.versions[seen.version - 1];
}

/* T11: `twinlog attach` fails the requests once no node can serve them. */
static bool
is_given_up (struct sim *sim, const struct machine *machine)
{
  struct tl_node_facts node;

  facts_of_node (sim, machine, &node);
  return node.presence == TL_NODE_ANSWERS && node.disk == TL_DISK_OUTDATED &&
         !tl_takeover_holds_log (&node);
}

void
device_retry (struct sim *sim, struct machine *machine, unsigned p)
{
  struct log_write *write = &machine->writes[p];
  struct node *node = node_of (sim, machine);

  if (write->sector == LOG_IDLE || machine->imports[p].stale ||
      (write->op && write->op->used && write->op->version == write->version))
    return;
  if (write->import != machine->imports[p].serial) {
    write->sector = LOG_IDLE;
    return;
  }
  if (!is_connected (sim, machine)) {
    if (zpool_uses (machine, p) && is_given_up (sim, machine)) {
      write->sector = LOG_IDLE;
      zpool_opened (sim, machine, p, true);
    }
    return;
  }
  write->op = clients_log_write (sim, node, sector_of (p, write->sector));
  if (!write->op)
    return;
  write->version = write->op->version;
  sim->oracle.versions[write->version - 1].slog = write->slog;
  clients_submit (sim, node, write->op);
}

bool
device_write (struct sim *sim, struct machine *machine, unsigned p,
              enum log_sector sector, unsigned slog)
{
  if (machine->writes[p].sector != LOG_IDLE)
    return false;
  machine->writes[p] = (struct log_write){.sector = sector,
                                          .slog = slog,
                                          .import = machine->imports[p].serial,
                                          .txg = machine->imports[p].txg};
  device_retry (sim, machine, p);
  return true;
}

void
machines_written (struct sim *sim, const struct op *op)
{
  struct machine *machine = &sim->machines.of[op->node];
  unsigned p = (unsigned)(op->request.offset / TL_BLOCK);
  struct log_write write = machine->writes[p];

  machine->writes[p].sector = LOG_IDLE;
  if (write.import != machine->imports[p].serial)
    return;
  if (write.sector != LOG_BLOCK)
    zpool_opened (sim, machine, p, op->request.error != 0);
  else if (op->request.error == 0)
    files_logged (sim, machine, p, &write);
  else if (!machine->imports[p].stale)
    sim_violate (sim, "W3: %s refuses a write to the open log of pool %u",
                 machine->name, p);
}
