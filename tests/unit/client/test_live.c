#include "status/live.h"

#include "unit.h"

static struct live live;

/* What is written when STATUS is shown at NOW; until the next call. */
static const char *
shown (const char *status, int64_t now, unsigned width)
{
  static char text[4096];
  json_t *node = json_loads (status, 0, NULL);
  FILE *stream = fmemopen (text, sizeof text, "w");

  ck_assert_ptr_nonnull (node);
  ck_assert_ptr_nonnull (stream);
  text[0] = 0;
  live_show (&live, node, now, width, stream);
  ck_assert_int_eq (fclose (stream), 0);
  json_decref (node);
  return text;
}

/* A primary that has written N times: half took 10 us, half took 90 us. */
static const char *
primary (int n, int link)
{
  static char text[1024];

  snprintf (text, sizeof text,
            "{\"node\": \"a\", \"role\": \"Primary\", \"disk-state\":"
            " \"UpToDate\", \"connection-state\": \"Connected\", \"peer-node\":"
            " \"b\", \"peer-role\": \"Secondary\", \"peer-disk-state\":"
            " \"UpToDate\", \"counters\": {\"writes\": %d, \"bytes-written\":"
            " %d}, \"latency-us\": {\"write\": {\"histogram\": [[10, %d], [90,"
            " %d]]}}, \"write-waits-us\": {\"node\": 100, \"link\": %d,"
            " \"partner\": %d}}",
            n, n * 1024, n / 2, n / 2, link, link / 3);
  return text;
}

#define NODES "-- now\n  a: Primary UpToDate\n  b: Secondary UpToDate\n"

START_TEST (what_happened_since)
{
  ck_assert_str_eq (shown (primary (1000, 0), 5000, 80), NODES);
  /* Nothing in between. */
  ck_assert_str_eq (shown (primary (1001, 0), 5999, 80), "");
  /* In two seconds. */
  ck_assert_str_eq (
      shown (primary (1400, 300), 7000, 80),
      "\033[3A\033[J" NODES "  writes:200/s 200KiB/s p50:10us p99:90us"
      "  reads:0/s 0B/s\n"
      "  writes wait for: this node 0%, the link 75%, the peer 25%, the "
      "spool 0%\n");
  ck_assert_uint_eq (live.lines, 5);
  /* Nobody writes. */
  ck_assert_str_eq (shown (primary (1400, 300), 8000, 80),
                    "\033[5A\033[J" NODES
                    "  writes:0/s 0B/s  reads:0/s 0B/s\n");
  /* It has started anew. */
  ck_assert_ptr_nonnull (strstr (shown (primary (100, 300), 9000, 80),
                                 "writes:100/s 100KiB/s p50:10us"));
  live_end (&live);
}
END_TEST

START_TEST (a_line_fits)
{
  ck_assert_str_eq (shown (primary (0, 0), 0, 12),
                    "-- now\n  a: Primary\n  b: Seconda\n");
  live_end (&live);
}
END_TEST

START_TEST (who_is_filled)
{
  static const char status[] =
      "{\"node\": \"a\", \"role\": \"%s\", \"disk-state\": \"%s\","
      " \"connection-state\": \"%s\", \"peer-node\": \"%s\", \"peer-role\":"
      " \"%s\", \"peer-disk-state\": \"%s\", \"percent-in-sync\": %s,"
      " \"spool\": {\"read-bytes\": %d, \"unread-bytes\": %d}}";
  static const struct {
    const char *role, *disk, *link, *peer, *peer_role, *peer_disk, *percent;
    int read, unread;
    const char *a, *b;
  } cases[] = {
      {"Primary", "UpToDate", "SyncSource", "b", "Secondary", "Inconsistent",
       "50", 0, 0, "  a: Primary UpToDate\n",
       "  b: Secondary Inconsistent [###############...............] 50%\n"},
      {"Secondary", "Inconsistent", "SyncTarget", "b", "Primary", "UpToDate",
       "99.99", 0, 0,
       "  a: Secondary Inconsistent [#############################.] 99%\n",
       "  b: Primary UpToDate\n"},
      {"Secondary", "Empty", "Connecting", "", "Unknown", "DUnknown", "0", 1, 9,
       "  a: Secondary Empty, reads its spool "
       "[###...........................] 10%\n",
       "  peer: Connecting\n"},
  };
  char text[1024], expected[1024];

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    live.lines = 0;
    snprintf (text, sizeof text, status, cases[i].role, cases[i].disk,
              cases[i].link, cases[i].peer, cases[i].peer_role,
              cases[i].peer_disk, cases[i].percent, cases[i].read,
              cases[i].unread);
    snprintf (expected, sizeof expected, "-- now\n%s%s", cases[i].a,
              cases[i].b);
    ck_assert_str_eq (shown (text, (int64_t)i, 80), expected);
  }
  live_end (&live);
}
END_TEST

UNIT_MAIN ("live", what_happened_since, a_line_fits, who_is_filled)
