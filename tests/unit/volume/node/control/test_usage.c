/* What a node tells its peer about its clients and pools: rule F10. */
#include "node/control/usage.h"
#include "query/facts.h"
#include "report/report_json.h"

#include "../../../takeover/machine/tree.h"

#define KSTAT "/proc/spl/kstat/zfs/"

static struct tl_usage usage;

/* Look, and read the result from a report frame, as the peer does. */
static void
peer_reads (bool has_clients, const char *expected)
{
  struct tl_report report = {.parameters = json_object ()}, read;
  char *frame, *text;

  ck_assert (tl_usage_look (&usage, has_clients));
  ck_assert (!tl_usage_look (&usage, has_clients));
  report.usage = tl_usage_json (&usage);
  frame = tl_report_encode (&report);
  ck_assert_int_eq (tl_report_decode (&read, frame, strlen (frame)), 0);
  text = json_dumps (read.usage, JSON_COMPACT);
  assert_says (text, expected);
  free (text);
  free (frame);
  json_decref (report.parameters);
  json_decref (report.usage);
  json_decref (read.parameters);
  json_decref (read.usage);
}

START_TEST (pools_are_directories)
{
  usage = (struct tl_usage){0};
  setenv ("TWINLOG_SYSROOT", unit_path ("some"), 1);
  peer_reads (false, "{\"clients\":false,\"pools\":[],\"zfs\":0}");
  put ("/sys/module/zfs/version", "2.3.2-2\n");
  peer_reads (false, "\"zfs\":203");
  put (KSTAT "arcstats", "");
  peer_reads (true, "{\"clients\":true,\"pools\":[],");
  put (KSTAT "a b/state", "");
  peer_reads (true, "[\"a b\"]");
}
END_TEST

/* A pool that is left out would pass for one that is safe to import. */
START_TEST (incomplete_list_is_unknown)
{
  usage = (struct tl_usage){0};
  setenv ("TWINLOG_SYSROOT", unit_path ("many"), 1);
  put ("/proc/spl/kstat/zfs", "");
  peer_reads (true, "\"pools\":null");
  ck_assert_int_eq (unlink (host_path ("/proc/spl/kstat/zfs")), 0);
  for (unsigned bytes = 4; bytes < sizeof usage.pools + 4; bytes += 4) {
    char name[64];

    snprintf (name, sizeof name, KSTAT "%03u/state", bytes);
    put (name, "");
    peer_reads (true,
                bytes < sizeof usage.pools ? "\"004\"" : "\"pools\":null");
  }
}
END_TEST

static int
decode (const char *member)
{
  struct tl_report report = {0};
  char frame[2048];
  int result;

  snprintf (frame, sizeof frame,
            "{\"parameters\":{},\"machine\":null,\"age\":0%s}", member);
  result = tl_report_decode (&report, frame, strlen (frame));
  json_decref (report.parameters);
  json_decref (report.usage);
  return result;
}

START_TEST (frame_limits_the_usage)
{
  char large[1024];

  snprintf (large, sizeof large, ",\"usage\":{\"pools\":[\"%0900d\"]}", 0);
  ck_assert_int_eq (decode (""), 0); /* from 0.12.0 */
  ck_assert_int_eq (decode (",\"usage\":{\"pools\":[[]]}"), -1);
  ck_assert_int_eq (decode (large), -1);
}
END_TEST

START_TEST (status_claims_only_what_was_reported)
{
  json_t *node = json_pack ("{s:n}", "peer-usage");
  struct volume_status is = volume_status_of (node);

  ck_assert (is.peer_has_clients == TL_UNKNOWN && !is.peer_pools);
  json_object_set_new (node, "peer-usage",
                       json_pack ("{s:b, s:n}", "clients", false, "pools"));
  is = volume_status_of (node);
  ck_assert (is.peer_has_clients == TL_NO && !is.peer_pools);
  json_object_set_new (node, "peer-usage", json_pack ("{s:[]}", "pools"));
  ck_assert_ptr_nonnull (volume_status_of (node).peer_pools);
  json_decref (node);
}
END_TEST

START_TEST (writer_of_the_log)
{
  static const struct {
    const char *usage;
    unsigned after;                     /* 202 */
  } rows[] = {{"null", TL_ZFS_UNNAMED}, /* rolled back to twinlog 0.12.0 */
              {"{\"pools\":[\"tank\"]}", TL_ZFS_UNNAMED},
              {"{\"pools\":[\"tank\"],\"zfs\":201}", 201},
              {"{\"pools\":null,\"zfs\":201}", 201},
              {"{\"pools\":null,\"zfs\":0}", 202},
              {"{\"pools\":[],\"zfs\":201}", 202},
              {"{\"pools\":[],\"zfs\":203}", 203}};

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    json_auto_t *said = json_loads (rows[i].usage, 0, NULL);

    ck_assert_uint_eq (tl_usage_writer (said, 202), rows[i].after);
  }
}
END_TEST

UNIT_MAIN ("usage", writer_of_the_log, pools_are_directories,
           incomplete_list_is_unknown, frame_limits_the_usage,
           status_claims_only_what_was_reported)
