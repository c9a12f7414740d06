/* Of two connections made at once the one that the lower node name dialled
 * stays, in whatever order the nodes hear of them.  The pin decides first:
 * rules K1 to K4.
 */
#include "lone.h"
#include "unit.h"

enum { OURS = 2, THEIRS = 3 };

static struct lone l;
static struct tl_pin pin; /* in the state file at the start */

/* Node NAME, with a patient deadline, and peer b. */
static void
start (const char *name)
{
  lone_init (&l);
  l.config.node = name;
  l.config.deadline = 60000000;
  strcpy (l.record.node, name);
  for (unsigned i = 0; i < 2; i++) /* in their order */
    strcpy (l.record.view.members[i],
            (strcmp (name, "b") < 0) == !i ? name : "b");
  l.hello.view = l.record.view;
  l.record.pin = pin;
  lone_start (&l);
}

static void
connected (uint32_t id)
{
  struct tl_event event = {
      .type = TL_EV_CONNECTED,
      .connected = {.id = id, .dialled = id == OURS, .proof = l.proof}};

  lone_step (&l, &event);
}

static void
says_hello (uint32_t id)
{
  unsigned char bytes[TL_SMALL_MAX];
  struct tl_frame frame = {.type = TL_HELLO,
                           .session = id == OURS ? 77 : 0,
                           .payload =
                               (uint32_t)tl_hello_encode (&l.hello, bytes)};

  l.conn = id;
  lone_give (&l, frame, bytes);
}

/* Did the last step close it? */
static bool
closed (uint32_t id)
{
  for (unsigned i = 0; i < l.update.n; i++)
    if (l.update.actions[i].type == TL_DO_CLOSE &&
        l.update.actions[i].conn == id)
      return true;
  return false;
}

static enum tl_link
link_state (void)
{
  struct tl_status s;

  tl_core_status (l.core, l.now, &s);
  return s.link;
}

START_TEST (both_in_the_handshake)
{
  start ("a");
  connected (OURS);
  connected (THEIRS);
  says_hello (THEIRS);
  ck_assert (closed (THEIRS) && !closed (OURS));
  says_hello (OURS);
  ck_assert_int_eq (link_state (), TL_LINK_CONNECTED);
  lone_free (&l);

  start ("c");
  connected (OURS);
  connected (THEIRS);
  says_hello (THEIRS);
  ck_assert (closed (OURS) && !closed (THEIRS));
  ck_assert_uint_eq (lone_sent (&l, TL_HELLO)->conn, THEIRS);
  lone_free (&l);
}
END_TEST

/* The peer's hello on the connection that it has given up comes when ours is a
 * session already.
 */
START_TEST (hello_that_comes_late)
{
  start ("a");
  connected (OURS);
  says_hello (OURS);
  ck_assert_uint_eq (lone_sent (&l, TL_WELCOME)->conn, OURS);
  connected (THEIRS);
  says_hello (THEIRS);
  ck_assert (closed (THEIRS) && !closed (OURS));
  ck_assert_int_eq (link_state (), TL_LINK_CONNECTED);
  lone_free (&l);
}
END_TEST

/* No such hello is on its way: the peer was started anew, and knows nothing of
 * the session.
 */
START_TEST (peer_that_connects_anew)
{
  const struct {
    const char *node;
    uint32_t first;
    uint64_t later; /* microseconds */
  } cases[] = {{"a", OURS, 2000000}, {"c", OURS, 0}, {"a", 4, 0}};

  for (unsigned i = 0; i < 3; i++) {
    uint32_t first = cases[i].first;

    start (cases[i].node);
    connected (first);
    says_hello (first);
    if (first != OURS)
      lone_welcome (&l);
    ck_assert_int_eq (link_state (), TL_LINK_CONNECTED);
    l.now += cases[i].later;
    connected (THEIRS);
    says_hello (THEIRS);
    ck_assert (closed (first) && !closed (THEIRS));
    ck_assert_uint_eq (lone_sent (&l, TL_HELLO)->conn, THEIRS);
    lone_free (&l);
  }
}
END_TEST

/* A connection that ends without a reason would replace the peer's status. */
START_TEST (split_brain_on_both)
{
  for (unsigned lower = 0; lower < 2; lower++) {
    start (lower ? "a" : "c");
    memset (&l.hello.uuid, 0x55, sizeof l.hello.uuid);
    connected (OURS);
    connected (THEIRS);
    says_hello (THEIRS);
    ck_assert (closed (THEIRS) && !closed (OURS));
    ck_assert_uint_eq (lone_sent (&l, TL_BYE)->conn, THEIRS);
    says_hello (OURS);
    ck_assert (closed (OURS));
    ck_assert_uint_eq (lone_sent (&l, TL_BYE)->conn, OURS);
    ck_assert_int_eq (link_state (), TL_LINK_STANDALONE);
    lone_free (&l);
  }
}
END_TEST

/* ---- The pin ---- */

static const struct tl_proof peer = {.key = PEER_KEY},
                             other = {.key = OTHER_KEY},
                             plain = {.plain = true};

/* The first action of that type in the last step, or NULL. */
static const struct tl_action *
did (enum tl_action_type type)
{
  for (unsigned i = 0; i < l.update.n; i++)
    if (l.update.actions[i].type == type)
      return &l.update.actions[i];
  return NULL;
}

static const struct tl_action *
action_of (enum tl_action_type type)
{
  const struct tl_action *action = did (type);

  ck_assert_ptr_nonnull (action);
  return action;
}

static void
calls (uint32_t id, struct tl_proof proof)
{
  l.proof = proof;
  connected (id);
  if (!closed (id))
    says_hello (id);
}

static void
stored (bool ok)
{
  lone_step (&l, &(struct tl_event){.type = TL_EV_STORED,
                                    .stored = {ok, "no space left"}});
}

static void
orders (enum tl_command command)
{
  lone_step (&l,
             &(struct tl_event){.type = TL_EV_COMMAND,
                                .command = {.command = command, .token = 1}});
}

static void
refused (const char *key)
{
  lone_step (&l, &(struct tl_event){.type = TL_EV_REFUSED, .refused = {key}});
}

START_TEST (both_wait_for_the_pin)
{
  for (unsigned ok = 0; ok < 2; ok++) {
    pin = (struct tl_pin){0};
    start ("a");
    l.proof = peer;
    connected (OURS);
    calls (THEIRS, peer);
    ck_assert (did (TL_DO_STORE) && !did (TL_DO_SEND) && !did (TL_DO_CLOSE));
    says_hello (OURS);
    ck_assert_uint_eq (l.update.n, 0);
    stored (ok);
    ck_assert (closed (THEIRS) && closed (OURS) == !ok);
    ck_assert_int_eq (link_state (),
                      ok ? TL_LINK_CONNECTED : TL_LINK_CONNECTING);
    ck_assert_str_eq (tl_core_pin (l.core)->key, ok ? PEER_KEY : "");
    lone_free (&l);
  }
}
END_TEST

/* The stranger has taken this node's call before the peer was pinned. */
START_TEST (stranger_that_came_first)
{
  for (unsigned late = 0; late < 2; late++) {
    pin = (struct tl_pin){0};
    start ("a");
    l.proof = other;
    connected (OURS);
    calls (THEIRS, peer);
    l.proof = other;
    l.conn = OURS;
    if (late) {
      stored (true);
      lone_give (&l, (struct tl_frame){.type = TL_BYE, .payload = 3}, "lie");
      ck_assert_str_eq (action_of (TL_DO_CLOSE)->text,
                        "the other end does not have the pinned key");
    } else {
      says_hello (OURS);
    }
    ck_assert (closed (OURS) && !closed (THEIRS));
    lone_free (&l);
  }
}
END_TEST

/* The plain session is so young that it would win as a crossed connection. */
START_TEST (pin_ends_the_plain_session)
{
  pin = (struct tl_pin){.plain = true};
  start ("a");
  calls (OURS, plain);
  calls (THEIRS, peer);
  ck_assert_int_eq (link_state (), TL_LINK_CONNECTED);
  stored (true);
  ck_assert (closed (OURS) && !closed (THEIRS));
  ck_assert_uint_eq (action_of (TL_DO_SEND)->conn, THEIRS);
  calls (4, plain);
  ck_assert (closed (4) && !did (TL_DO_SEND));
  lone_free (&l);
}
END_TEST

START_TEST (configured_keys_end_the_fallback)
{
  pin = (struct tl_pin){.plain = true};
  start ("a");
  calls (THEIRS, (struct tl_proof){.node = l.hello.node});
  ck_assert (did (TL_DO_STORE) && !did (TL_DO_SEND));
  ck_assert (!tl_core_pending (l.core)->pin.plain);
  stored (true);
  ck_assert_uint_eq (action_of (TL_DO_SEND)->conn, THEIRS);
  calls (4, plain);
  ck_assert (closed (4) && !did (TL_DO_SEND));
  lone_free (&l);
}
END_TEST

START_TEST (switchover_beside_a_pin)
{
  struct tl_run none;
  unsigned char bytes[TL_SMALL_MAX];
  struct tl_frame bitmap = {.type = TL_BITMAP, .session = 77, .view = 1};

  lone_init (&l);
  l.record.pin.plain = true;
  strcpy (l.record.view.primary, "a");
  l.hello.view = l.record.view;
  l.hello.role = TL_SECONDARY;
  lone_start (&l);
  calls (OURS, plain);
  bitmap.payload = (uint32_t)tl_runs_encode (&none, 0, bytes);
  lone_give (&l, bitmap, bytes);
  orders (TL_CMD_SWITCHOVER);
  stored (true);
  ck_assert_ptr_null (did (TL_DO_REPLY));
  calls (THEIRS, peer);
  ck_assert_ptr_nonnull (did (TL_DO_STORE));
  lone_step (
      &l, &(struct tl_event){.type = TL_EV_CLOSED, .closed = {OURS, "reset"}});
  ck_assert_int_eq (action_of (TL_DO_REPLY)->status, TL_FAILED);
  lone_free (&l);
}
END_TEST

START_TEST (member_with_a_new_key)
{
  const struct tl_record *next;

  pin = (struct tl_pin){.key = PEER_KEY};
  start ("a");
  next = tl_core_pending (l.core);
  refused (OTHER_KEY);
  l.now += 10000000;
  refused (PEER_KEY); /* by a shell that had an older pin */
  orders (TL_CMD_FORGET_PEER);
  ck_assert_int_eq (action_of (TL_DO_REPLY)->status, TL_REFUSED);

  /* The state file may have changed although the write has failed. */
  refused (OTHER_KEY);
  orders (TL_CMD_FORGET_PEER);
  stored (false);
  ck_assert_int_eq (action_of (TL_DO_REPLY)->status, TL_FAILED);
  calls (4, peer);
  ck_assert (closed (4));
  l.now += 1000000;
  lone_step (&l, &(struct tl_event){.type = TL_EV_TIME});
  ck_assert (did (TL_DO_STORE) && strcmp (next->pin.key, PEER_KEY) == 0);
  stored (true);

  orders (TL_CMD_FORGET_PEER);
  ck_assert (next->pin.key[0] == '\0' && !next->pin.plain);
  ck_assert_str_eq (next->peer, "b");
  stored (true);
  ck_assert_int_eq (action_of (TL_DO_REPLY)->status, TL_DONE);
  calls (THEIRS, other);
  ck_assert_str_eq (next->pin.key, OTHER_KEY);
  lone_free (&l);
}
END_TEST

START_TEST (discard_keeps_the_pin)
{
  pin = (struct tl_pin){.key = PEER_KEY};
  start ("a");
  memset (&l.hello.uuid, 0x55, sizeof l.hello.uuid);
  calls (THEIRS, peer);
  orders (TL_CMD_DISCARD);
  stored (true);
  ck_assert_int_eq (action_of (TL_DO_REPLY)->status, TL_DONE);
  ck_assert_str_eq (tl_core_pin (l.core)->key, PEER_KEY);
  lone_free (&l);
}
END_TEST

UNIT_MAIN ("crossed", both_in_the_handshake, hello_that_comes_late,
           peer_that_connects_anew, split_brain_on_both, both_wait_for_the_pin,
           stranger_that_came_first, pin_ends_the_plain_session,
           configured_keys_end_the_fallback, switchover_beside_a_pin,
           member_with_a_new_key, discard_keeps_the_pin)
