#include "history/observer.h"
#include "quoted.h"

#define UP "{'pools':[{'place':'here'}],'address':'up','nfs':'up'}"
#define STANDBY                                                                \
  "'node':'b','peer-node':'a','role':'Secondary','peer-role':'Primary',"       \
  "'connection-state':'Connected',"                                            \
  "'disk-state':'UpToDate','copies':2,'arbiter':true,'takeover-ready':true,"   \
  "'view':{'number':4,'primary':'a','members':['a','b']},'peer-service':" UP   \
  ",'peer-machine':{'seconds-old':0,'served':true,'events':{'alerts':true},"   \
  "'clients':{'state':'served'}}"
#define CUT                                                                    \
  "'peer-role':'Unknown','copies':1,'takeover-ready':false,"                   \
  "'disconnect-reason':'silence','seconds-since-peer':5"
#define JOINED "'peer-role':'Secondary','copies':2,'takeover-ready':true"
#define PROMOTED                                                               \
  "'role':'Primary','view':{'number':5,'primary':'b','members':['b']},"        \
  "'promotion':{'loss':'none'}"
#define SERVES                                                                 \
  "'service':" UP ",'machine':{'seconds-old':0,'tried':true,'served':true,"    \
  "'clients':{'state':'served'}}"
#define NFS_DOWN                                                               \
  "'service':{'nfs':'down','nfs-text':'no threads'},"                          \
  "'machine':{'clients':{'state':'not-served','text':'no threads'}}"
#define PRIMARY STANDBY "," PROMOTED "," SERVES "," JOINED

static struct observer o;

/* The status gets CHANGES, and stays so. */
static void
pass (int seconds, const char *changes)
{
  json_t *node = merged (json_deep_copy (o.before) ?: json_object (), changes);

  while (seconds-- > 0)
    observer_look (&o, typed (node), o.now + 1000);
  json_decref (node);
}

static void
begin (const char *status)
{
  json_decref (o.before);
  json_decref (o.events);
  o = (struct observer){.now = DAY, .delay = 300000, .events = json_array ()};
  pass (1, status);
}

static const char *
alerts (void)
{
  static char kinds[1024];
  const json_t *event;
  size_t i;

  kinds[0] = '\0';
  json_array_foreach (o.events, i, event)
    if (status_is_true (event, "alert"))
      snprintf (kinds + strlen (kinds), sizeof kinds - strlen (kinds), "%s ",
                text_in (event, "event"));
  return kinds;
}

static const char *
last_text (void)
{
  return text_in (json_array_get (o.events, json_array_size (o.events) - 1),
                  "text");
}

START_TEST (takeovers)
{
  static const char *const rows[][3] = {
      {"", "", "lost (silence); pause: 9.0 s; the log lost no write"},
      {"'peer-machine':{'next':'reset','text':'stuck',"
       "'hang':{'active':true,'pool-seconds':40}}",
       "", "a announced its reset: stuck; pause: 45.0 s"},
      {"'peer-stopped':true", "", "the node on a was stopped"},
      {"", ",'promotion':{'loss':'possible'}", "may be lost"},
      {"", ",'promotion':{'loss':'unknown'}", "unknown if"},
      {"'disk-state':'Outdated'", ",'promotion':{'loss':'none'}",
       "lost no write"},
      {"", ",'promotion':{'loss':'none','resumed':true}", "unknown if"},
  };
  char promoted[256];

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    begin (STANDBY);
    pass (1, rows[i][0]);
    pass (1, CUT);
    snprintf (promoted, sizeof promoted, PROMOTED "%s", rows[i][1]);
    pass (3, promoted);
    pass (1, SERVES);
    ck_assert_str_eq (alerts (), "takeover ");
    assert_says (last_text (), rows[i][2]);
  }
  pass (20, "'machine':{'nfs-grace':{'active':true}}");
  pass (5, "'machine':{'nfs-grace':{'active':false}}");
  assert_says (last_text (), "their pause: 30.0 s");
}
END_TEST

START_TEST (unseen_beginning)
{
  begin (STANDBY "," CUT);
  pass (1, PROMOTED "," SERVES);
  assert_says (last_text (), "cause: unknown; pause: unknown");
  pass (9, "'machine':{'log-loss':'accepted at noon'}");
  ck_assert_str_eq (alerts (), "takeover loss ");
}
END_TEST

START_TEST (stall)
{
  begin (STANDBY);
  pass (1, CUT);
  pass (100, PROMOTED);
  assert_says (last_text (), "cause: the connection to a");
  pass (1, SERVES);
  ck_assert_str_eq (alerts (), "stalled takeover ");
}
END_TEST

/* An agent reports before its historian offers events. */
START_TEST (planned_move)
{
  json_t *report;

  begin (STANDBY);
  report = json_object_get (o.before, "peer-machine");
  json_object_del (report, "events");
  json_object_set_new (report, "moving", json_null ());
  pass (1, PROMOTED "," SERVES "," JOINED ",'handed-over':true");
  ck_assert_str_eq (alerts (), "");
  assert_says (last_text (), "planned move from a; pause: ");
}
END_TEST

/* The role goes to a, which fails, and comes back. */
START_TEST (failed_move)
{
  static const char *const rows[][4] = {
      {"", "", ",'handed-over':true",
       "back after a failed move to a; cause: on a, no pool;"},
      {"", ",'served':true", ",'handed-over':true",
       "took over from a; cause: a reported \"this machine fails\";"},
      {CUT, "", ",'handed-over':true", "took over from a; cause: a reported"},
      {"", "", "," CUT, "took over from a; cause: the connection"},
  };
  char text[1024];

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    begin (PRIMARY);
    pass (1, rows[i][0]);
    snprintf (text, sizeof text, STANDBY ",'peer-machine':{'served':false%s}",
              rows[i][1]);
    pass (1, text);
    pass (9, "'peer-machine':{'served':false,'failed':true,'moving':"
             "'this machine fails','clients':{'text':'no pool'}}");
    snprintf (text, sizeof text, PROMOTED "," JOINED "%s", rows[i][2]);
    pass (1, text);
    ck_assert_str_eq (alerts (), "takeover ");
    assert_says (last_text (), rows[i][3]);
  }
}
END_TEST

START_TEST (one_machine_for_days)
{
  begin (PRIMARY);
  pass (290, CUT);
  pass (100, JOINED);
  pass (290, CUT);
  ck_assert_str_eq (alerts (), "");
  pass (86000, "");
  ck_assert_str_eq (alerts (), "degraded ");
  pass (1000, "");
  pass (100, JOINED);
  ck_assert_str_eq (alerts (), "degraded degraded protected ");
}
END_TEST

START_TEST (flapping)
{
  begin (PRIMARY);
  for (int i = 0; i < 1000; i++) {
    pass (5, CUT);
    pass (10, JOINED);
  }
  ck_assert_str_eq (alerts (), "degraded ");
  ck_assert_uint_lt (json_array_size (o.events), 30);
  begin (PRIMARY);
  for (int i = 0; i < 50; i++) {
    pass (400, CUT);
    pass (400, JOINED);
  }
  ck_assert_str_eq (alerts (),
                    "degraded protected degraded protected degraded ");
}
END_TEST

START_TEST (one_machine_speaks)
{
  begin (STANDBY);
  pass (400, "'takeover-ready':false,'takeover-text':'no disks'");
  ck_assert_str_eq (alerts (), "");
  pass (1, "'peer-machine':{'events':{'alerts':false}}");
  assert_says (last_text (), "6 minutes: no disks");
  pass (100, "'takeover-ready':true");
  ck_assert_str_eq (alerts (), "not-ready ready ");
}
END_TEST

START_TEST (outages)
{
  begin (PRIMARY);
  o.setting_up = true;
  pass (400, NFS_DOWN ",'takeover-ready':false");
  ck_assert_str_eq (alerts (), "");
  o.setting_up = false;
  pass (400, "");
  for (int i = 0; i < 400; i++)
    observer_look (&o, typed (NULL), o.now + 1000);
  pass (100, PRIMARY);
  ck_assert_str_eq (alerts (), "not-served node-down node-up served ");
}
END_TEST

#define ON(node, reason)                                                       \
  "{'reason':'" reason "','node':'" node "','text':'repair " reason "'}"
#define WARNS(list) "'takeover-warnings':[" list "]"
#define PREVENTS(list) "'takeover-ready':false,'takeover-problems':[" list "]"
#define CHECK ON ("b", "check-failed")

/* A new observer on b reads the events, as if AUTHOR had recorded them. */
static void
restart (const char *author, const char *status)
{
  json_t *events = json_incref (o.events), *event;
  size_t i;

  begin (status);
  json_array_foreach (events, i, event) {
    event_set (merged (event, "'id':'x','time-ms':1"), "node", author);
    json_object_set_new (event, "peer", json_boolean (author[0] == 'a'));
    event = event_checked (event);
    observer_recall (&o, event, 0);
    json_decref (event);
  }
  json_decref (events);
}

START_TEST (loss_is_recalled)
{
  begin (STANDBY);
  pass (1, CUT "," PROMOTED ",'promotion':{'loss':'possible'}");
  restart ("b", PRIMARY ",'promotion':{'loss':'none','resumed':true}");
  pass (1, "");
  assert_says (last_text (), "may be lost");
}
END_TEST

START_TEST (findings_once)
{
  begin (PRIMARY);
  pass (400, WARNS (ON ("b", "multihost-on")));
  pass (290, WARNS (CHECK));
  ck_assert_str_eq (alerts (), "");
  pass (20, "");
  assert_says (last_text (), "[check-failed] repair check-failed");
  o.now += 2 * DAY;
  pass (400, WARNS (CHECK "," ON ("a", "fstab")));
  ck_assert_str_eq (alerts (), "finding finding ");
  restart ("b", PRIMARY);
  pass (400, CUT "," WARNS (CHECK));
  pass (400, JOINED "," WARNS (CHECK "," ON ("a", "fstab")));
  ck_assert_str_eq (alerts (), "degraded protected ");
  pass (400, WARNS (CHECK "," ON ("b", "fstab")));
  pass (400, "'write-through':{'warning':'a checkpoint'}");
  ck_assert_str_eq (alerts (), "degraded protected finding finding ");
}
END_TEST

START_TEST (findings_flap)
{
  begin (PRIMARY);
  for (int i = 0; i < 6; i++) {
    pass (400, WARNS (CHECK));
    pass (400, WARNS (""));
  }
  ck_assert_str_eq (alerts (), "finding finding ");
  pass (900, "");
  restart ("b", PRIMARY);
  for (int i = 0; i < 50; i++) {
    pass (20, WARNS (CHECK));
    pass (20, WARNS (""));
  }
  ck_assert_str_eq (alerts (), "finding ");
}
END_TEST

START_TEST (findings_of_two_machines)
{
  begin (STANDBY);
  pass (400, WARNS (CHECK));
  ck_assert_str_eq (alerts (), "");
  begin (PRIMARY ",'node':'a','peer-node':'b'");
  pass (400, WARNS (ON ("a", "check-failed") "," ON ("a", "fstab")));
  restart ("a", PRIMARY);
  pass (900, WARNS (CHECK "," ON ("a", "fstab")));
  ck_assert_str_eq (alerts (), "");
  pass (400, "'peer-machine':{'events':{'alerts':false}}");
  ck_assert_str_eq (alerts (), "finding finding ");
}
END_TEST

START_TEST (findings_in_other_alerts)
{
  begin (PRIMARY);
  pass (400, PREVENTS (ON ("a", "no-nbd")));
  ck_assert_str_eq (alerts (), "not-ready ");
  pass (400, PREVENTS (ON ("a", "no-nbd") "," ON ("a", "key-missing")));
  ck_assert_str_eq (alerts (), "not-ready finding ");
  begin (PRIMARY "," PREVENTS (ON ("b", "pool-away")));
  pass (1, WARNS (ON ("b", "service-down")));
  pass (400, NFS_DOWN);
  ck_assert_str_eq (alerts (), "not-served ");
  assert_says (last_text (), "no threads; repair service-down");
  pass (400, WARNS (ON ("b", "service-down") "," CHECK));
  ck_assert_str_eq (alerts (), "not-served finding ");
}
END_TEST

static void
order (const char *number, int seconds, size_t events)
{
  char changes[128];

  snprintf (changes, sizeof changes,
            "'machine':{'next':'nothing','maintenance-order':{'number':'%s',"
            "'seconds':%d}}",
            number, seconds);
  pass (2, changes);
  ck_assert_uint_eq (json_array_size (o.events), events);
}

START_TEST (maintenance)
{
  json_t *begun = merged (json_object (), "'event':'maintenance'");

  begin (PRIMARY);
  json_array_clear (o.events);
  order ("0", 0, 0);
  order ("1", 1799, 1);
  assert_says (last_text (), "suspended for 30 min");
  order ("1", 900, 1);
  order ("2", 7200, 2);
  order ("2", 0, 3);
  assert_says (last_text (), "has expired");
  o.order = 0; /* a restart */
  observer_recall (&o, begun, 0);
  order ("3", 60, 3);
  order ("65535", 0, 4);
  assert_says (last_text (), "was turned off");
  ck_assert_str_eq (alerts (), "");
  json_decref (begun);
}
END_TEST

UNIT_MAIN ("observer", maintenance, takeovers, stall, planned_move, failed_move,
           unseen_beginning, one_machine_for_days, flapping, one_machine_speaks,
           outages, loss_is_recalled, findings_once, findings_flap,
           findings_of_two_machines, findings_in_other_alerts)
