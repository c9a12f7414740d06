#include "node/control/status_json.h"
#include "status/read.h"

#include "status/keys.h"
#include "unit.h"

#include <jansson.h>

static struct tl_latency latency;
static struct tl_status status;
static struct tl_node_config config;
static struct tl_status_more more;

static void
fill (void)
{
  memset (&status, 0, sizeof status);
  memset (&config, 0, sizeof config);
  memset (&more, 0, sizeof more);
  status.role = TL_PRIMARY;
  status.disk = TL_DISK_UPTODATE;
  status.link = TL_LINK_SYNCSOURCE;
  strcpy (status.peer, "b");
  status.peer_known = true;
  status.peer_role = TL_SECONDARY;
  status.peer_disk = TL_DISK_INCONSISTENT;
  status.uuid.bytes[0] = 0xab;
  status.view.number = 7;
  status.view.id = UINT64_C (0xfedcba9876543210);
  strcpy (status.view.primary, "a");
  status.view.n_members = 2;
  strcpy (status.view.members[0], "a");
  strcpy (status.view.members[1], "b");
  status.copies = 1;
  status.out_of_sync = 25600;
  status.resync_done = 30;
  status.resync_total = 90;
  status.resync_started = 1000000;
  status.changed = 2500000;
  status.heard = 3900000;
  status.writes = 11;

  tl_latency_add (&latency, 12);
  config.volume = "slog0";
  config.node = "a";
  config.size = 102400;
  config.policy = TL_POLICY_ARBITER;
  config.arbiter = "arbiter";
  config.deadline = 500000;
  more.config = &config;
  more.clients = 3;
  more.resident = 8192;
  config.mptcp = true;
  more.paths = 2;
  more.listen = "10.0.0.1:10810,10.0.1.1:10810";
  more.peer = "10.0.0.2:10810";
  more.connected = "10.0.0.2:10810";
  more.nbd = "/run/x.nbd";
  more.compress = true;
  more.writes_in_place = 7;
  more.writes_in_pieces = 8;
  more.compressed_from = UINT64_C (5) << 33;
  more.compressed_to = 12345;
  more.now = 4000000;
  more.write = more.read = &latency;
}

/* The node of the answer; the answer is a line of JSON. */
static json_t *
answer (void)
{
  char *line = tl_result_json ("node", tl_status_json (&status, &more));
  json_t *root, *node;

  ck_assert_ptr_nonnull (line);
  ck_assert_ptr_null (strchr (line, '\n'));
  root = json_loads (line, JSON_REJECT_DUPLICATES, NULL);
  free (line);
  ck_assert_ptr_nonnull (root);
  ck_assert_int_eq (json_object_size (root), 2);
  ck_assert_int_eq (json_integer_value (json_object_get (root, "status")), 0);
  node = json_incref (json_object_get (root, "node"));
  json_decref (root);
  ck_assert (json_is_object (node));
  return node;
}

static const char *
text_of (json_t *object, const char *key)
{
  const char *text = json_string_value (json_object_get (object, key));

  ck_assert_msg (text != NULL, "no text \"%s\"", key);
  return text;
}

static double
number_of (json_t *object, const char *key)
{
  json_t *value = json_object_get (object, key);

  ck_assert_msg (json_is_number (value), "no number \"%s\"", key);
  return json_number_value (value);
}

START_TEST (all_keys_with_their_values)
{
  json_t *node, *view, *members, *compress;

  fill ();
  node = answer ();
  ck_assert_str_eq (text_of (node, "name"), "slog0");
  ck_assert_str_eq (text_of (node, "node"), "a");
  ck_assert_str_eq (text_of (node, "uuid"),
                    "ab000000-0000-0000-0000-000000000000");
  ck_assert_str_eq (text_of (node, "role"), "Primary");
  ck_assert_str_eq (text_of (node, "disk-state"), "UpToDate");
  ck_assert_str_eq (text_of (node, "connection-state"), "SyncSource");
  ck_assert_str_eq (text_of (node, "peer-node"), "b");
  ck_assert_str_eq (text_of (node, "peer-role"), "Secondary");
  ck_assert_str_eq (text_of (node, "peer-disk-state"), "Inconsistent");
  ck_assert_str_eq (text_of (node, "policy"), "arbiter");
  ck_assert (json_is_true (json_object_get (node, "arbiter")));
  ck_assert (json_is_false (json_object_get (node, "suspended")));
  ck_assert (json_is_false (json_object_get (node, "may-promote")));
  ck_assert_double_eq (number_of (node, "size"), 102400);
  ck_assert_double_eq (number_of (node, "copies"), 1);
  ck_assert_double_eq (number_of (node, "out-of-sync"), 25600);
  ck_assert_double_eq_tol (number_of (node, "percent-in-sync"), 75, 1e-6);
  ck_assert_double_eq_tol (number_of (node, "estimated-seconds-to-finish"), 6,
                           1e-6);
  ck_assert_double_eq_tol (number_of (node, "seconds-since-change"), 1.5, 1e-6);
  ck_assert_double_eq_tol (number_of (node, "seconds-since-peer"), 0.1, 1e-6);
  ck_assert_double_eq_tol (number_of (node, "deadline-seconds"), 0.5, 1e-6);
  ck_assert_double_eq (number_of (node, "clients"), 3);
  ck_assert_double_eq (number_of (node, "resident-bytes"), 8192);
  ck_assert_double_eq (number_of (node, "ap-in-flight"), 0);
  ck_assert_str_eq (text_of (node, "suspended-reason"), "");
  ck_assert_str_eq (text_of (node, "may-promote-reason"), "");
  ck_assert_str_eq (text_of (node, "disconnect-reason"), "");
  ck_assert_str_eq (text_of (node, "trouble"), "");

  view = json_object_get (node, "view");
  ck_assert_double_eq (number_of (view, "number"), 7);
  ck_assert_str_eq (text_of (view, "id"), "fedcba9876543210");
  ck_assert_str_eq (text_of (view, "primary"), "a");
  members = json_object_get (view, "members");
  ck_assert_uint_eq (json_array_size (members), 2);
  ck_assert_str_eq (json_string_value (json_array_get (members, 1)), "b");

  ck_assert_double_eq (number_of (json_object_get (node, "counters"), "writes"),
                       11);
  ck_assert_uint_eq (json_object_size (json_object_get (node, "counters")), 14);
  ck_assert_double_eq (
      number_of (json_object_get (node, "counters"), "writes-in-place"), 7);
  ck_assert_int_eq (
      number_of (json_object_get (node, "counters"), "writes-in-pieces"), 8);
  ck_assert (json_is_true (json_object_get (node, "mptcp")));
  ck_assert_double_eq (number_of (node, "paths"), 2);
  ck_assert_str_eq (text_of (node, "listen"), "10.0.0.1:10810,10.0.1.1:10810");
  ck_assert_str_eq (text_of (node, "peer"), "10.0.0.2:10810");
  ck_assert_str_eq (text_of (node, "nbd-socket"), "/run/x.nbd");
  ck_assert_str_eq (text_of (node, "peer-address"), "10.0.0.2:10810");
  compress = json_object_get (node, "compress");
  ck_assert (json_is_true (json_object_get (compress, "active")));
  ck_assert_double_eq (number_of (compress, "bytes-before"),
                       (double)(UINT64_C (5) << 33));
  ck_assert_double_eq (number_of (compress, "bytes-after"), 12345);
  ck_assert_double_eq (
      number_of (
          json_object_get (json_object_get (node, "latency-us"), "write"),
          "p999"),
      12);
  json_decref (node);
}
END_TEST

START_TEST (how_long_and_what_for)
{
  json_t *node, *write, *waits, *expected;

  fill ();
  tl_latency_add (&latency, 12);
  tl_latency_add (&latency, 3);
  more.waits = (struct tl_waits){.link = 5, .partner = 4, .spool = 1};
  node = answer ();
  write = json_object_get (json_object_get (node, "latency-us"), "write");
  ck_assert_double_eq (number_of (write, "sum"), 27);
  ck_assert_ptr_null (json_object_get (write, "histogram"));
  waits = json_object_get (node, "write-waits-us");
  ck_assert_double_eq (number_of (waits, "link"), 5);
  ck_assert_double_eq (number_of (waits, "partner"), 4);
  ck_assert_double_eq (number_of (waits, "spool"), 1);
  ck_assert_double_eq (number_of (waits, "node"), 17);
  json_decref (node);

  /* Some of the writes that have waited are not answered yet. */
  more.waits.link = 50;
  more.histograms = true;
  node = answer ();
  waits = json_object_get (node, "write-waits-us");
  ck_assert_double_eq (number_of (waits, "node"), 0);
  write = json_object_get (json_object_get (node, "latency-us"), "write");
  write = json_object_get (write, "histogram");
  expected = json_pack ("[[i, i], [i, i]]", 3, 1, 12, 2);
  ck_assert (json_equal (write, expected));
  json_decref (expected);
  json_decref (node);
}
END_TEST

START_TEST (unknown_things_are_null_or_unknown)
{
  json_t *node;

  fill ();
  status.peer_known = false;
  status.peer[0] = '\0';
  status.heard = 0;
  more.nbd = NULL;
  status.resync_started = status.resync_done = status.resync_total = 0;
  status.out_of_sync = 0;
  memset (&status.view, 0, sizeof status.view);
  node = answer ();
  ck_assert_str_eq (text_of (node, "peer-node"), "");
  ck_assert_str_eq (text_of (node, "peer-role"), "Unknown");
  ck_assert_str_eq (text_of (node, "peer-disk-state"), "DUnknown");
  ck_assert (json_is_null (json_object_get (node, "seconds-since-peer")));
  ck_assert (json_is_null (json_object_get (node, "nbd-socket")));
  ck_assert (
      json_is_null (json_object_get (node, "estimated-seconds-to-finish")));
  ck_assert_double_eq (number_of (node, "percent-in-sync"), 100);
  ck_assert_uint_eq (json_array_size (json_object_get (
                         json_object_get (node, "view"), "members")),
                     0);
  json_decref (node);
}
END_TEST

START_TEST (what_the_spool_has)
{
  json_t *node, *spool, *restored;

  fill ();
  node = answer ();
  ck_assert (json_is_null (json_object_get (node, "spool")));
  json_decref (node);

  config.spool = "/x";
  more.spool_left = 8192;
  status.spool = TL_SPOOL_FOLLOWS;
  status.spool_behind = 250000;
  node = answer ();
  spool = json_object_get (node, "spool");
  ck_assert_uint_eq (json_object_size (spool), 10);
  ck_assert_str_eq (text_of (spool, "path"), "/x");
  ck_assert_str_eq (text_of (spool, "state"), "follows");
  ck_assert_str_eq (text_of (spool, "trouble"), "");
  ck_assert_double_eq_tol (number_of (spool, "seconds-behind"), 0.25, 1e-6);
  ck_assert_double_eq (number_of (spool, "bytes-behind"), 8192);
  ck_assert (json_is_null (json_object_get (spool, "read-bytes")));
  ck_assert (json_is_null (json_object_get (spool, "unread-bytes")));
  ck_assert (json_is_null (json_object_get (spool, "restored")));
  json_decref (node);

  status.spool = TL_SPOOL_WAITS;
  status.restored.id = 1;
  status.restored.closed = true;
  more.spool_time = 1798042803;
  node = answer ();
  restored = json_object_get (json_object_get (node, "spool"), "restored");
  ck_assert_str_eq (text_of (restored, "time"), "2026-12-23T16:20:03Z");
  ck_assert (json_is_true (json_object_get (restored, "clean")));
  ck_assert (json_is_false (json_object_get (restored, "confirmed")));
  ck_assert (json_is_false (json_object_get (restored, "complete")));
  ck_assert (json_is_false (json_object_get (restored, "counts")));
  json_decref (node);
}
END_TEST

/* Rounded, this would be all of it. */
START_TEST (a_block_is_left)
{
  json_t *node;

  fill ();
  config.size = UINT64_C (1) << 40;
  status.out_of_sync = 4096;
  node = answer ();
  ck_assert_double_eq (number_of (node, "percent-in-sync"), 99.99);
  json_decref (node);
}
END_TEST

/* A reason may hold what a peer or a command said. */
START_TEST (any_bytes_make_valid_json)
{
  json_t *node;
  char *line;

  fill ();
  strcpy (status.trouble, "broken \xff\xc3 text \"quoted\"\n");
  node = answer ();
  ck_assert_str_eq (text_of (node, "trouble"), "broken ?? text \"quoted\"?");
  json_decref (node);

  line = tl_answer_json (3, "no \xff");
  ck_assert_str_eq (line, "{\"status\":3,\"text\":\"no ?\"}");
  free (line);
}
END_TEST

/* The values differ from those of a missing key. */
START_TEST (volume_is_read_back)
{
  struct volume_status is;
  const struct running_parameters *p = &is.parameters;
  json_t *node;

  fill ();
  status.promotion = (struct tl_promotion){TL_LOSS_POSSIBLE, true};
  status.promotions = status.connections = 4;
  status.verify_checked = status.verify_different = 5;
  status.verify_active = status.verify_interrupted = true;
  status.sealed = status.spool_ram_only = status.sharing.pending = true;
  status.sharing.shared = TL_NO;
  status.sharing.seeding = TL_SEEDING_PEER;
  status.spool = status.peer_spool = TL_SPOOL_FILLING;
  config.spool = config.arbiter_disks = config.watch_link = "x";
  config.serve_address = "y";
  config.arbiter_timeout = config.hang_timeout = 2000000;
  config.auto_promote = config.accepts_loss = config.moves_on_hang = true;
  config.spool_required = config.spool_freezes = true;
  config.policy = TL_POLICY_CONTINUE;
  config.fence = TL_FENCE_COMMAND;
  config.detection = TL_BY_SILENCE;
  config.write_through = TL_WRITE_THROUGH_OFF;
  more.arbiter_read_at = more.plain_device = 6;
  more.ublk = "holding";
  is = volume_status_of (node = answer ());
  ck_assert (is.name[0] == 's' && is.node[0] == 'a' && is.peer[0] == 'b');
  ck_assert (is.uuid[0] == 'a' && is.primary[0] == 'a' && is.view_id[0] == 'f');
  ck_assert_str_eq (is.peer_address, more.connected);
  ck_assert (is.has_role && is.facts.role == TL_PRIMARY && is.facts.view == 7);
  ck_assert (is.size == 102400 && is.promotions == 4 && is.connections == 4);
  ck_assert (is.clients == 3 && is.link == status.link && is.since_peer == 100);
  ck_assert_uint_eq (is.facts.since_peer, 100000);
  ck_assert (is.deadline == 0.5 && is.arbiter_timeout == 2 && is.sealed);
  ck_assert (is.promotion.loss == TL_LOSS_POSSIBLE && is.promotion.resumed);
  ck_assert (is.spool == status.spool && is.peer_spool == status.spool);
  ck_assert (is.spool_path);
  ck_assert (is.plain_device == 6 && is.ublk_holds);
  ck_assert (is.arbiter.shared == TL_NO && is.arbiter.comparing);
  ck_assert (is.arbiter.seeding == TL_SEEDING_PEER && is.arbiter.reloaded == 6);
  ck_assert (is.verify.active && is.verify.interrupted);
  ck_assert (is.verify.checked == 5 && is.verify.different == 5);
  ck_assert (is.fence == config.fence && p->fence == config.fence);
  ck_assert (p->detection == TL_BY_SILENCE && p->continues && p->auto_promote);
  ck_assert (p->write_through == TL_WRITE_THROUGH_OFF && p->watchdog);
  ck_assert (p->spool_freezes && p->accepts_loss && p->moves_on_hang);
  ck_assert (p->deadline == 0.5 && p->hang_timeout == 2);
  ck_assert (p->arbiter_disks && p->serve_address && p->watch_link);
  json_decref (node);
}
END_TEST

START_TEST (takeover_is_read_back)
{
  json_t *node, *report = json_pack ("{s:s, s:s, s:[{s:s}], s:{s:s, s:b}}",
                                     "nfs", "up", "address", "up", "pools",
                                     "place", "here", "write-through", "cause",
                                     "one-copy", "requested", true);
  struct status_finding first;
  struct takeover_status is;

  fill ();
  config.fence = TL_FENCE_COMMAND;
  config.status_keys = tl_status_takeover;
  more.facts = (struct tl_node_facts){
      .view = 7, .role = TL_PRIMARY, .connected = true, .drained = true};
  status.drained = more.peer_current = true;
  more.machine = more.peer_report.machine = report;
  more.peer_report.parameters = json_object ();
  more.machine_age = 1000000;
  more.hold = TL_WAITS;
  more.ublk = "serving";
  is = takeover_status_of (node = answer ());
  ck_assert (is.volume.log_waits && is.volume.ublk_serves);
  ck_assert (is.volume.peer_parameters.detection == TL_BY_DEADLINE);
  ck_assert (is.peer.current);
  ck_assert_int_eq (serving_report (&is).age, 1000);
  ck_assert (is.service.has_pool == TL_YES && is.peer_service.up);
  ck_assert (is.write_through.on && is.write_through.for_one_copy);
  ck_assert (is.write_through.peer_requested && !is.write_through.obstructed);
  ck_assert (is.ready == TL_NO && is.verdict == VERDICT_NOT_READY);
  ck_assert (status_finding (&is, 0, &first) && !first.warning);
  ck_assert (is.reason < TL_FINDINGS && first.kind == is.reason);
  json_decref (node);
  json_decref (report);
  json_decref (more.peer_report.parameters);
}
END_TEST

UNIT_MAIN ("status_json", volume_is_read_back, takeover_is_read_back,
           all_keys_with_their_values, unknown_things_are_null_or_unknown,
           any_bytes_make_valid_json, how_long_and_what_for, a_block_is_left,
           what_the_spool_has)
