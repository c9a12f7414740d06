/* Runs one exchange for each disk of a pool, all at once. */
#include "disks/exchange.h"

#include "lib/allocate.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

void
exchange_next (struct run *run, const char *const *words)
{
  struct exchange *exchange = run->context;
  unsigned n = 0;

  while (*words)
    exchange->argv[n++] = *words++;
  exchange->argv[n++] = exchange->disk;
  exchange->argv[n] = NULL;
  run->argv = exchange->argv;
}

bool
exchange_end (struct exchange *exchange, enum tl_result result, const char *why)
{
  exchange->result = result;
  snprintf (exchange->why, DISK_WHY, "%s", why ? why : "");
  return false;
}

bool
exchange_unknown (const struct run *run)
{
  snprintf (((struct exchange *)run->context)->why, DISK_WHY,
            "the answer of %s has an unknown form", run->argv[0]);
  return false;
}

void
exchange_explain (struct exchange *exchange, const struct run *run)
{
  const char *program = run->argv[0];
  const char *said = *run->errors ? run->errors : run->output;
  int length = 0;

  while (length < DISK_WHY / 2 && said[length] >= ' ' && said[length] <= '~')
    length++;
  if (run->status == RUN_HUNG)
    snprintf (exchange->why, DISK_WHY, "no answer to %s", program);
  else if (run->status == RUN_MISSING)
    snprintf (exchange->why, DISK_WHY, "%s cannot be run; install %s", program,
              strcmp (program, "sg_persist") == 0 ? "sg3-utils"
              : strcmp (program, "nvme") == 0     ? "nvme-cli"
                                                  : "multipath-tools");
  else
    snprintf (exchange->why, DISK_WHY, "%s failed with status %d%s%.*s",
              program, run->status, length ? ": " : "", length, said);
}

static void
begin (struct exchange *exchange, struct run *run)
{
  snprintf (exchange->own, sizeof exchange->own, "0x%" PRIx64,
            exchange->keys.own);
  snprintf (exchange->peer, sizeof exchange->peer, "0x%" PRIx64,
            exchange->keys.peer);
  exchange->result = TL_RESULT_FAILED;
  run->context = exchange;
  run->subject = exchange->disk;
  run->stderr_apart = true;
  exchange->kind = block_kind (exchange->disk);
  if (exchange->kind == BLOCK_OTHER)
    exchange_end (exchange, TL_RESULT_FAILED,
                  access (exchange->disk, F_OK) == 0
                      ? "it is neither a SCSI nor an NVMe disk"
                      : "this machine has no device for it");
  else if (exchange->kind == BLOCK_NVME) {
    run->then = nvme_then;
    nvme_begin (run);
  } else {
    run->then = scsi_then;
    scsi_begin (run);
  }
}

/* The first leaf in use that is on the same disk as LEAF. */
static unsigned
first_on_disk (const struct labelled *pool, const bool *use, unsigned leaf)
{
  unsigned i = 0;

  while (!use[i] || strcmp (pool->disks[i].whole, pool->disks[leaf].whole) != 0)
    i++;
  return i;
}

void
reservation_send (enum reservation_command command,
                  struct reservation_keys keys, struct labelled *pool,
                  const bool *use, int64_t limit, enum tl_result *results)
{
  struct exchange *exchanges = allocate (pool->n, sizeof *exchanges);
  struct run *runs = allocate (pool->n, sizeof *runs);

  for (unsigned i = 0; i < pool->n; i++)
    if (use[i] && first_on_disk (pool, use, i) == i) {
      exchanges[i] = (struct exchange){
          .disk = pool->disks[i].whole, .command = command, .keys = keys};
      runs[i].limit = limit;
      begin (&exchanges[i], &runs[i]);
    }
  run_all (runs, pool->n);
  for (unsigned i = 0; i < pool->n; i++) {
    struct exchange *exchange =
        use[i] ? &exchanges[first_on_disk (pool, use, i)] : NULL;

    if (runs[i].argv && exchanges[i].result != TL_RESULT_DONE &&
        !*exchanges[i].why)
      exchange_explain (&exchanges[i], &runs[i]);
    run_clear (&runs[i]);
    if (exchange == NULL)
      continue;
    results[i] = exchange->result;
    memcpy (pool->disks[i].why, exchange->why, DISK_WHY);
    if (command == RESERVATION_READ) {
      pool->leaves[i].read = exchange->result == TL_RESULT_DONE;
      pool->leaves[i].keys = pool->leaves[i].read
                                 ? exchange->facts
                                 : (struct tl_keys_facts){TL_HOLDER_NONE};
    }
  }
  free (exchanges);
  free (runs);
}

bool
reservation_supported (struct labelled *pool, int64_t limit, char why[DISK_WHY])
{
  enum tl_result *results = allocate (pool->n, sizeof *results);
  bool *use = allocate (pool->n, sizeof *use);
  bool supported = true;

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_send (RESERVATION_PROBE, (struct reservation_keys){0, 0}, pool,
                    use, limit, results);
  for (unsigned i = 0; i < pool->n && supported; i++)
    if (use[i] && results[i] != TL_RESULT_DONE) {
      snprintf (why, DISK_WHY, "%.110s: %.140s", pool->disks[i].whole,
                pool->disks[i].why);
      supported = false;
    }
  free (results);
  free (use);
  return supported;
}
