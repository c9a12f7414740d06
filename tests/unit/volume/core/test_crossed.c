/* Of two connections made at once the one that the lower node name dialled
 * stays, in whatever order the nodes hear of them.
 */
#include "lone.h"
#include "unit.h"

enum { OURS = 2, THEIRS = 3 };

static struct lone l;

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
  lone_start (&l);
}

static void
connected (uint32_t id)
{
  struct tl_event event = {.type = TL_EV_CONNECTED,
                           .connected = {.id = id, .dialled = id == OURS}};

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

UNIT_MAIN ("crossed", both_in_the_handshake, hello_that_comes_late,
           peer_that_connects_anew, split_brain_on_both)
