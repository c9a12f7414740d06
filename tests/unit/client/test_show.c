/* What the `twinlog` command makes of a node's status: the states that `wait`
 * knows, what `status` shows, where NBD is served, and what `watch` reports.
 */
#include "query/control.h"
#include "status/show.h"
#include "wait.h"
#include "status/watch.h"

#include "unit.h"

static char error[1024];

/* ---- States ---- */

static json_t *
load (const char *text)
{
  json_t *json = json_loads (text, 0, NULL);

  ck_assert_ptr_nonnull (json);
  return json;
}

START_TEST (test_states)
{
  static const struct {
    const char *state;
    bool there;
  } states[] = {{"Secondary", true},     {"Primary", false},
                {"peer:Primary", true},  {"peer:Secondary", false},
                {"Inconsistent", true},  {"UpToDate", false},
                {"peer:UpToDate", true}, {"peer:Inconsistent", false},
                {"SyncTarget", true},    {"Connected", false},
                {"peer:Unknown", false}, {"peer:DUnknown", false}};
  json_t *node =
      load ("{\"role\":\"Secondary\",\"peer-role\":\"Primary\","
            "\"disk-state\":\"Inconsistent\",\"peer-disk-state\":\"UpToDate\","
            "\"connection-state\":\"SyncTarget\"}");
  json_t *none = load ("{\"role\":7}");

  for (int i = 0; i < UNIT_COUNT (states); i++) {
    ck_assert_int_eq (wait_check_state (states[i].state, error, sizeof error),
                      0);
    ck_assert_int_eq (wait_matches (node, states[i].state), states[i].there);
    ck_assert (!wait_matches (none, states[i].state));
  }
  json_decref (node);
  json_decref (none);
}
END_TEST

START_TEST (test_not_a_state)
{
  static const char *const words[] = {
      "",         "peer:",   "peer:peer:Primary",
      "DUnknown", "Unknown", "peer:SyncSource",
      "role"};

  for (int i = 0; i < UNIT_COUNT (words); i++)
    ck_assert_int_eq (wait_check_state (words[i], error, sizeof error), -1);
}
END_TEST

/* ---- What status shows ---- */

#define UNSENT "  version:unknown peer-version:unknown\n"

static const struct {
  const char *json, *text;
} shown[] = {
    {"{\"name\":\"slog0\",\"node\":\"a\",\"role\":\"Primary\",\"size\":"
     "67108864,"
     "\"disk-state\":\"UpToDate\",\"connection-state\":\"Connected\","
     "\"version\":\"1.2\",\"peer-version\":\"3\\n\",\"arbiter-answers\":true,"
     "\"arbiter-disks\":{\"total\":3,\"answering\":2},"
     "\"mptcp\":true,\"paths\":2,"
     "\"rdma\":{\"device\":\"mlx5_0\",\"reason\":\"\",\"fallbacks\":0},"
     "\"peer-node\":\"b\",\"peer-role\":\"Secondary\","
     "\"peer-disk-state\":\"UpToDate\",\"view\":{\"number\":3,\"primary\":"
     "\"a\","
     "\"members\":[\"a\",\"b\"]},\"copies\":2,\"suspended\":false,"
     "\"may-promote\":false,\"clients\":1,\"ap-in-flight\":16,"
     "\"counters\":{\"failed\":0},"
     "\"latency-us\":{\"write\":{\"p50\":45,\"p99\":120},"
     "\"read\":{\"p50\":0,\"p99\":0}},\"trouble\":\"\","
     "\"disconnect-reason\":\"\",\"seconds-since-change\":12.4,"
     "\"seconds-since-peer\":0.2}",
     "slog0 node:a role:Primary size:64MiB\n"
     "  disk:UpToDate copies:2 view:3 (primary a, members a b)\n"
     "  b connection:Connected role:Secondary disk:UpToDate paths:2\n"
     "    replication:rdma device:mlx5_0\n"
     "  clients:1 in-flight:16 write-p50:45us write-p99:120us\n"
     "  arbiter-answers:yes disks:2/3\n"
     "  version:1.2 peer-version:3?\n"
     "  last change 12 s ago, last message from the peer 0.2 s ago\n"},
    {"{\"name\":\"slog0\",\"node\":\"a\",\"role\":\"Primary\",\"size\":"
     "67108864,"
     "\"disk-state\":\"UpToDate\",\"connection-state\":\"SyncSource\","
     "\"mptcp\":false,\"paths\":1,"
     "\"rdma\":{\"device\":\"\",\"reason\":\"no\\ncard\",\"fallbacks\":2},"
     "\"peer-node\":\"b\",\"peer-role\":\"Secondary\","
     "\"peer-disk-state\":\"Inconsistent\",\"view\":{\"number\":4,"
     "\"primary\":\"a\",\"members\":[\"a\"]},\"copies\":1,\"suspended\":true,"
     "\"suspended-reason\":\"the arbiter\\ndoes not answer\","
     "\"out-of-sync\":38839255,\"percent-in-sync\":42.1,"
     "\"estimated-seconds-to-finish\":12,\"clients\":0,\"ap-in-flight\":0,"
     "\"counters\":{\"failed\":3},\"trouble\":\"state file: disk full\","
     "\"disconnect-reason\":\"connection reset\","
     "\"seconds-since-change\":7201,\"seconds-since-peer\":0}",
     "slog0 node:a role:Primary size:64MiB\n"
     "  disk:UpToDate copies:1 view:4 (primary a, member a)\n"
     "  ONE COPY ONLY: acknowledged writes are lost if this node fails now\n"
     "  b connection:SyncSource role:Secondary disk:Inconsistent\n"
     "    resync done:42.10% left:37MiB eta:12 s\n"
     "    replication:tcp (no RDMA: no?card) fallbacks:2\n"
     "  clients:0 in-flight:0 failed:3\n"
     "  suspended: the arbiter?does not answer\n"
     "  trouble: state file: disk full\n" UNSENT
     "  last change 2 h ago, last message from the peer 0.0 s ago\n"
     "  last disconnect: connection reset\n"},
    {"{\"name\":\"v\",\"node\":\"b\",\"role\":\"Secondary\",\"size\":4096,"
     "\"disk-state\":\"Empty\",\"connection-state\":\"Connecting\","
     "\"peer-node\":null,\"peer-role\":\"Unknown\","
     "\"peer-disk-state\":\"DUnknown\",\"view\":{\"number\":0,\"primary\":\"\","
     "\"members\":[]},\"copies\":0,\"may-promote\":false,"
     "\"may-promote-reason\":\"the volume was never created\","
     "\"seconds-since-change\":1.25,\"seconds-since-peer\":null}",
     "v node:b role:Secondary size:4.0KiB\n"
     "  disk:Empty copies:0 view:none (not created yet)\n"
     "  peer connection:Connecting\n"
     "  may-promote:no (the volume was never created)\n" UNSENT
     "  last change 1.2 s ago\n"},
    {"{\"name\":\"v\",\"node\":\"b\",\"role\":\"Secondary\",\"size\":4096,"
     "\"disk-state\":\"Outdated\",\"connection-state\":\"StandAlone\","
     "\"peer-node\":\"a\",\"peer-role\":\"Unknown\","
     "\"view\":{\"number\":2,\"primary\":\"a\",\"members\":[\"a\",\"b\"]},"
     "\"copies\":1,\"may-promote\":true,\"seconds-since-change\":500}",
     "v node:b role:Secondary size:4.0KiB\n"
     "  disk:Outdated copies:1 view:2 (primary a, members a b)\n"
     "  ONE COPY ONLY: acknowledged writes are lost if the peer fails now\n"
     "  a connection:StandAlone\n"
     "  may-promote:yes\n" UNSENT "  last change 8 min ago\n"},
    {"{\"name\":\"v\",\"node\":\"b\",\"role\":\"Secondary\",\"size\":4096,"
     "\"disk-state\":\"Consistent\",\"connection-state\":\"Connecting\","
     "\"mptcp\":true,\"paths\":0,"
     "\"rdma\":{\"device\":\"\",\"reason\":\"\",\"fallbacks\":1},"
     "\"peer-node\":\"a\",\"peer-role\":\"Unknown\","
     "\"view\":{\"number\":2,\"primary\":\"a\",\"members\":[\"a\",\"b\"]},"
     "\"copies\":1,\"may-promote\":false,\"may-promote-reason\":\"x\","
     "\"seconds-since-change\":400000}",
     "v node:b role:Secondary size:4.0KiB\n"
     "  disk:Consistent copies:1 view:2 (primary a, members a b)\n"
     "  ONE REACHABLE COPY, this node's: the peer may have newer data\n"
     "  a connection:Connecting\n"
     "  may-promote:no (x)\n" UNSENT "  last change 5 days ago\n"},
    {"{\"name\":\"v\",\"node\":\"b\",\"role\":\"Secondary\",\"size\":4096,"
     "\"disk-state\":\"Empty\",\"connection-state\":\"Connecting\","
     "\"view\":{\"number\":2,\"primary\":\"a\",\"members\":[\"a\",\"b\"]},"
     "\"peer-node\":\"a\",\"peer-role\":\"Unknown\",\"copies\":0}",
     "v node:b role:Secondary size:4.0KiB\n"
     "  disk:Empty copies:0 view:2 (primary a, members a b)\n"
     "  NO REACHABLE COPY: neither this node nor a connected peer holds every "
     "acknowledged write\n"
     "  a connection:Connecting\n"
     "  may-promote:no\n" UNSENT "  last change 0.0 s ago\n"},
#define NODE                                                                   \
  "{\"name\":\"v\",\"node\":\"a\",\"size\":8192,\"spool\":{\"state\":"
#define SHOWN                                                                  \
  "v node:a role:? size:8.0KiB\n"                                              \
  "  disk:? copies:0 view:none (not created yet)\n"                            \
  "  peer connection:? role:? disk:?\n"
#define REST "  may-promote:no\n" UNSENT "  last change 0.0 s ago\n"
    {NODE "\"follows\",\"seconds-behind\":0.25,\"bytes-behind\":4096,"
          "\"read-bytes\":null,\"trouble\":\"\",\"restored\":null}}",
     SHOWN "  spool:follows behind:0.2 s left:4.0KiB\n" REST},
    {NODE "\"reading\",\"seconds-behind\":null,\"bytes-behind\":null,"
          "\"read-bytes\":4096,\"unread-bytes\":4096,\"trouble\":\"\","
          "\"restored\":null}}",
     SHOWN "  spool:reading done:50%\n" REST},
    {NODE "\"failed\",\"bytes-behind\":0,\"trouble\":\"disk\\nfull\"}}",
     SHOWN "  spool:failed (disk?full)\n" REST},
    {NODE "\"waiting\",\"restored\":{\"time\":\"2026-12-22T16:20:03Z\","
          "\"complete\":false,\"counts\":true,\"confirmed\":true}}}",
     SHOWN "  spool:waiting\n"
           "  restored: the volume as it was at 2026-12-22T16:20:03Z; the last "
           "writes before the crash may be missing\n" REST},
    {NODE "\"waiting\",\"restored\":{\"time\":\"2026-12-22T16:20:03Z\","
          "\"complete\":true,\"counts\":true}}}",
     SHOWN "  spool:waiting\n"
           "  restored: the volume as it was at 2026-12-22T16:20:03Z; the peer "
           "may have served since\n" REST},
    {NODE "\"waiting\",\"restored\":{\"time\":\"2026-12-22T16:20:03Z\","
          "\"complete\":true,\"counts\":true,\"confirmed\":true}}}",
     SHOWN
     "  spool:waiting\n"
     "  restored: the volume as it was at 2026-12-22T16:20:03Z; nothing is "
     "missing\n" REST},
#undef NODE
#undef SHOWN
#undef REST
};

START_TEST (test_show)
{
  json_t *node = load (shown[_i].json);
  char *text;
  size_t size;
  FILE *stream = open_memstream (&text, &size);

  show_status (node, stream);
  fclose (stream);
  ck_assert_str_eq (text, shown[_i].text);
  free (text);
  json_decref (node);
}
END_TEST

/* Nothing that a node may leave out or garble brings the command down. */
START_TEST (test_show_anything)
{
  static const char *const nodes[] = {
      "{}", "{\"role\":[],\"view\":7,\"copies\":\"x\",\"name\":{}}",
      "{\"view\":{\"number\":1,\"members\":[1,null]},\"latency-us\":[]}"};

  for (int i = 0; i < UNIT_COUNT (nodes); i++) {
    json_t *node = load (nodes[i]);
    char *text;
    size_t size;
    FILE *stream = open_memstream (&text, &size);

    show_status (node, stream);
    fclose (stream);
    ck_assert_ptr_nonnull (strstr (text, "last change"));
    free (text);
    json_decref (node);
  }
}
END_TEST

/* ---- Where it serves NBD ---- */

START_TEST (test_nbd_socket)
{
  static const struct {
    const char *node, *given, *path;
    bool own;
  } nodes[] = {
      {"{\"name\":\"v\",\"nbd-socket\":\"/a\"}", NULL, "/a", true},
      {"{\"name\":\"v\",\"nbd-socket\":\"/a\"}", "/b", "/b", false},
      {"{\"name\":\"v\",\"nbd-socket\":\"/a\"}", "/a", "/a", true},
      {"{\"name\":\"v\",\"nbd-socket\":null}", NULL, "/run/twinlog/v.sock",
       false},
      {"{\"name\":\"v\"}", NULL, "/run/twinlog/v.sock", false},
  };
  json_t *node = load (nodes[_i].node);
  char found[CONTROL_PATH_SIZE];

  ck_assert_int_eq (control_nbd_socket (node, nodes[_i].given, found),
                    nodes[_i].own);
  ck_assert_str_eq (found, nodes[_i].path);
  json_decref (node);
}
END_TEST

/* ---- Changes ---- */

/* Is a change of NODE at KEY to VALUE, which is used up, of note? */
static bool
of_note (const char *key, json_t *value)
{
  json_t *before = json_pack (
      "{s:s,s:s,s:i,s:f,s:f}", "role", "Primary", "peer-role", "Secondary",
      "copies", 2, "percent-in-sync", 41.0, "seconds-since-change", 1.0);
  json_t *after = json_copy (before), *a, *b;
  bool changed;

  json_object_set_new (after, key, value);
  a = watch_facts (before);
  b = watch_facts (after);
  changed = !json_equal (a, b);
  json_decref (a);
  json_decref (b);
  json_decref (before);
  json_decref (after);
  return changed;
}

START_TEST (test_watch)
{
  ck_assert (of_note ("role", json_string ("Secondary")));
  ck_assert (of_note ("peer-role", json_string ("Unknown")));
  ck_assert (of_note ("copies", json_integer (1)));
  ck_assert (of_note ("percent-in-sync", json_real (55.0)));
  ck_assert (!of_note ("percent-in-sync", json_real (44.0)));
  ck_assert (!of_note ("seconds-since-change", json_real (9.0)));
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("show");
  TCase *tcase = tcase_create ("show");

  tcase_add_test (tcase, test_states);
  tcase_add_test (tcase, test_not_a_state);
  tcase_add_loop_test (tcase, test_show, 0, UNIT_COUNT (shown));
  tcase_add_test (tcase, test_show_anything);
  tcase_add_test (tcase, test_watch);
  tcase_add_loop_test (tcase, test_nbd_socket, 0, 5);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
