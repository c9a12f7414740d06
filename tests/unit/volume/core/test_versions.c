/* What a handshake says, and what is made of it. */
#include "lone.h"
#include "unit.h"

static struct lone l;

static struct tl_hello
said (void)
{
  const struct tl_action *action = lone_sent (&l, TL_HELLO);
  struct tl_hello hello;

  ck_assert_int_eq (
      tl_hello_decode (&hello, action->small, action->frame.payload), 0);
  return hello;
}

/* The bytes after the past views: those of version 2, and the rest. */
#define POSITIONS 21
#define COPIES 44

/* The peer dials with the hello of VERSION, which is a prefix of today's. */
static void
dials_with (uint32_t version)
{
  struct tl_event event = {.type = TL_EV_CONNECTED, .connected.id = l.conn};
  struct tl_frame frame = {.type = TL_HELLO};
  struct tl_hello first = l.hello;
  unsigned char bytes[TL_SMALL_MAX];

  first.version_min = version;
  frame.payload = (uint32_t)tl_hello_encode (&first, bytes) - COPIES -
                  (version == 1 ? POSITIONS : 0);
  lone_step (&l, &event);
  lone_give (&l, frame, bytes);
}

START_TEST (release_0_12_dials_with_a_short_hello)
{
  struct tl_status s;

  for (uint32_t version = 1; version <= 2; version++) {
    lone_init (&l);
    lone_start (&l);
    dials_with (version);
    ck_assert_uint_eq (said ().version_min, 5);
    ck_assert_uint_eq (said ().features, 2 | 4 | 8 | 16 | 64);
    lone_welcome (&l);
    tl_core_status (l.core, l.now, &s);
    ck_assert (s.peer_known);
    lone_free (&l);
  }
}
END_TEST

/* 0.1.0 speaks protocols up to 4, and 0.9.0 to 0.11.0 offer feature 32. */
START_TEST (other_releases_are_refused)
{
  for (uint32_t version = 1; version <= 6; version++) {
    const char *way = version <= 5 ? "to 0.12.0 first" : "the older node";
    const struct tl_action *bye;

    lone_init (&l);
    l.proof.node = "b";
    l.hello.version_max = version;
    l.hello.features = version == 5 ? 32 : 0;
    lone_start (&l);
    dials_with (version <= 5 ? 1 : version);
    bye = lone_sent (&l, TL_BYE);
    ck_assert (memmem (bye->small, bye->frame.payload, way, strlen (way)));
    lone_free (&l);
  }
}
END_TEST

/* LENGTH: of the payload, unless it is 0. */
static void
welcomed (const struct tl_hello *hello, size_t length)
{
  struct tl_frame frame = {.type = TL_WELCOME,
                           .session = lone_sent (&l, TL_HELLO)->frame.session};
  unsigned char bytes[TL_SMALL_MAX];
  size_t all = tl_hello_encode (hello, bytes);

  frame.payload = (uint32_t)(length != 0 ? length : all);
  lone_give (&l, frame, bytes);
}

static void
begin (void)
{
  lone_init (&l);
  l.config.arbiter = true;
  l.hello.arbiter = 1;
  lone_start (&l);
  lone_hello (&l);
}

/* It is read as a hello is: what does not hold begins no session. */
START_TEST (welcome_is_checked)
{
  struct tl_status s;

  for (unsigned what = 0; what < 4; what++) {
    begin ();
    if (what == 1)
      l.hello.version_min = 1; /* a hello of version 1 does not belong here */
    if (what == 2)
      l.hello.size *= 2;
    welcomed (&l.hello, what == 3   ? 100
                        : what == 1 ? lone_sent (&l, TL_HELLO)->frame.payload -
                                          COPIES - POSITIONS
                                    : 0);
    tl_core_status (l.core, l.now, &s);
    ck_assert (s.peer_known == (what == 0));
    if (what != 0)
      ck_assert_ptr_nonnull (lone_sent (&l, TL_BYE));
    lone_free (&l);
  }
}
END_TEST

/* A view that the peer waived after its hello is stored first. */
START_TEST (welcome_tells_what_is_waived)
{
  struct tl_status s;

  begin ();
  l.hello.waived[0] = (struct tl_past){.number = 2, .id = 3};
  l.hello.n_waived = 1;
  welcomed (&l.hello, 0);
  tl_core_status (l.core, l.now, &s);
  ck_assert (!s.peer_known);
  ck_assert_uint_eq (tl_core_pending (l.core)->n_waived, 1);
  lone_free (&l);
}
END_TEST

/* Where no more can be remembered there is no session. */
START_TEST (no_room_for_what_is_waived)
{
  struct tl_status s;

  lone_init (&l);
  l.config.arbiter = true;
  l.hello.arbiter = 1;
  for (unsigned i = 0; i < TL_WAIVED; i++)
    l.record.waived[i] = (struct tl_past){.number = 2 + i, .id = 3};
  l.record.n_waived = TL_WAIVED;
  l.hello.waived[0] = (struct tl_past){.number = 2, .id = 4};
  l.hello.n_waived = 1;
  lone_start (&l);
  lone_hello (&l);
  tl_core_status (l.core, l.now, &s);
  ck_assert (!s.peer_known);
  for (unsigned i = 0; i < l.update.n; i++)
    ck_assert_int_ne (l.update.actions[i].type, TL_DO_STORE);
  lone_free (&l);
}
END_TEST

/* A peer that takes this node for a member again though it was not filled. */
START_TEST (again_without_the_data)
{
  struct tl_frame frame = {.type = TL_VIEW, .flags = TL_AGAIN, .view = 1};
  unsigned char bytes[TL_SMALL_MAX];

  lone_init (&l);
  l.config.arbiter = true;
  l.hello.arbiter = 1;
  l.kept.data = TL_INCONSISTENT;
  l.record.incarnation = 0;
  lone_start (&l);
  lone_hello (&l);
  frame.session = lone_welcome (&l);
  frame.payload =
      (uint32_t)tl_view_encode (&l.record.uuid, &l.record.view, bytes);
  lone_give (&l, frame, bytes);
  ck_assert_ptr_nonnull (lone_sent (&l, TL_BYE));
  lone_free (&l);
}
END_TEST

START_TEST (hello_is_of_who_has_the_key)
{
  for (unsigned right = 0; right < 2; right++) {
    lone_init (&l);
    l.proof.node = right ? "b" : "c";
    lone_start (&l);
    lone_hello (&l);
    ck_assert_ptr_nonnull (lone_sent (&l, right ? TL_HELLO : TL_BYE));
    lone_free (&l);
  }
}
END_TEST

/* The shell sends reports also while its core is stuck. */
START_TEST (report_is_no_sign_of_life)
{
  struct tl_frame report = {.type = TL_REPORT, .payload = 2};
  struct tl_status before, after;

  lone_init (&l);
  lone_start (&l);
  lone_hello (&l);
  report.session = lone_welcome (&l);
  tl_core_status (l.core, l.now, &before);
  l.now += 1000;
  lone_give (&l, report, "{}");
  tl_core_status (l.core, l.now, &after);
  ck_assert (after.peer_known);
  ck_assert_uint_eq (after.heard, before.heard);
  lone_free (&l);
}
END_TEST

UNIT_MAIN ("versions", report_is_no_sign_of_life, hello_is_of_who_has_the_key,
           welcome_is_checked, welcome_tells_what_is_waived,
           no_room_for_what_is_waived, again_without_the_data,
           release_0_12_dials_with_a_short_hello, other_releases_are_refused)
