/* A machine's report: its JSON in each release, and the facts in it. */
#include "unit.h"

#include "report/report_json.h"
#include "status/report.h"
#include "status/report_keys.h"

static struct tl_agent_report report;

/* TEXT has single quotes. */
static void
decode (const char *text)
{
  static json_t *json;
  char *copy = strdup (text);

  for (char *c = copy; *c; c++)
    if (*c == '\'')
      *c = '"';
  json_decref (json);
  json = json_loads (copy, JSON_DECODE_ANY, NULL);
  free (copy);
  ck_assert_ptr_nonnull (json);
  agent_report_decode (json, &report);
}

static struct tl_machine_facts
facts_of (const char *text, uint64_t view)
{
  struct tl_machine_facts facts = {.primary = true};

  decode (text);
  report_facts (&report, view, &facts);
  ck_assert (facts.primary);
  return facts;
}

START_TEST (view_and_age)
{
  const char *text = "{'view': 7, 'seconds-old': 1.001,"
                     " 'inspection': {'valid': true, 'seconds-old': 2}}";

  ck_assert (facts_of (text, 7).inspected);
  ck_assert (!facts_of (text, 8).inspected);
  ck_assert (!facts_of ("{'inspection': {'valid': true}}", 7).inspected);
  ck_assert_uint_eq (facts_of (text, 7).report_age, 1001);
  ck_assert_uint_eq (facts_of (text, 7).inspection_age, 3001);
}
END_TEST

START_TEST (words_of_another_release)
{
  struct tl_machine_facts facts = facts_of (
      "{'findings': {'later': ''}, 'reason': 'later', 'pools': [{'place': "
      "'later'}], 'clients': {'state': 'later', 'missing': ['later', 'nfs']},"
      " 'inspection': {'advisories': {'later': '', 'no-room': '',"
      " 'host-differs': 'a warning in 0.12.0'}}}",
      1);

  ck_assert (facts.state.has[TL_FINDING_NEWER_AGENT]);
  ck_assert (!facts.findings.has[TL_FINDING_NEWER_AGENT]);
  ck_assert (facts.findings.has[TL_FINDING_NO_ROOM]);
  ck_assert (facts.findings.has[TL_FINDING_HOST_DIFFERS]);
  ck_assert (report.reason == TL_BECAUSE_NONE && report_has_pool (&report));
  ck_assert_str_eq (report.reason_word, "later");
  ck_assert_str_eq (report.pools[0].place_word, "later");
  ck_assert (report.clients.state == TL_CLIENTS_UNKNOWN);
  ck_assert_uint_eq (report.clients.missing, 1u << TL_PART_NFS);
}
END_TEST

START_TEST (absent_is_unknown)
{
  static const char *const texts[] = {
      "null", "{}", "[]",
      "{'tried': 1, 'served': 'true', 'failed': null, 'quiet': [], 'keys': 7,"
      " 'link-down': {}, 'seconds-old': -1, 'text': 1, 'hang': true,"
      " 'imports': {'complete': true}, 'inspection': {'serves-some': 0}}"};

  for (int i = 0; i < UNIT_COUNT (texts); i++) {
    decode (texts[i]);
    ck_assert (report.tried == TL_UNKNOWN && report.served == TL_UNKNOWN);
    ck_assert (report.failed == TL_UNKNOWN && report.quiet == TL_UNKNOWN);
    ck_assert (report.link_down == TL_UNKNOWN &&
               report.needs_key == TL_UNKNOWN);
    ck_assert (report.registering == TL_UNKNOWN &&
               report.hang.active == TL_UNKNOWN);
    ck_assert (report.inspection.serves_some == TL_UNKNOWN);
    ck_assert (!report_is_fresh (&report) && !report.imports.complete);
    ck_assert_str_eq (report.text, "");
  }
}
END_TEST

START_TEST (too_many_imports)
{
  json_t *pools = json_array ();
  json_t *json =
      json_pack ("{s:{s:b, s:o}}", "imports", "complete", true, "pools", pools);

  for (unsigned n = 1; n <= TL_POOLS_MAX + 1; n++) {
    json_array_append_new (pools, json_pack ("{s:s}", "guid", "1"));
    agent_report_decode (json, &report);
    ck_assert_int_eq (report.imports.complete, n <= TL_POOLS_MAX);
  }
  json_decref (json);
}
END_TEST

/* Every key, as the released agents spell it. */
START_TEST (keys_are_kept)
{
  json_t *again;

  decode (
      "{'next': 'move', 'reason': 'serves', 'text': 't', 'moving': null,"
      "'view': 7, 'uptime-seconds': 1.5, 'quiet': false,"
      "'tried': true, 'served': false, 'failed': true, 'gave-up': true,"
      "'leaving': true, 'link-down': false, 'links': 'some',"
      "'reset': {'announced': '18446744073709551615', 'seen': '2'},"
      "'reset-seconds': 3, 'watchdog': 'armed',"
      "'hang': {'active': true, 'pool-seconds': 4, 'nfs-seconds': 5},"
      "'keys': {'needed': true, 'announced': '6', 'admits': '7'},"
      "'proof': {'version': 2, 'round': [1], 'registering': "
      "true},"
      "'accepts-loss': true, 'acknowledges-loss': true, 'loss-known': true,"
      "'log-loss': 'l', 'peer-log-loss': 'p',"
      "'maintenance-order': {'number': '8', 'seconds': 9.25, 'estimated': "
      "true},"
      "'maintenance': {'seconds': 10, 'peer': true},"
      "'follows-mount-notes': true, 'notes-known-datasets': true, 'requests': "
      "-1,"
      "'requirements': {'offered': '11', 'total': 12, 'from': 13, 'piece': "
      "[['key']],"
      " 'received': '14', 'count': 15},"
      "'findings': {'busy': 'b'}, 'advisories': {'no-room': 'r'},"
      "'inspection': {'valid': true, 'seconds-old': 0.5, 'requests': 16,"
      " 'peer-requests': 17, 'checked': '18', 'required-as': 'standby',"
      " 'findings': {'busy': 'c'}, 'advisories': {}, 'host-id': 4294967295,"
      " 'disks': 19, 'disks-digest': '20', 'multihost': true, 'unit-failed': "
      "true,"
      " 'reads-disks': false, 'serves-some': true, 'unlocks': false,"
      " 'offline-warning': 'o', 'foreign-export': 'f',"
      " 'arbiter-disks': {'total': 3, 'answering': 2},"
      " 'early-acks': {'lines': ['a', 'b'], 'complete': true}},"
      "'clients': {'state': 'changing', 'missing': ['pool', 'nfs'], 'text': "
      "'m',"
      " 'seconds': 21, 'nobody': true, 'dataset': 'tank/a'},"
      "'address': 'up', 'address-text': 'x', 'nfs': 'down', 'nfs-text': 'y',"
      "'nfs-grace': {'active': true, 'awaited': null, 'clients': []},"
      "'nfs-silent': {'count': 22, 'clients': ['c']},"
      "'write-through': {'state': 'refused', 'cause': 'one-copy', 'obstacle': "
      "'node',"
      " 'text': 'w', 'seconds': 23, 'requested': true, 'request': '24',"
      " 'peer-request': '25'},"
      "'probes': {'address': '::1', 'ports': 'shared', 'witnesses': ['::2'],"
      " 'primary': {'by': 'carrier', 'reason': '', 'text': ''},"
      " 'standby': {'by': 'deadline', 'reason': 'off', 'text': 'z'}},"
      "'events': {'next': []},"
      "'imports': {'complete': true, 'pools': [{'guid': '26', 'log': true}]},"
      "'pools': [{'guid': '26', 'name': 'tank', 'layout': '27', 'spares': "
      "['28'],"
      " 'marked': true, 'place': 'here', 'health': 'SUSPENDED', 'disks': 29,"
      " 'vdevs': 30, 'imported-txg': '31'},"
      " {'guid': '32', 'name': 'vat', 'layout': '0', 'spares': ['33', '34'],"
      " 'place': 'away', 'disks': 0, 'vdevs': 0, 'imported-txg': '0'}]}");
  again = agent_report_encode (&report);
  ck_assert (json_equal (again, report.json));
  ck_assert (report.pools[0].suspended && report.reset == UINT64_MAX);
  ck_assert (report.hang.pool_for == 4000 && report.order.left == 9250);
  json_decref (again);
}
END_TEST

/* The compiler does not compare a key's type with that of its field. */
static void
check_sizes (const struct report_key *key) /* NOLINT(misc-no-recursion) */
{
  static const size_t sizes[] = {[KEY_BOOL] = sizeof (bool),
                                 [KEY_FACT] = sizeof (enum tl_fact),
                                 [KEY_DECIMAL] = sizeof (uint64_t),
                                 [KEY_SECONDS] = sizeof (uint64_t),
                                 [KEY_TIME] = sizeof (uint64_t),
                                 [KEY_AGE] = sizeof (uint64_t),
                                 [KEY_TEXT] = sizeof (char *),
                                 [KEY_TEXTS] = sizeof (struct tl_texts),
                                 [KEY_WORD] = sizeof (unsigned),
                                 [KEY_WORDS] = sizeof (unsigned),
                                 [KEY_JSON] = sizeof (json_t *),
                                 [KEY_FINDINGS] = sizeof (struct tl_found),
                                 [KEY_ADVISORIES] = sizeof (struct tl_found),
                                 [KEY_SPARES] = sizeof (struct tl_spares)};

  for (; key->name; key++)
    if (key->members)
      check_sizes (key->members);
    else
      ck_assert_msg (key->type == KEY_NUMBER ? key->size == 4 || key->size == 8
                                             : key->size == sizes[key->type],
                     "%s has a field of another type", key->name);
}

START_TEST (types_fit_their_fields)
{
  check_sizes (report_keys);
}
END_TEST

static void
fit (const struct tl_agent_report *whole, const char *says)
{
  char trouble[1024];
  static json_t *json;

  json_decref (json);
  json = agent_report_fit (whole, trouble);
  ck_assert_ptr_null (tl_machine_check (json));
  assert_says (trouble, says);
  agent_report_decode (json, &report);
}

/* No finding is lost, and a requirement is never cut. */
START_TEST (too_long)
{
  static struct tl_agent_report whole;
  static char odd[3001];

  memset (odd, 1, 399);
  for (enum tl_finding f = TL_FINDING_BAD_FILE; f < TL_FINDINGS; f++) {
    whole.found.set.has[f] = true;
    whole.found.details[f] = odd;
  }
  whole.requirements.piece = json_pack ("[[s, s]]", "export", odd);
  fit (&whole, "shortened");
  ck_assert_mem_eq (&report.found.set, &whole.found.set,
                    sizeof whole.found.set);
  ck_assert_str_eq (json_string_value (json_array_get (
                        json_array_get (report.requirements.piece, 0), 1)),
                    odd);
  json_decref (whole.requirements.piece);

  memset (odd, 1, 3000);
  whole.found = (struct tl_found){0};
  whole.requirements.piece = json_pack ("[[s, s]]", "export", odd);
  fit (&whole, "no room");
  ck_assert_ptr_null (report.requirements.piece);
  assert_says (report.found.details[TL_FINDING_NOT_INSPECTED], "export");
  json_decref (whole.requirements.piece);
}
END_TEST

UNIT_MAIN ("report", too_long, view_and_age, words_of_another_release,
           absent_is_unknown, too_many_imports, keys_are_kept,
           types_fit_their_fields)
