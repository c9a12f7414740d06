#include "status/headline.h"
#include "../history/quoted.h"

#include <time.h>

#define NOON (INT64_C (43200) * 1000)

#define POOL(place) "'pools':[{'name':'tank','place':'" place "'}]"
#define SERVICE(place) "{" POOL (place) ",'address':'up','nfs':'up'}"
#define AGENT                                                                  \
  "{'seconds-old':0,'tried':true,'served':true,'reason':'serves',"             \
  "'clients':{'state':'served'}," POOL ("here") "}"
#define SERVICES                                                               \
  "'service':" SERVICE ("here") ",'peer-service':" SERVICE ("away")
#define PAIR                                                                   \
  "'name':'v','node':'a','peer-node':'b','takeover':'reservation',"            \
  "'role':'Primary','peer-role':'Secondary','connection-state':'Connected',"   \
  "'disk-state':'UpToDate','peer-disk-state':'UpToDate','copies':2,"           \
  "'view':{'number':4},'takeover-verdict':'ready','seconds-since-change':600," \
  "'may-promote-reason':'PASTED','next-text':'PASTED',"                        \
  "'peer-machine':{'seconds-old':0},'machine':" AGENT "," SERVICES

#define CUT                                                                    \
  "'peer-role':'Unknown','connection-state':'Connecting','copies':1,"          \
  "'seconds-since-peer':600"
#define DEMOTED "'role':'Secondary','service':" SERVICE ("away")
#define BLANK DEMOTED ",'disk-state':'Empty','peer-disk-state':'Empty'"
#define LACKS(state, part, more)                                               \
  "'machine':{'clients':{'state':'" state "','missing':['" part "'],"          \
  "'seconds':120" more "}}"
#define FINDING(list, reason, text)                                            \
  "'takeover-" list "':[{'reason':'" reason "','text':'" text "'}]"
#define PLAIN                                                                  \
  "'takeover':'off','machine':null,'service':null,'peer-machine':null,"        \
  "'peer-service':null,'policy':'freeze','clients':1"
#define PLAIN_SECONDARY PLAIN ",'role':'Secondary'"
#define ACCEPT "VMs, then run: twinlog failover v --accept-loss"
#define ADVICE(word) "'may-promote-advice':'" word "'"
#define NO_CONTACT "no contact with b since 11:50"
#define READ_THERE                                                             \
  "=read the status on b; if it is down, follow \"The primary is lost\" in "   \
  "twinlog-recovery(7)"
#define NOT_READY "'takeover-verdict':'not-ready'"
#define DEAD_DISK "{'reason':'disk-missing','node':'a','text':'PASTED'}"
#define INSPECTING                                                             \
  "'takeover-verdict':'unknown'," FINDING ("problems", "not-inspected", "x")
#define WORDS_MOST 20

/* Up to two changes of a healthy pair, and the headline that results. */
static const struct {
  const char *first, *second, *state, *title, *action;
} rows[] = {
    {"", "", "served", "tank: served by a", ""},
    {CUT, "", "served", "tank: served by a, WITHOUT A STANDBY since 11:50",
     "boot b;"},
    {CUT, "'seconds-since-peer':86400", "served",
     "tank: served by a, WITHOUT A STANDBY since 1969-12-31 12:00", "boot b;"},
    {CUT, "'log-loss':'x'", "served",
     "tank: served by a, WITHOUT A STANDBY since 11:50", "boot b;"},
    {"'copies':1", "", "served", "tank: served by a, during a resync", "wait"},
    {CUT, "'connection-state':'StandAlone'", "served",
     "tank: served by a, in a SPLIT BRAIN", "\"Split brain\""},
    {NOT_READY, FINDING ("problems", "no-record", "x; PASTED"), "served",
     "tank: served by a, but a crash would NOT be taken over",
     "=follow the entry no-record in twinlog-readiness(7)"},
    {NOT_READY, FINDING ("problems", "host-differs", "x"), "served",
     "tank: served by a, but a takeover would change client access",
     "entry host-differs"},
    {"'takeover-warnings':[{'reason':'early-ack','node':'a'},"
     "{'reason':'loses-writes','node':'b'}]",
     "", "served", "tank: served by a, but a crash would LOSE WRITES",
     "=on b, run: twinlog setup tank"},
    {FINDING ("warnings", "of-a-later-release", "x; PASTED"), "", "served",
     "tank: served by a, with a warning", "entry FINDINGS"},
    {"'takeover-warnings':[{'reason':'arbiter-disk','node':'a'}," DEAD_DISK "]",
     "", "served", "tank: served by a, with a MISSING DISK",
     "\"Replacing a disk\""},
    {NOT_READY "," FINDING ("problems", "arbiter-lost", "x"),
     "'takeover-warnings':[" DEAD_DISK "]", "served",
     "tank: served by a, with a MISSING DISK, and not ready for a takeover",
     "\"Replacing a disk\""},
    {INSPECTING, "", "served",
     "tank: served by a, but a takeover is not confirmed",
     "entry not-inspected"},
    {INSPECTING, "'seconds-since-change':50", "served",
     "tank: served by a, but a takeover is not confirmed", "="},
    {NOT_READY "," FINDING ("problems", "log-unused", "x"), "'log-loss':'x'",
     "served", "tank: served by a, after a LOSS of writes",
     "run: twinlog acknowledge-loss v"},
    {"'spool':{'state':'failed'}", "", "served",
     "tank: served by a, with a warning", "\"The spool has failed\""},
    {"'peer-spool-state':'failed'", "", "served",
     "tank: served by a, with a warning", "\"The spool has failed\""},
    {CUT, "'peer-stopped':true", "served",
     "tank: served by a, WITHOUT A STANDBY since 11:50",
     "on b, run: systemctl start twinlog@v"},
    {CUT, "'tls':{'refused':'here'}", "served",
     "tank: served by a, WITHOUT A STANDBY since 11:50",
     "on a, run: twinlog forget-peer v"},
    {"'trouble':'a key expires'", "", "served",
     "tank: served by a, with a warning", "Texts after trouble:"},
    {"'write-through':{'peer-requested':true}", "", "served",
     "tank: served by a, in write-through",
     "on b, run: twinlog write-through v off"},
    {"'machine':{'maintenance':{'seconds':1800}}", "", "served",
     "tank: served by a, in MAINTENANCE until 12:30",
     "twinlog maintenance v off"},

    /* Faults of the primary. */
    {LACKS ("in-part", "dataset", ",'locked':'tank/a b'"), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "zfs load-key 'tank/a b'"},
    {LACKS ("in-part", "dataset", ""), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "run: twinlog move v --take"},
    {LACKS ("in-part", "dataset", ",'occupied':true"), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "A dataset is missing"},
    {LACKS ("in-part", "dataset", ",'locked':'tank/$(reboot)'"), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "A dataset is missing"},
    {LACKS ("not-served", "link", ""), "", "not-served",
     "tank: NOT SERVED by a since 11:57", "\"The clients' link is down\""},
    {LACKS ("not-served", "pool", ""), "'machine':{'reason':'foreign-key'}",
     "not-served", "tank: NOT SERVED by a since 11:57", "\"The fence fails\""},
    {CUT, "'suspended':true,'arbiter-answers':false", "not-served",
     "tank: NOT SERVED by a", "restart neither machine"},
    {CUT, "'suspended':true", "not-served", "tank: NOT SERVED by a",
     "switch it off, and on a, run: twinlog degrade v --fenced"},
    {LACKS ("not-served", "pool", ""),
     "'machine':{'maintenance':{'seconds':1800}}", "not-served",
     "tank: NOT SERVED by a since 11:57, in MAINTENANCE until 12:30",
     "=follow \"A pool is not imported\" in twinlog-recovery(7)"},
    {LACKS ("not-served", "pool", ""),
     "'machine':{'maintenance':{'seconds':1800},'reason':'maintenance',"
     "'pools':[{'name':'tank','place':'here','health':'SUSPENDED'}]}",
     "not-served",
     "tank: NOT SERVED by a since 11:57, in MAINTENANCE until 12:30",
     "=follow \"The pool has lost its disks\" in twinlog-recovery(7)"},
    {CUT, "'suspended':true,'arbiter':true", "not-served",
     "tank: NOT SERVED by a", "\"The secondary is lost\""},
    {LACKS ("stopped", "nfs", ""), "", "stopped",
     "tank: STOPPED on a since 11:57", "start twinlog-serving@v.target"},

    /* Silence is no evidence. */
    {"'machine':{'seconds-old':60},'service':{'pools':null}",
     "'peer-service':{'pools':null}", "unknown",
     "tank: UNKNOWN whether a serves",
     "=on b, run: systemctl start twinlog-pools@v"},
    {BLANK, CUT, "unknown", "tank: " NO_CONTACT, READ_THERE},
    {DEMOTED, CUT ",'may-promote':true", "unknown", "tank: " NO_CONTACT,
     READ_THERE},
    {DEMOTED, CUT ",'arbiter-answers':false", "unknown", "tank: " NO_CONTACT,
     READ_THERE},
    {BLANK, CUT ",'view':{'number':0}," ADVICE ("create"), "unknown",
     "tank: " NO_CONTACT, "\"The nodes do not connect\""},
    {"'takeover':'off','machine':{'seconds-old':60,'next':'wait'}",
     "'service':{'pools':null}", "unknown", "tank: UNKNOWN whether a serves",
     "=on a, run: systemctl start twinlog-pools@v"},

    /* Without an agent, nobody has looked at a pool. */
    {PLAIN, "", "unknown", "v: primary a, 2 copies", ""},
    {PLAIN, "'clients':0", "unknown", "v: primary a, NOT ATTACHED",
     "=if it is a pool's log, on a, run: twinlog failover v"},
    {PLAIN, CUT ",'clients':0", "unknown", "v: primary a, NOT ATTACHED",
     "peer off, and on a, run: twinlog failover v --fenced"},
    {PLAIN, CUT, "unknown", "v: primary a, WITHOUT A STANDBY since 11:50",
     "start the node on b"},
    {PLAIN_SECONDARY, "'peer-role':'Primary'", "unknown",
     "v: primary b, 2 copies", ""},
    {PLAIN_SECONDARY, "'peer-role':'Primary','peer-usage':{'clients':false}",
     "unknown", "v: primary b, NOT ATTACHED", "on b, run: twinlog failover v"},
    {PLAIN_SECONDARY, CUT ",'may-promote-fenced':true", "unknown",
     "v: " NO_CONTACT,
     "only if it is switched off, on a, run: twinlog failover v --fenced"},
    {PLAIN_SECONDARY, CUT ",'may-promote-fenced':true,'policy':'continue'",
     "unknown", "v: " NO_CONTACT, "\"RECOVERY WITHOUT TAKEOVER\""},
    {PLAIN_SECONDARY, "'may-promote':true", "not-served",
     "v: NOT SERVED by a or b", "=on a, run: twinlog failover v"},
    {PLAIN_SECONDARY, "'disk-state':'Empty'", "not-served",
     "v: NOT SERVED by a or b", "=on b, run: twinlog failover v"},
    {PLAIN_SECONDARY, "'peer-disk-state':'Empty','may-accept-loss':true",
     "not-served", "v: NOT SERVED by a or b",
     "=to give up those writes, on a, run: twinlog failover v "
     "--accept-loss"},
    {PLAIN_SECONDARY, "'peer-disk-state':'Empty'," ADVICE ("force"),
     "not-served", "v: NOT SERVED by a or b", "\"No node has all the data\""},

    /* No loss is accepted while the writes may exist. */
    {BLANK, "'may-accept-loss':true", "not-served",
     "tank: NOT SERVED by a or b", ACCEPT},
    {BLANK, "'peer-machine':{'loss-known':true}", "not-served",
     "tank: NOT SERVED by a or b", ACCEPT},
    {BLANK, "", "not-served", "tank: NOT SERVED by a or b",
     "\"No node is primary\""},
    {BLANK, ADVICE ("silence"), "not-served", "tank: NOT SERVED by a or b",
     "wait"},
    {BLANK, ADVICE ("peer"), "not-served", "tank: NOT SERVED by a or b",
     "follow the status on b"},
    {BLANK, ADVICE ("spool"), "not-served", "tank: NOT SERVED by a or b",
     "\"The spool has failed\""},
    {BLANK, ADVICE ("force"), "not-served", "tank: NOT SERVED by a or b",
     "\"The log is lost\""},
    {BLANK, "'view':{'number':0}," ADVICE ("state-file"), "not-served",
     "tank: NOT SERVED by a or b", "\"The state file fails\""},
    {BLANK, "'view':{'number':0}," ADVICE ("create"), "not-served",
     "tank: NOT SERVED by a or b", "=on a, run: twinlog create v"},
    {BLANK, "'spool':{'restored':{'lossless':true}}," ADVICE ("restored"),
     "not-served", "tank: NOT SERVED by a or b",
     "=on a, run: twinlog promote v --restored"},
    {BLANK, "'may-accept-loss':true,'peer-service':" SERVICE ("here"),
     "not-served", "tank: NOT SERVED by a or b",
     "on b, run: systemctl restart twinlog-pools@v"},
    {BLANK, "'may-accept-loss':true,'peer-service':{'pools':null}",
     "not-served", "tank: NOT SERVED by a or b",
     "=on b, run: systemctl start twinlog-pools@v"},
    {BLANK, "'may-accept-loss':true,'peer-spool-state':'reading'", "not-served",
     "tank: NOT SERVED by a or b", "wait"},
    {BLANK, "'may-accept-loss':true,'arbiter-answers':false", "not-served",
     "tank: NOT SERVED by a or b", "twinlog arbiter status v"},
    {BLANK, "'peer-disk-state':'UpToDate'", "not-served",
     "tank: NOT SERVED by a or b", "on b, run: twinlog failover v"},
    {DEMOTED, "'may-promote':true", "not-served", "tank: NOT SERVED by a or b",
     "=on a, run: twinlog promote v"},
    {DEMOTED, "'may-promote':true,'peer-service':{'pools':null}", "not-served",
     "tank: NOT SERVED by a or b",
     "=on b, run: systemctl start twinlog-pools@v"},
    {DEMOTED, "'peer-machine':{'findings':{'busy':''}}", "changing",
     "tank: MOVING between a and b", "wait"},
};

/* It is short, has at most one command or recipe, and quotes nothing. */
static void
check_form (const char *action)
{
  const char *command = strstr (action, "run: ");
  unsigned words = 1;

  for (const char *at = action; (at = strchr (at, ' ')); at++)
    words++;
  ck_assert_msg (words <= WORDS_MOST, "%u words: %s", words, action);
  ck_assert_msg (!strstr (action, "PASTED") && !strstr (action, "run on"), "%s",
                 action);
  ck_assert_msg (!command ||
                     (!strpbrk (command, ",;\"") && !strchr (action, '"')),
                 "%s", action);
}

/* The states of the table in every combination, and with every finding. */
START_TEST (all_actions)
{
  json_t *base = merged (merged (merged (json_object (), PAIR), rows[_i].first),
                         rows[_i].second);
  struct headline is;

  for (size_t i = 0; i < UNIT_COUNT (rows) + TL_FINDINGS; i++) {
    json_t *node = json_deep_copy (base);

    if (i < UNIT_COUNT (rows))
      node = merged (merged (node, rows[i].first), rows[i].second);
    else
      json_object_set_new (node, "takeover-warnings",
                           json_pack ("[{s:s, s:s, s:s}]", "reason",
                                      tl_finding_word ((enum tl_finding) (
                                          i - UNIT_COUNT (rows))),
                                      "node", "b", "text", "x; PASTED"));
    headline_of (typed (node), NOON, &is);
    check_form (is.action);
    json_decref (node);
  }
  json_decref (base);
  headline_of_silence ("v", "a", &is);
  check_form (is.action);
}
END_TEST

/* The verdict's first finding tells whether a crash is taken over at all. */
START_TEST (order_of_findings)
{
  bool partial = false;

  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    if (tl_finding_is (f, TL_IS_PARTIAL))
      partial = true;
    else
      ck_assert (!partial || tl_finding_table[f].standby != TL_WEIGHT_PREVENTS);
}
END_TEST

START_TEST (only_copy)
{
  static const char *const states[] = {
      "", LACKS ("not-served", "pool", ""), LACKS ("changing", "pool", ""),
      LACKS ("stopped", "nfs", ""), "'service':{'pools':null}"};

  for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
    json_t *node =
        merged (merged (merged (json_object (), PAIR), CUT), states[i]);
    struct headline is;

    headline_of (typed (node), NOON, &is);
    assert_says (is.status, "do not restart a, which has the only copy");
    json_decref (node);
  }
}
END_TEST

/* An action that begins with = is complete. */
START_TEST (states)
{
  json_t *node = merged (merged (json_object (), PAIR), rows[_i].first);
  const char *action = rows[_i].action;
  struct headline is;

  setenv ("TZ", "UTC", 1);
  tzset ();
  headline_of (typed (merged (node, rows[_i].second)), NOON, &is);
  ck_assert_str_eq (tl_clients_word (is.state), rows[_i].state);
  ck_assert_str_eq (is.title, rows[_i].title);
  if (!action[0] || action[0] == '=')
    ck_assert_str_eq (is.action, action + (action[0] == '='));
  else
    assert_says (is.action, action);
  ck_assert_int_eq (is.level == HEADLINE_OK, !action[0]);
  check_form (is.action);
  json_decref (node);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("headline");
  TCase *cases = tcase_create ("states");

  tcase_add_loop_test (cases, states, 0, UNIT_COUNT (rows));
  tcase_add_loop_test (cases, all_actions, 0, UNIT_COUNT (rows));
  tcase_add_test (cases, order_of_findings);
  tcase_add_test (cases, only_copy);
  suite_add_tcase (suite, cases);
  return unit_run_suite (suite);
}
