/* Events on their way to the peer and to the mailer. */
#include "history/alert.h"
#include "history/exchange.h"
#include "history/outbox.h"
#include "quoted.h"

static json_t *
add (json_t *events, int64_t time)
{
  json_t *event = event_alerts (event_add (events, "takeover", "%300d", 0));

  json_object_set_new (event, "id",
                       json_sprintf ("%zu", json_array_size (events)));
  json_object_set_new (event, "time-ms", json_integer (time));
  return event;
}

/* A status whose peer has reported OFFER. */
static json_t *
status_with (json_t *offer)
{
  return json_pack ("{s:s, s:s, s:{s:i, s:o}}", "name", "slog0", "peer-node",
                    "a", "peer-machine", "seconds-old", 0, "events", offer);
}

static void
receive (struct exchange *x, json_t *offer, int64_t now)
{
  json_t *node = status_with (offer);

  for (int twice = 0; twice < 2; twice++) {
    json_t *fresh = exchange_receive (x, typed (node), now, DAY);

    json_array_extend (x->copies, fresh);
    json_decref (fresh);
  }
  json_decref (node);
}

static struct exchange a, b;

START_TEST (backlog)
{
  a.own = json_array ();
  b = (struct exchange){.copies = json_array (), .received = "1"};
  for (int i = 0; i < 401; i++)
    add (a.own, DAY);
  for (int hour = 1; hour <= 2; hour++) {
    for (int i = 0; i < 100; i++) {
      json_t *node = status_with (exchange_offer (&b, typed (NULL)));
      json_t *offer = exchange_offer (&a, typed (node));

      ck_assert_uint_lt (json_dumpb (offer, NULL, 0, 0), EXCHANGE_SIZE);
      receive (&b, offer, hour * HOUR);
      json_decref (node);
    }
    ck_assert_uint_eq (json_array_size (b.copies), hour == 1 ? 300 : 400);
  }
}
END_TEST

START_TEST (strange_peer)
{
  json_t *wanted = merged (json_object (),
                           "'id':'1','event':'x','text':'?A=1?m','node':'a',"
                           "'volume':'slog0','time-ms':86399000,'alert':false,"
                           "'peer':true");

  b.copies = json_array ();
  receive (&b,
           merged (json_object (),
                   "'clock-ms':5000,'next':[7,{},"
                   "{'id':'2','event':'x','text':'x','time-ms':-1},"
                   "{'id':'1','event':'x','text':'\\nA=1\\u009bm','node':'b',"
                   "'volume':'v','time-ms':4000,'sent':'mail','peer':false}]"),
           1);
  ck_assert_uint_eq (json_array_size (b.copies), 1);
  ck_assert (json_equal (json_array_get (b.copies, 0), wanted));
  json_decref (wanted);
}
END_TEST

/* The own clock is set back before the third event. */
START_TEST (order)
{
  static const char *const ids[] = {"1", "4", "2", "3"};

  a.own = json_array ();
  add (a.own, 10);
  add (a.own, 30);
  add (a.own, 5);
  merged (add (a.own, 20), "'peer':true");
  b.own = events_in_order (a.own);
  for (int i = 0; i < 4; i++)
    ck_assert_str_eq (text_in (json_array_get (b.own, i), "id"), ids[i]);
}
END_TEST

START_TEST (storm)
{
  struct outbox box = {0};
  size_t mails = 0, told = 0;

  a.own = json_array ();
  for (int64_t now = 1; now < 2 * HOUR; now += 10000) {
    json_t *due;
    size_t n;

    if (now < HOUR)
      add (a.own, now);
    due = outbox_next (&box, a.own, now, now);
    n = json_array_size (due);
    if (n)
      outbox_sent (&box, text_in (json_array_get (due, n - 1), "id"), now);
    mails += n > 0;
    told += n;
    json_decref (due);
  }
  ck_assert_uint_eq (told, 360);
  ck_assert_uint_eq (mails, OUTBOX_BURST + 4);
}
END_TEST

START_TEST (text_stays_text)
{
  const struct tl_node_config config = {.volume = "slog0", .node = "b"};
  json_t *node = merged (
      json_object (), "'name':'slog0','node':'b','role':'Primary','clients':1,"
                      "'peer-role':'Unknown','connection-state':'Connecting',"
                      "'peer-node':'x\\r\\n.\\nTo: y'");
  struct alert alert = {&config, a.own = json_array (), node};
  char body[4096], subject[EVENT_TEXT];
  FILE *out = fmemopen (body, sizeof body, "w");

  event_add (a.own, "ready", "first");
  event_add (a.own, "takeover", "x\nBcc: y");
  alert_write_body (&alert, out);
  fclose (out);
  ck_assert (strstr (body, "x?Bcc: y") && strstr (body, "x??.?To: y"));
  ck_assert (strstr (body, "lost?\n  Unknown"));
  ck_assert_str_eq (alert_subject (&alert, subject),
                    "twinlog slog0 on b: slog0: primary b, WITHOUT A "
                    "STANDBY; took over the pools (and other events)");
  json_decref (node);
}
END_TEST

START_TEST (nothing_was_lost)
{
  static const char *const rows[][2] = {
      {"'mark':{'drained':true}", "lost?\n  No loss is on record"},
      {"'promotion':{'loss':'none'}", "lost?\n  The log lost nothing"},
      {"'promotion':{'loss':'possible'}", "lost?\n  Unknown"},
      {"'mark':{'drained':true},'log-loss':'x'", "lost?\n  Unknown"},
  };
  const struct tl_node_config config = {.volume = "slog0", .node = "b"};

  event_add (a.own = json_array (), "crash", "x");
  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    json_auto_t *node = merged (json_object (), rows[i][0]);
    char body[4096];
    FILE *out = fmemopen (body, sizeof body, "w");

    alert_write_body (&(struct alert){&config, a.own, node}, out);
    fclose (out);
    ck_assert_msg (strstr (body, rows[i][1]), "%s", body);
  }
}
END_TEST

START_TEST (utf8_is_kept)
{
  static const char *const rows[][2] = {
      {"M\u00fcller \u65e5\U0001f4be", "M\u00fcller \u65e5\U0001f4be"},
      {"\t\033\177\302\205\302\233", "?????"}, /* C0, DEL and C1 */
      {"\342\200\256x\342\200\254\342\201\246\342\201\251", "?x???"}, /* bidi */
      {"\342\200\250\357\277\277", "??"}, /* a separator, a noncharacter */
      {"\u00fc\374r\303", "\u00fc?r?"},   /* Latin-1, and half a character */
      {"\300\257\355\240\200", "?????"},  /* overlong, and a surrogate */
      {"\364\220\200\200\200", "?????"},  /* beyond Unicode */
  };
  json_t *events = json_array (), *mixed = tl_json_string ("\u00fc\374");

  for (int i = 0; i < UNIT_COUNT (rows); i++)
    ck_assert_str_eq (
        text_in (event_add (events, "x", "%s", rows[i][0]), "text"),
        rows[i][1]);
  /* The last character fits, or is left out as a whole. */
  for (int room = 1; room <= 3; room++) {
    int before = EVENT_TEXT - 1 - room;
    json_t *event = event_add (events, "x", "%*s\u65e5", before, "");

    ck_assert_str_eq (text_in (event, "text") + before,
                      room == 3 ? "\u65e5" : "");
  }
  ck_assert_str_eq (json_string_value (mixed), "\u00fc?");
  json_decref (mixed);
  json_decref (events);
}
END_TEST

START_TEST (findings_share_a_mail)
{
  json_t *all = json_array (), *next;

  for (int i = 0; i < 4; i++)
    event_alerts (event_add (all, i == 2 ? "takeover" : "finding", "text"));
  next = outbox_next (&(struct outbox){.through = "none"}, all, DAY, 0);
  ck_assert_uint_eq (json_array_size (next), 2);
  json_decref (next);
  json_decref (all);
}
END_TEST

UNIT_MAIN ("sending", findings_share_a_mail, backlog, strange_peer, order,
           storm, text_stays_text, nothing_was_lost, utf8_is_kept)
