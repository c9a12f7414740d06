/* The operations for the agent's socket. */
#include "machines.h"

/* Each is C. */
#define FOR_CONNECTIONS(system)                                                \
  for (struct connection *c = (system)->connections;                           \
       c < (system)->connections + REQUESTS_MAX; c++)

/* NULL if no watcher listens. */
struct connection *
requests_connect (enum request_kind kind, uint64_t pool)
{
  machine_withdraw (kind);
  FOR_CONNECTIONS (self.system)
  {
    if (c->request.id || !self.system->watcher)
      continue;
    *c = (struct connection){{++self.sim->machines.serial, kind, pool, 0},
                             self.process,
                             json_array (),
                             false};
    return c;
  }
  return NULL;
}

void
requests_end (const struct process *process)
{
  FOR_CONNECTIONS (&systems[process->machine->index])
  {
    c->closed |= process->kind == P_WATCHER;
    if (c->from == process)
      *c = (struct connection){0};
  }
}

void
machine_request (enum request_kind kind, uint64_t pool)
{
  process_yield ();
  FOR_CONNECTIONS (self.system)
  {
    if (c->from == self.process && c->request.kind == kind && !c->closed)
      return;
  }
  requests_connect (kind, pool);
}

void
machine_withdraw (enum request_kind kind)
{
  FOR_CONNECTIONS (self.system)
  {
    if (c->from == self.process && c->request.kind == kind)
      *c = (struct connection){0};
  }
}

int64_t
machine_request_inspection (void)
{
  const struct connection *c = requests_connect (REQUEST_INSPECTION, 0);
  uint64_t until = self.sim->now + 5 * SECOND;
  int64_t number;

  while (c && !c->closed && self.sim->now < until)
    process_sleep (SECOND / 4);
  number = json_integer_value (
      json_object_get (json_array_get (c ? c->replies : NULL, 0), "number"));
  machine_withdraw (REQUEST_INSPECTION);
  return number ?: machine_count_inspections (true);
}

void
machine_requests (struct requests *requests)
{
  requests->n = 0;
  FOR_CONNECTIONS (self.system)
  {
    if (c->request.id && !c->closed)
      requests->all[requests->n++] = c->request;
  }
}

bool
machine_reply (uint64_t request, json_t *line, bool last)
{
  FOR_CONNECTIONS (self.system)
  {
    if (c->request.id != request || c->closed)
      continue;
    c->closed = last;
    return json_array_append_new (c->replies, line) == 0;
  }
  return false;
}
