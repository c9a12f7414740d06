/* The verdict of twinlog-readiness(7). */
#include "unit.h"

#include "rules/readiness.h"

#include <string.h>

static struct tl_pair_facts pair;
static struct tl_machine_facts *serving, *standby;

/* A pair that is ready, on which machine SERVES serves. */
static void
begin (unsigned serves)
{
  pair = (struct tl_pair_facts){.created = true,
                                .connected = true,
                                .two_copies = true,
                                .arbiter_shared = TL_YES,
                                .peer_parameters = true};
  for (unsigned i = 0; i < 2; i++)
    pair.machines[i] = (struct tl_machine_facts){.primary = i == serves,
                                                 .reports = true,
                                                 .inspected = true,
                                                 .host_id = 1 + i,
                                                 .disks = 3,
                                                 .disks_digest = 77};
  serving = &pair.machines[serves];
  standby = &pair.machines[!serves];
}

/* The verdict as "WEIGHT REASON@PLACE, ...". */
static const char *
verdict (void)
{
  static const char *const weights[] = {"", "warning", "unknown", "no"};
  static char text[8192];
  struct tl_verdict v;
  size_t used = 0;

  tl_readiness (&pair, &v);
  text[0] = '\0';
  for (const struct tl_verdict_entry *e = v.entries; e < v.entries + v.n; e++)
    used += (size_t)snprintf (
        text + used, sizeof text - used, "%s%s %s%s", used ? ", " : "",
        weights[e->weight], tl_finding_word (e->finding),
        e->machine == TL_PAIR                   ? ""
        : &pair.machines[e->machine] == serving ? "@serving"
                                                : "@standby");
  if (v.n == 0)
    ck_assert_int_eq (v.entries[0].weight, TL_WEIGHT_NONE);
  return text;
}

static const char *
words_of (struct tl_findings set)
{
  static char text[256];
  size_t used = 0;

  text[0] = '\0';
  TL_FOR_FINDINGS (f, &set)
    used += (size_t)snprintf (text + used, sizeof text - used, "%s%s",
                              used ? " " : "", tl_finding_word (f));
  return text;
}

#define finds(set, expected) ck_assert_str_eq (words_of (set), expected)

/* Whichever machine serves. */
#define after(change, expected)                                                \
  for (unsigned serves = 0; serves < 2; serves++) {                            \
    begin (serves);                                                            \
    change;                                                                    \
    ck_assert_str_eq (verdict (), expected);                                   \
  }

static const struct tl_findings clean;

START_TEST (the_nodes)
{
  after ((void)0, "");
  after (pair.created = false, "no not-created");
  after (serving->primary = false, "no no-primary");
  after (standby->primary = true, "no no-primary");
  after (pair.two_copies = false, "no one-copy");
  after ((pair.drained = true, pair.two_copies = false), "");
  after ((pair.drained = true, serving->primary = false), "no no-primary");
  after ((pair.drained = standby->distant = true, pair.connected = false),
         "unknown disconnected");
  after ((pair.drained = serving->distant = true,
          pair.connected = standby->reports = false),
         "no no-agent@standby, unknown disconnected");
  after (pair.parameters_conflict = true, "no parameters-conflict");
  after (pair.parameters_differ = true, "warning parameters-differ");
  after ((pair.peer_parameters = standby->reports = false),
         "unknown no-peer-report");
}
END_TEST

/* The peer's last report says nothing about now. */
START_TEST (disconnected)
{
  after ((pair.connected = false, standby->distant = true,
          standby->findings = tl_findings_only (TL_FINDING_NO_ZFS),
          serving->findings = tl_findings_only (TL_FINDING_ARBITER_DISK)),
         "no disconnected, warning arbiter-disk@serving");
}
END_TEST

START_TEST (old_reports)
{
  after (standby->reports = false, "no no-agent@standby");
  after (serving->reports = false, "unknown no-agent@serving");
  after (standby->report_age = TL_REPORT_VALID - 1, "");
  after ((standby->report_age = TL_REPORT_VALID,
          standby->state = tl_findings_only (TL_FINDING_LINK_DOWN)),
         "no no-agent@standby");
  after (standby->inspection_age = TL_INSPECTION_VALID - 1, "");
  after (standby->inspection_age = TL_INSPECTION_VALID,
         "unknown not-inspected@standby");
  after ((serving->inspected = false, serving->disks = 9, serving->host_id = 0,
          serving->findings = tl_findings_only (TL_FINDING_NO_RECORD)),
         "unknown not-inspected@serving");
  after ((standby->inspected = false,
          standby->state = tl_findings_only (TL_FINDING_LINK_DOWN)),
         "no link-down@standby, unknown not-inspected@standby");
  after ((serving->inspected = false,
          serving->state = tl_findings_only (TL_FINDING_BUSY)),
         "unknown busy@serving");
}
END_TEST

START_TEST (comparisons)
{
  after (standby->disks = 2, "unknown disks-differ@standby");
  after (standby->disks_digest = 78, "unknown disks-differ@standby");
  after (standby->disks = 4, "");
  after ((standby->disks = 4,
          standby->findings = tl_findings_only (TL_FINDING_DISK_MISSING)),
         "unknown disks-differ@standby, warning disk-missing@standby");
  after (standby->host_id = serving->host_id, "no same-host-id");
  after (standby->host_id = 0, "warning no-host-id@standby");
  after (serving->multihost = true, "");
  after ((serving->multihost = true, standby->host_id = 0),
         "no multihost-needs-id@standby, warning no-host-id@standby");
  begin (0);
  serving->host_id = standby->host_id = 0;
  ck_assert_str_eq (verdict (),
                    "warning no-host-id@serving, warning no-host-id@standby");
}
END_TEST

/* The effect of each finding that a machine can report; NULL: it has none. */
static const struct {
  const char *word, *serving, *standby;
} effects[] = {
    {"busy", "unknown", "unknown"},
    {"not-inspected", "unknown", "unknown"},
    {"newer-agent", "unknown", "unknown"},
    {"suspended", "unknown", NULL},
    {"bad-file", "warning", "no"},
    {"no-zfs", "unknown", "no"},
    {"no-nbd", "warning", "no"},
    {"no-power-command", "warning", "no"},
    {"other-volume", "warning", "no"},
    {"services", "warning", "no"},
    {"link-down", "warning", "no"},
    {"not-served", "warning", NULL},
    {"not-enabled", "warning", "warning"},
    {"import-scan", "warning", "warning"},
    {"unknown-volume", "warning", "warning"},
    {"file-invalid", "warning", "warning"},
    {"file-differs", "warning", "warning"},
    {"arbiter-lost", "no", "no"},
    {"no-record", "no", "no"},
    {"arbiter-disk", "warning", "warning"},
    {"arbiter-place", "warning", "warning"},
    {"no-pool", "no", NULL},
    {"log-unused", "no", NULL},
    {"log-unlabelled", "no", NULL},
    {"two-volumes", "no", NULL},
    {"pool-away", "unknown", NULL},
    {"pool-on-standby", "warning", "no"},
    {"no-reservations", "warning", "no"},
    {"too-few-disks", "warning", "no"},
    {"foreign-key", "warning", "no"},
    {"disk-too-small", "warning", "no"},
    {"vdev-missing", NULL, "no"},
    {"feature-missing", NULL, "no"},
    {"older-zfs", NULL, "no"},
    {"key-missing", "unknown", "no"},
    {"export-unmounted", "no", NULL},
    {"exports-differ", NULL, "no"},
    {"extra-export", "no", "no"},
    {"host-differs", NULL, "no"},
    {"groups-differ", NULL, "no"},
    {"path-unchecked", NULL, "warning"},
    {"local-disk", NULL, "warning"},
    {"move-only", NULL, "warning"},
    {"feature-enabled", NULL, "warning"},
    {"dataset-unmounted", "warning", NULL},
    {"importer", "warning", "warning"},
    {"disk-missing", "warning", "warning"},
    {"nfs-off-pool", "no", NULL},
    {"cachefile", "warning", "warning"},
    {"failmode", "warning", NULL},
    {"multihost-on", "warning", NULL},
    {"multihost-off", "warning", NULL},
};

START_TEST (each_finding)
{
  for (size_t i = 0; i < sizeof effects / sizeof *effects; i++) {
    const char *word = effects[i].word;
    struct tl_findings found = tl_findings_only (tl_finding_of_word (word));
    char text[128];

    if (effects[i].serving) {
      snprintf (text, sizeof text, "%s %s@serving", effects[i].serving, word);
      after (serving->findings = found, text);
    }
    if (effects[i].standby) {
      snprintf (text, sizeof text, "%s %s@standby", effects[i].standby, word);
      after (standby->findings = found, text);
    }
  }
}
END_TEST

/* A peer can report anything. */
START_TEST (all_findings_at_once)
{
  begin (0);
  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    serving->findings.has[f] = standby->findings.has[f] = true;
  pair.two_copies = false;
  pair.parameters_conflict = pair.parameters_differ = true;
  ck_assert_ptr_nonnull (strstr (verdict (), "no one-copy, "));
}
END_TEST

START_TEST (disks)
{
  struct tl_leaf leaves[3];
  const struct tl_pool_facts pool = {.leaves = leaves, .n_leaves = 3},
                             none = {0};
  const enum tl_fence on = TL_FENCE_RESERVATION, command = TL_FENCE_COMMAND;

  for (uint32_t i = 0; i < 3; i++) /* a raidz1 */
    leaves[i] =
        (struct tl_leaf){.child = i, .needed = 2, .found = true, .read = true};
  finds (tl_readiness_of_disks (on, &pool), "");
  leaves[1].keys = (struct tl_keys_facts){TL_HOLDER_PEER, .peer = true};
  finds (tl_readiness_of_disks (on, &pool), "");
  leaves[0].keys.stranger = true;
  finds (tl_readiness_of_disks (on, &pool), "foreign-key");
  leaves[0].found = false;
  finds (tl_readiness_of_disks (on, &pool), "disk-missing");
  finds (tl_readiness_of_disks (command, &pool), "disk-missing");
  leaves[1].found = false;
  finds (tl_readiness_of_disks (on, &pool), "too-few-disks disk-missing");
  finds (tl_readiness_of_disks (command, &pool), "too-few-disks disk-missing");
  leaves[2].found = false;
  finds (tl_readiness_of_disks (command, &pool), "too-few-disks disk-missing");
  finds (tl_readiness_of_disks (on, &none), "too-few-disks");
}
END_TEST

START_TEST (requirements)
{
  after (standby->disks = 2, "unknown disks-differ@standby");
  after (serving->required = 5, "unknown not-inspected@standby");
  after ((serving->required = 5, serving->reports = false),
         "unknown no-agent@serving");
  after ((serving->required = standby->checked = 5, standby->disks = 2), "");
}
END_TEST

START_TEST (a_mirror)
{
  struct tl_leaf sides[] = {{.needed = 2, .found = true},
                            {.needed = 2, .found = true, .child = 1}};
  struct tl_pool_facts mirror = {.leaves = sides, .n_leaves = 2};
  const enum tl_fence on = TL_FENCE_RESERVATION;
  struct tl_findings found;

  sides[1].too_small = true;
  finds (tl_readiness_of_disks (on, &mirror), "disk-too-small");
  sides[0].offline = sides[1].offline = true;
  finds (tl_readiness_of_disks (on, &mirror), "");
  finds (tl_readiness_of_vdev (&mirror), "");
  sides[1].found = sides[1].offline = false;
  finds (tl_readiness_of_vdev (&mirror), "vdev-missing");
  sides[0].offline = false;
  finds (tl_readiness_of_vdev (&mirror), "local-disk");
  sides[1].offline = true;
  finds (tl_readiness_of_vdev (&mirror), "");
  found = tl_readiness_of_disks (on, &mirror);
  ck_assert_int_eq (tl_readiness_for_reset (found, clean), TL_NO);
  ck_assert_int_eq (tl_readiness_for_move (found), TL_YES);
  mirror.memory.marked = true;
  found = tl_readiness_of_disks (on, &mirror);
  ck_assert_int_eq (tl_readiness_for_move (found), TL_NO);
  mirror.memory.imported_txg = 1;
  found = tl_readiness_of_disks (on, &mirror);
  ck_assert_int_eq (tl_readiness_for_move (found), TL_YES);
  sides[1].distributed = true;
  finds (tl_readiness_of_disks (TL_FENCE_COMMAND, &mirror), "");
}
END_TEST

START_TEST (standby_alone)
{
  static const struct {
    enum tl_finding finding;
    enum tl_fact crash, move;
  } cases[] = {
      {TL_FINDING_NO_ZFS, TL_NO, TL_NO},
      {TL_FINDING_NO_POWER_COMMAND, TL_NO, TL_YES},
      {TL_FINDING_NOT_INSPECTED, TL_UNKNOWN, TL_UNKNOWN},
      {TL_FINDING_DISKS_DIFFER, TL_YES, TL_YES},
      {TL_FINDING_NO_HOST_ID, TL_YES, TL_YES},
      {TL_FINDING_EXPORTS_DIFFER, TL_NO, TL_NO},
      {TL_FINDING_FENCE_IGNORED, TL_NO, TL_YES},
      {TL_FINDING_OLDER_ZFS, TL_NO, TL_YES},
      {TL_FINDING_PATH_UNCHECKED, TL_YES, TL_YES},
      {TL_FINDING_TOO_FEW_DISKS, TL_NO, TL_NO},
  };
  static const struct {
    enum tl_finding finding;
    enum tl_fact now, last;
  } own[] = {
      {TL_FINDING_ARBITER_UNPROVEN, TL_YES, TL_YES},

      {TL_FINDING_EXPORT_UNMOUNTED, TL_NO, TL_NO},
      {TL_FINDING_PARAMETERS_CONFLICT, TL_NO, TL_YES},
      {TL_FINDING_NEWER_AGENT, TL_UNKNOWN, TL_YES},
      {TL_FINDING_POOL_AWAY, TL_YES, TL_YES},
      {TL_FINDING_NO_AGENT, TL_YES, TL_YES},
  };
  struct tl_findings mixed = tl_findings_only (TL_FINDING_NO_ZFS);

  mixed.has[TL_FINDING_KEY_MISSING] = true;
  ck_assert (tl_readiness_take_partial (&mixed));
  ck_assert (!tl_readiness_take_partial (&mixed));
  ck_assert (mixed.has[TL_FINDING_NO_ZFS]);
  for (int i = 0; i < UNIT_COUNT (cases); i++) {
    struct tl_findings found = tl_findings_only (cases[i].finding);

    ck_assert_int_eq (tl_readiness_for_reset (found, clean), cases[i].crash);
    ck_assert_int_eq (tl_readiness_for_move (found), cases[i].move);
  }
  for (int i = 0; i < UNIT_COUNT (own); i++) {
    struct tl_findings found = tl_findings_only (own[i].finding);

    ck_assert_int_eq (
        tl_readiness_for_reset (clean, tl_readiness_of_serving (found, clean)),
        own[i].now);
    ck_assert_int_eq (
        tl_readiness_for_reset (clean, tl_readiness_of_serving (clean, found)),
        own[i].last);
  }
}
END_TEST

START_TEST (other_volumes)
{
  struct tl_node_facts other = {
      .presence = TL_NODE_ANSWERS, .view = 2, .disk = TL_DISK_UPTODATE};

  ck_assert (tl_readiness_may_power_off (NULL, 0));
  ck_assert (tl_readiness_may_power_off (&other, 1));
  other.disk = TL_DISK_INCONSISTENT;
  ck_assert (!tl_readiness_may_power_off (&other, 1));
  other = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  ck_assert (!tl_readiness_may_power_off (&other, 1));
}
END_TEST

START_TEST (one_arbiter)
{
  begin (0);
  pair.arbiter_shared = TL_UNKNOWN;
  ck_assert_str_eq (verdict (), "unknown arbiter-unproven");
  serving->findings = tl_findings_only (TL_FINDING_NO_RECORD);
  ck_assert_str_eq (verdict (), "no no-record@serving");
  pair.arbiter_shared = TL_NO;
  ck_assert_str_eq (verdict (), "no two-arbiters");
}
END_TEST

UNIT_MAIN ("readiness", requirements, a_mirror, one_arbiter, the_nodes,
           disconnected, old_reports, comparisons, each_finding,
           all_findings_at_once, disks, standby_alone, other_volumes)
