#include "status/report.h"

#define STANDS_STILL (10 * TL_SECOND_MS) /* a pool may be beginning to hang */

uint64_t
report_maintenance_left (const struct tl_agent_report *report)
{
  uint64_t left = report->maintenance.left;

  return report_is_fresh (report) && left > report->age ? left - report->age
                                                        : 0;
}

int64_t
report_clients_since (const struct tl_agent_report *report)
{
  const struct tl_reported_clients *clients = &report->clients;
  bool timed = clients->missing || clients->state == TL_CLIENTS_STOPPED ||
               clients->state == TL_CLIENTS_CHANGING;

  return timed ? (int64_t)(clients->state_for + report->age + 1) : 0;
}

void
report_facts (const struct tl_agent_report *report, uint64_t view,
              struct tl_machine_facts *facts)
{
  const struct tl_inspection *inspection = &report->inspection;

  facts->reports = report->current;
  facts->report_age = report->age;
  facts->state = report->found.set;
  facts->inspected = inspection->valid && report->view == view;
  facts->inspection_age = report_inspection_age (report);
  facts->findings = inspection->found.set;
  facts->host_id = inspection->host_id;
  facts->disks = inspection->disks;
  facts->disks_digest = inspection->disks_digest;
  facts->multihost = inspection->multihost == TL_YES;
  facts->required = report->requirements.offered;
  facts->checked = inspection->checked;
}

struct tl_rival
report_rival (const struct tl_agent_report *report, bool first)
{
  return (struct tl_rival){.has_pool = report_has_pool (report),
                           .hangs = report->hang.pool_for >= STANDS_STILL,
                           .announced = report->reset != 0,
                           .current = report->current,
                           .age = report->age,
                           .uptime = report->uptime,
                           .first = first};
}
