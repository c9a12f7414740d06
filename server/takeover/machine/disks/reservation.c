/* Runs one exchange for each disk of a pool, all at once. */
#include "machine/disks/exchange.h"

#include "rules/readiness.h"
#include "machine/disks/aborts.h"
#include "machine/disks/silence.h"
#include "machine/disks/twins.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/clock.h"

#include <string.h>
#include <unistd.h>

struct list {
  struct exchange **at;
  unsigned n;
};

static struct list
new_list (unsigned most)
{
  return (struct list){allocate (most, sizeof (struct exchange *)), 0};
}

static struct list
of_kind (struct list all, enum block_kind kind)
{
  struct list some = new_list (all.n);

  for (unsigned i = 0; i < all.n; i++)
    if (all.at[i]->kind == kind)
      some.at[some.n++] = all.at[i];
  return some;
}

/* A reload of a table reinstates its paths, so these fail last. */
static void
finish_registration (struct list all, struct list maps)
{
  multipath_tell (maps.at, maps.n);
  write_cache_mend (all.at, all.n);
  for (unsigned i = 0; i < maps.n; i++)
    multipath_fail_paths (maps.at[i]);
}

/* Those without a DISK are passed over. */
static void
carry_out (enum reservation_command command, struct exchange *exchanges,
           unsigned n)
{
  struct list all = new_list (n), maps;
  int64_t began = clock_milliseconds ();

  for (struct exchange *at = exchanges; at < exchanges + n; at++) {
    if (!at->disk)
      continue;
    at->kind = block_kind (at->disk);
    if (at->kind != BLOCK_OTHER)
      all.at[all.n++] = at;
    else if (access (at->disk, F_OK) == 0)
      exchange_unfit (at, "it is neither a SCSI nor an NVMe disk");
    else
      exchange_fail (at, "this machine has no device for it");
  }
  maps = of_kind (all, BLOCK_MULTIPATH);
  batch_run (all.at, all.n);
  if (command == RESERVATION_REGISTER)
    finish_registration (all, maps);
  else if (command == COMMAND_PROBE)
    multipath_check_key_file (maps.at, maps.n);
  for (struct exchange *at = exchanges; at < exchanges + n; at++) {
    if (at->hung)
      silence_begin (at->disk, SILENCE_COMMAND, began);
    else if (at->disk)
      silence_end (at->disk, SILENCE_COMMAND);
    /* With the peer's key still there, no earlier abort has run. */
    if (at->disk && command == RESERVATION_READ && at->outcome == OUTCOME_GOOD)
      abort_tidy (at->disk, at->facts.peer ? began : 0);
    free (at->left_out.at);
  }
  free (all.at);
  free (maps.at);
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

/* With CUT_SHORT, a disk that is known to hang gets less than LIMIT. */
static void
send_all (enum reservation_command command, struct reservation_keys keys,
          struct labelled *pool, const bool *use, int64_t limit,
          enum tl_result *results, bool *cut_short)
{
  AUTO_FREE struct exchange *exchanges = allocate (pool->n, sizeof *exchanges);
  AUTO_FREE unsigned *first = allocate (pool->n, sizeof *first);

  for (unsigned i = 0; i < pool->n; i++)
    if (use[i] && (first[i] = first_on_disk (pool, use, i)) == i)
      exchanges[i] = (struct exchange){
          .disk = pool->disks[i].whole,
          .command = command,
          .keys = keys,
          .limit =
              cut_short ? silence_limit (pool->disks[i].whole, limit) : limit};
  carry_out (command, exchanges, pool->n);
  for (unsigned i = 0; i < pool->n; i++) {
    const struct exchange *exchange = &exchanges[first[i]];
    bool done = exchange->outcome == OUTCOME_GOOD;
    bool refused =
        exchange->outcome == OUTCOME_CONFLICT ||
        (exchange->outcome == OUTCOME_ILLEGAL && command == COMMAND_PROBE);

    if (!use[i])
      continue;
    results[i] = done      ? TL_RESULT_DONE
                 : refused ? TL_RESULT_REFUSED
                           : TL_RESULT_FAILED;
    snprintf (pool->disks[i].why, DISK_WHY, "%s", done ? "" : exchange->why);
    if (cut_short)
      cut_short[i] = exchange->hung && exchange->limit < limit;
    if (command == RESERVATION_PREEMPT)
      pool->disks[i].no_abort = done && exchange->no_abort;
    if (command == RESERVATION_REGISTER)
      pool->disks[i].no_aptpl = done && exchange->no_aptpl;
    if (command == RESERVATION_READ) {
      pool->disks[i].same_host = done && exchange->same_host;
      pool->leaves[i].read = done;
      pool->leaves[i].keys =
          done ? exchange->facts : (struct tl_keys_facts){TL_HOLDER_NONE};
    }
  }
}

void
reservation_send (enum reservation_command command,
                  struct reservation_keys keys, struct labelled *pool,
                  const bool *use, int64_t limit, enum tl_result *results)
{
  send_all (command, keys, pool, use, limit, results, NULL);
}

/* Would the core fence and import the pool with the disks that have answered?
 */
static bool
suffice (const struct labelled *pool, const bool *use,
         const enum tl_result *results)
{
  struct tl_pool_facts rest = {
      .leaves = allocate (pool->n, sizeof *rest.leaves), .n_leaves = pool->n};
  struct tl_findings findings;

  for (unsigned i = 0; i < pool->n; i++) {
    rest.leaves[i] = pool->leaves[i];
    rest.leaves[i].found = use[i] && results[i] == TL_RESULT_DONE;
  }
  findings = tl_readiness_of_disks (TL_FENCE_RESERVATION, &rest);
  free (rest.leaves);
  return !findings.has[TL_FINDING_TOO_FEW_DISKS];
}

/* A registration is never cut short.  A healthy disk may be slow to store it,
 * and one that is abandoned may take effect later.  So a disk
 * that is known to hang must first answer a read.
 */
static void
register_answering (struct reservation_keys keys, struct labelled *pool,
                    const bool *use, int64_t limit, enum tl_result *results,
                    bool *cut_short)
{
  struct labelled scratch = *pool;
  AUTO_FREE bool *some = allocate (pool->n, sizeof *some);

  scratch.leaves = allocate (pool->n, sizeof *scratch.leaves);
  for (unsigned i = 0; i < pool->n; i++)
    some[i] = use[i] && silence_limit (pool->disks[i].whole, limit) < limit;
  send_all (RESERVATION_READ, keys, &scratch, some, limit, results, cut_short);
  for (unsigned i = 0; i < pool->n; i++)
    some[i] = use[i] && !cut_short[i];
  send_all (RESERVATION_REGISTER, keys, pool, some, limit, results, NULL);
  free (scratch.leaves);
}

void
reservation_hurry (enum reservation_command command,
                   struct reservation_keys keys, struct labelled *pool,
                   const bool *use, int64_t limit, enum tl_result *results)
{
  AUTO_FREE bool *cut_short = allocate (pool->n, sizeof *cut_short);

  if (command == RESERVATION_REGISTER)
    register_answering (keys, pool, use, limit, results, cut_short);
  else
    send_all (command, keys, pool, use, limit, results,
              command == RESERVATION_READ ? cut_short : NULL);
  if (memchr (cut_short, true, pool->n) && !suffice (pool, use, results))
    send_all (command, keys, pool, cut_short, limit, results, NULL);
}

void
reservation_tend (struct reservation_keys keys, const struct labelled *pool,
                  int64_t limit)
{
  AUTO_FREE struct exchange *exchanges = allocate (pool->n, sizeof *exchanges);
  struct list all = new_list (pool->n), doubted = new_list (pool->n), maps;
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);

  for (unsigned i = 0; i < pool->n; i++) {
    const char *disk = pool->disks[i].whole;

    use[i] = pool->leaves[i].read && pool->leaves[i].keys.own;
    if (!use[i] || first_on_disk (pool, use, i) != i)
      continue;
    exchanges[i] = (struct exchange){.disk = disk,
                                     .kind = block_kind (disk),
                                     .command = COMMAND_TEND,
                                     .keys = keys,
                                     .limit = limit};
    all.at[all.n++] = &exchanges[i];
    if (exchanges[i].kind == BLOCK_MULTIPATH || write_cache_in_doubt (disk))
      doubted.at[doubted.n++] = &exchanges[i];
  }
  batch_run (doubted.at, doubted.n);
  maps = of_kind (all, BLOCK_MULTIPATH);
  multipath_tell (maps.at, maps.n);
  write_cache_mend (all.at, all.n);
  free (maps.at);
  free (doubted.at);
  free (all.at);
}

void
reservation_keep_flushes (const struct labelled *pool, int64_t limit)
{
  AUTO_FREE struct exchange *exchanges = allocate (pool->n, sizeof *exchanges);
  struct list all = new_list (pool->n), doubted = new_list (pool->n);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);

  for (unsigned i = 0; i < pool->n; i++) {
    const char *disk = pool->disks[i].whole;

    use[i] = pool->leaves[i].found;
    if (!use[i] || first_on_disk (pool, use, i) != i)
      continue;
    exchanges[i] = (struct exchange){.disk = disk,
                                     .kind = block_kind (disk),
                                     .command = COMMAND_ASK_CACHE,
                                     .limit = limit};
    if (exchanges[i].kind == BLOCK_OTHER)
      continue;
    all.at[all.n++] = &exchanges[i];
    if (write_cache_in_doubt (disk))
      doubted.at[doubted.n++] = &exchanges[i];
  }
  batch_run (doubted.at, doubted.n);
  /* A reserved disk may not tell, and a needless flush does no harm. */
  for (unsigned i = 0; i < doubted.n; i++)
    if (doubted.at[i]->outcome == OUTCOME_CONFLICT) {
      doubted.at[i]->outcome = OUTCOME_GOOD;
      doubted.at[i]->cached = true;
    }
  write_cache_mend (all.at, all.n);
  free (doubted.at);
  free (all.at);
}

bool
reservation_supported (struct labelled *pool, int64_t limit, char why[DISK_WHY])
{
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_send (COMMAND_PROBE, (struct reservation_keys){0, 0}, pool, use,
                    limit, results);
  for (unsigned i = 0; i < pool->n; i++)
    if (use[i] && results[i] == TL_RESULT_REFUSED) {
      snprintf (why, DISK_WHY, "%.110s: %.140s", pool->disks[i].whole,
                pool->disks[i].why);
      return false;
    }
  return !twins_in (pool, why);
}
