/* Calls one function of server/takeover/machine/disks/disks.h, and prints its
 * result as JSON.
 *
 *   twinlog-disks LIMIT log|resize DEVICE
 *   twinlog-disks LIMIT scan|reread SEARCH
 *   twinlog-disks LIMIT supported|read|register|preempt|reserve|clear|evict|
 *                 aborting|tend
 *                 OWN PEER DISK...
 *
 * The disks form a raidz1.  A DISK that begins with "-" is not used.
 */
#include "machine/disks/disks.h"
#include "lib/block.h"
#include "lib/clock.h"
#include "lib/allocate.h"
#include "lib/run.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

static json_t *
pools_json (struct scan *scan)
{
  static const char *const labels[] = {"unknown", "exported", "active"};
  json_t *pools = json_array ();

  for (struct labelled *p = scan->pools; p < scan->pools + scan->n; p++) {
    json_t *leaves = json_array ();

    for (unsigned i = 0; i < p->n; i++)
      json_array_append_new (
          leaves,
          json_pack ("{ss ss si si si sb}", "path", p->disks[i].path, "whole",
                     p->disks[i].whole, "vdev", p->leaves[i].vdev, "child",
                     p->leaves[i].child, "needed", p->leaves[i].needed, "found",
                     p->leaves[i].found));
    json_array_append_new (pools, json_pack ("{so ss ss ss ss so}", "guid",
                                             json_sprintf ("%" PRIu64, p->guid),
                                             "name", p->name, "label",
                                             labels[p->label], "log",
                                             labels[p->log_label], "hostname",
                                             p->hostname, "leaves", leaves));
  }
  scan_clear (scan);
  return pools;
}

static json_t *
disk_json (const struct labelled *pool, unsigned i, enum tl_result result)
{
  static const char *const results[] = {"done", "refused", "failed", "unused"};
  static const char *const holders[] = {"none", "self", "peer", "stranger"};
  const struct tl_keys_facts *keys = &pool->leaves[i].keys;

  return json_pack ("{ss ss so* so* so* so*}", "result", results[result], "why",
                    pool->disks[i].why, "keys",
                    !pool->leaves[i].read
                        ? NULL
                        : json_sprintf ("%s:%s%s%s", holders[keys->holder],
                                        keys->own ? " own" : "",
                                        keys->peer ? " peer" : "",
                                        keys->stranger ? " stranger" : ""),
                    "same_host", pool->disks[i].same_host ? json_true () : NULL,
                    "no_abort", pool->disks[i].no_abort ? json_true () : NULL,
                    "no_aptpl", pool->disks[i].no_aptpl ? json_true () : NULL);
}

static json_t *
reserve (int64_t limit, unsigned n, char **argv)
{
  static const char *const commands[] = {"read",    "register", "preempt",
                                         "reserve", "clear",    "evict"};
  struct reservation_keys keys = {strtoull (argv[1], NULL, 16),
                                  strtoull (argv[2], NULL, 16)};
  struct labelled pool = {.disks = allocate (n, sizeof *pool.disks),
                          .leaves = allocate (n, sizeof *pool.leaves),
                          .n = n};
  enum tl_result *results = allocate (n, sizeof *results);
  bool *use = allocate (n, sizeof *use);
  json_t *out = json_array ();
  char why[DISK_WHY];

  for (unsigned i = 0; i < n; i++) {
    pool.leaves[i].found = use[i] = argv[3 + i][0] != '-';
    snprintf (pool.disks[i].whole, DISK_PATH_SIZE, "%s", argv[3 + i] + !use[i]);
    pool.leaves[i].child = i;
    pool.leaves[i].needed = 2;
    results[i] = TL_RESULT_FAILED + 1;
  }
  for (unsigned command = 0; command <= RESERVATION_EVICT; command++)
    if (strcmp (argv[0], commands[command]) == 0) {
      reservation_hurry (command, keys, &pool, use, limit, results);
      for (unsigned i = 0; i < n; i++)
        json_array_append_new (out, disk_json (&pool, i, results[i]));
    }
  if (strcmp (argv[0], "aborting") == 0)
    json_array_append_new (out, json_boolean (reservation_is_aborting (keys)));
  if (strcmp (argv[0], "tend") == 0) {
    reservation_send (RESERVATION_READ, keys, &pool, use, limit, results);
    reservation_tend (keys, &pool, limit);
  }
  if (strcmp (argv[0], "flushes") == 0)
    reservation_keep_flushes (&pool, limit);
  if (strcmp (argv[0], "supported") == 0 &&
      !reservation_supported (&pool, limit, why))
    json_array_append_new (out, json_string (why));
  free (pool.disks);
  free (pool.leaves);
  free (results);
  free (use);
  return out;
}

static json_t *
resize (const char *disk, int64_t limit)
{
  struct run run = {
      .argv = WORDS ("resize", disk), .function = refresh_size, .limit = limit};

  run_one (&run);
  run_clear (&run);
  return json_integer (run.status);
}

int
main (int argc, char **argv)
{
  int64_t began = clock_milliseconds (), limit;
  char why[DISK_WHY];
  struct scan scan;
  json_t *out;

  if (argc < 4 || argc == 5) {
    fprintf (stderr, "twinlog-disks: see the head of " __FILE__ "\n");
    return 2;
  }
  limit = strtoll (argv[1], NULL, 10);
  if (argc > 4)
    out = reserve (limit, argc - 5, argv + 2);
  else if (strcmp (argv[2], "resize") == 0)
    out = resize (argv[3], limit);
  else if (strcmp (argv[2], "log") == 0)
    out = scan_log (argv[3], limit, &scan, why) ? pools_json (&scan)
                                                : json_string (why);
  else {
    scan_disks (argv[3], strcmp (argv[2], "reread") == 0, limit, &scan);
    out = pools_json (&scan);
  }
  out = json_pack ("{so sI}", "result", out, "milliseconds",
                   (json_int_t)(clock_milliseconds () - began));
  json_dumpf (out, stdout, 0);
  json_decref (out);
  return 0;
}
