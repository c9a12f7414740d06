/* What a node makes of the views that a hello tells: rule V8. */
#include "lone.h"
#include "unit.h"

static struct lone l;

/* The view of VIEW's number, with another id, parent and primary. */
static void
make_view (struct tl_view *view, uint64_t number, uint64_t id, uint64_t parent,
           const char *primary, bool both)
{
  struct tl_view from = {.number = number - 1, .id = parent};
  const char *other = primary[0] == 'a' ? "b" : "a";

  tl_view_next (view, &from, id, primary, both ? other : NULL);
}

static void
history (const struct tl_view *view)
{
  l.record.history[l.record.n_history++] = *view;
}

static void
past (uint64_t number, uint64_t id)
{
  l.hello.past[l.hello.n_past++] = (struct tl_past){.number = number, .id = id};
}

/* The peer went on without us from view 2, which we handed over to it in a view
 * that it was never told.  We step back behind it, however long ago that was.
 */
START_TEST (own_handover_counts_for_nothing)
{
  struct tl_view agreed, common;

  lone_init (&l);
  make_view (&common, 2, 6, 5, "a", true);
  make_view (&l.record.view, 3, 7, 6, "b", true);
  history (&common);
  make_view (&agreed, 5, 9, 8, "b", true);
  l.hello.view = agreed;
  past (4, 8);
  past (3, 10);
  past (2, 6);
  lone_start (&l);
  lone_hello (&l);
  lone_welcome (&l);
  ck_assert (tl_view_equal (&tl_core_pending (l.core)->view, &agreed));
  ck_assert_uint_eq (tl_core_pending (l.core)->incarnation, 0);
  lone_free (&l);
}
END_TEST

/* The same seen from the other side: the peer is the one that is behind. */
START_TEST (handover_of_the_peer_counts_for_nothing)
{
  struct tl_view view;

  lone_init (&l);
  make_view (&l.record.view, 5, 9, 8, "a", false);
  make_view (&view, 4, 8, 10, "a", false);
  history (&view);
  make_view (&view, 3, 10, 6, "a", false);
  history (&view);
  make_view (&view, 2, 6, 5, "b", true);
  history (&view);
  make_view (&l.hello.view, 3, 7, 6, "a", true);
  past (2, 6);
  l.hello.role = TL_SECONDARY;
  lone_start (&l);
  lone_hello (&l);
  lone_welcome (&l);
  ck_assert_uint_eq (tl_core_epoch (l.core), 1); /* alone, it has resumed */

  struct tl_status s;

  tl_core_status (l.core, 1000000, &s);
  ck_assert (s.role == TL_PRIMARY && s.peer_known);
  ck_assert_int_eq (s.link, TL_LINK_CONNECTED);
  lone_free (&l);
}
END_TEST

/* But where the peer never knew the view that was handed over, both have gone
 * their ways.
 */
START_TEST (handover_from_elsewhere_is_a_split)
{
  struct tl_status s;

  lone_init (&l);
  make_view (&l.record.view, 3, 7, 6, "b", true);
  make_view (&l.hello.view, 5, 9, 8, "b", true);
  past (4, 8);
  past (3, 10);
  past (2, 11);
  lone_start (&l);
  lone_hello (&l);
  tl_core_status (l.core, 1000000, &s);
  ck_assert_int_eq (s.link, TL_LINK_STANDALONE);
  lone_free (&l);

  lone_init (&l);
  make_view (&l.record.view, 5, 9, 8, "a", false);
  make_view (&l.hello.view, 3, 7, 6, "a", true);
  l.hello.role = TL_SECONDARY;
  lone_start (&l);
  lone_hello (&l);
  tl_core_status (l.core, 1000000, &s);
  ck_assert_int_eq (s.link, TL_LINK_STANDALONE);
  lone_free (&l);
}
END_TEST

/* A node has stored that its memory is none of a member, and the arbiter has
 * let its partner go on from another view.  What it has is not held against
 * that.
 */
START_TEST (data_of_no_member_is_no_split)
{
  struct tl_status s;

  for (unsigned i = 0; i < 4; i++) {
    bool ours = i & 1, waived = i & 2;

    lone_init (&l);
    l.config.arbiter = true;
    l.hello.arbiter = 1;
    make_view (ours ? &l.record.view : &l.hello.view, 10, 10, 9, "a", true);
    make_view (ours ? &l.hello.view : &l.record.view, 12, 12, 11,
               ours ? "b" : "a", false);
    if (ours) {
      l.record.incarnation = 0;
      l.record.n_waived = waived;
      l.record.waived[0] = (struct tl_past){.number = 11, .id = 11};
    } else {
      l.hello.gone = 1;
      l.hello.n_waived = waived;
      l.hello.waived[0] = (struct tl_past){.number = 11, .id = 11};
      l.hello.member = 0;
      l.hello.role = TL_SECONDARY;
    }
    lone_start (&l);
    lone_hello (&l);
    lone_welcome (&l);
    tl_core_status (l.core, 1000000, &s);
    ck_assert_int_eq (s.link, waived ? TL_LINK_CONNECTED : TL_LINK_STANDALONE);
    if (ours && waived)
      ck_assert (
          tl_view_equal (&tl_core_pending (l.core)->view, &l.hello.view));
    lone_free (&l);
  }
}
END_TEST

/* The primary tells a new view, which counts on all that it sent before.  A
 * frame of that has not come: who stores the view now lacks what others may
 * have read.
 */
START_TEST (view_waits_for_what_was_sent)
{
  for (unsigned missing = 0; missing < 2; missing++) {
    struct tl_frame frame = {.type = TL_VIEW, .view = 2, .sequence = missing};
    unsigned char bytes[TL_SMALL_MAX];
    struct tl_view view;

    lone_init (&l);
    tl_view_next (&view, &l.record.view, 9, "b", "a");
    lone_start (&l);
    lone_hello (&l);
    frame.session = lone_welcome (&l);
    frame.payload = (uint32_t)tl_view_encode (&l.record.uuid, &view, bytes);
    lone_give (&l, frame, bytes);
    if (missing)
      ck_assert_ptr_nonnull (lone_sent (&l, TL_BYE));
    else
      ck_assert (tl_view_equal (&tl_core_pending (l.core)->view, &view));
    lone_free (&l);
  }
}
END_TEST

/* The peer lives, and does not answer whether the volume may be created. */
START_TEST (create_is_not_answered)
{
  struct tl_event create = {.type = TL_EV_COMMAND,
                            .command = {.command = TL_CMD_CREATE, .token = 1}};
  struct tl_event time = {.type = TL_EV_TIME};
  struct tl_frame pong = {.type = TL_PONG};

  lone_init (&l);
  create.command.uuid = l.record.uuid;
  l.kept.data = l.hello.data = TL_EMPTY;
  l.hello.role = TL_SECONDARY;
  l.hello.member = 0;
  memset (&l.record.view, 0, sizeof l.record.view);
  memset (&l.record.uuid, 0, sizeof l.record.uuid);
  l.hello.view = l.record.view;
  l.hello.uuid = l.record.uuid;
  lone_start (&l);
  lone_hello (&l);
  pong.session = lone_welcome (&l);
  lone_step (&l, &create);
  ck_assert (lone_sent (&l, TL_VIEW)->frame.flags & TL_CREATE);
  for (unsigned i = 0; i < 19; i++) {
    l.now += l.config.deadline / 10;
    lone_give (&l, pong, NULL);
    lone_step (&l, &time);
  }
  ck_assert_ptr_nonnull (lone_sent (&l, TL_BYE));
  lone_free (&l);
}
END_TEST

/* Somebody of another volume calls beside the session, under the partner's
 * name: that is no reason to be StandAlone, or to let data be given up.
 */
START_TEST (stranger_beside_a_session)
{
  struct tl_status s;

  lone_init (&l);
  lone_start (&l);
  lone_hello (&l);
  lone_welcome (&l);
  l.hello.uuid.bytes[0]++;
  l.conn = 2;
  lone_hello (&l);
  ck_assert_uint_eq (lone_sent (&l, TL_BYE)->conn, 2);
  tl_core_status (l.core, 1000000, &s);
  ck_assert (s.peer_known && s.link == TL_LINK_CONNECTED);
  lone_free (&l);
}
END_TEST

/* ---- Views that come in the middle of something else ---- */

static uint64_t session;

static void
meet_peer (void)
{
  lone_start (&l);
  lone_hello (&l);
  session = lone_welcome (&l);
}

/* The peer sends VIEW in a frame of TYPE, behind SENT other frames. */
static void
tell (uint8_t type, const struct tl_view *view, uint64_t sent)
{
  struct tl_frame frame = {.type = type, .session = session, .sequence = sent};
  unsigned char bytes[TL_SMALL_MAX];

  frame.payload = (uint32_t)tl_view_encode (&l.record.uuid, view, bytes);
  lone_give (&l, frame, bytes);
}

static void
begin_resync (uint64_t view)
{
  struct tl_frame frame = {
      .type = TL_SYNC_BEGIN, .session = session, .sequence = 1, .view = view};

  lone_give (&l, frame, NULL);
}

static void
store (void)
{
  lone_step (&l, &(struct tl_event){.type = TL_EV_STORED, .stored.ok = true});
}

/* V5: the primary removes a member from the view while it resyncs it. */
START_TEST (removed_target_is_inconsistent)
{
  struct tl_view alone;

  make_view (&alone, 2, 6, 5, "b", false);
  for (unsigned view_first = 0; view_first < 2; view_first++) {
    lone_init (&l);
    meet_peer ();
    if (view_first) {
      tell (TL_VIEW, &alone, 0);
      begin_resync (2);
    } else {
      begin_resync (1);
      ck_assert_uint_eq (l.kept.data, TL_COMPLETE);
      tell (TL_VIEW, &alone, 1);
    }
    ck_assert_uint_eq (l.kept.data, TL_INCONSISTENT);
    store ();
    lone_free (&l);
  }
}
END_TEST

START_TEST (handover_names_the_giver)
{
  struct tl_view alone;

  lone_init (&l);
  meet_peer ();
  make_view (&alone, 2, 6, 5, "a", false);
  tell (TL_HANDOVER, &alone, 0);
  ck_assert_ptr_nonnull (lone_sent (&l, TL_BYE));
  lone_free (&l);
}
END_TEST

START_TEST (handover_ends_a_resync)
{
  struct tl_status s;
  struct tl_view view;

  lone_init (&l);
  meet_peer ();
  begin_resync (1);
  make_view (&view, 2, 6, 5, "a", true);
  tell (TL_HANDOVER, &view, 1);
  store ();
  tl_core_status (l.core, l.now, &s);
  ck_assert_int_eq (s.role, TL_PRIMARY);
  ck_assert_int_eq (s.link, TL_LINK_CONNECTED);
  lone_free (&l);
}
END_TEST

/* V3a: the hello says that the peer is a member, its bitmap that it is none. */
START_TEST (member_is_not_gone)
{
  struct tl_frame frame = {.type = TL_BITMAP, .flags = TL_GONE, .view = 1};
  unsigned char bytes[TL_SMALL_MAX];
  struct tl_status s;

  lone_init (&l);
  strcpy (l.record.view.primary, "a");
  l.hello.view = l.record.view;
  l.hello.role = TL_SECONDARY;
  meet_peer ();
  frame.session = session;
  frame.payload = (uint32_t)tl_runs_encode (NULL, 0, bytes);
  lone_give (&l, frame, bytes);
  tl_core_status (l.core, l.now, &s);
  ck_assert_uint_eq (s.copies, 2);
  lone_free (&l);
}
END_TEST

/* The peer has gone on by force and calls again, while its old session stands.
 */
START_TEST (discard_ends_the_session)
{
  struct tl_event discard = {
      .type = TL_EV_COMMAND,
      .command = {.command = TL_CMD_DISCARD, .token = 1}};
  struct tl_status s;

  lone_init (&l);
  make_view (&l.record.view, 2, 6, 5, "a", false);
  l.hello.role = TL_SECONDARY;
  meet_peer ();
  make_view (&l.hello.view, 2, 7, 5, "b", false);
  l.hello.role = TL_PRIMARY;
  l.conn = 2;
  lone_hello (&l);
  lone_step (&l, &discard);
  ck_assert_uint_eq (lone_sent (&l, TL_BYE)->conn, 1);
  store ();
  tl_core_status (l.core, l.now, &s);
  ck_assert_int_eq (s.disk, TL_DISK_EMPTY);
  ck_assert_int_eq (s.link, TL_LINK_CONNECTING);
  lone_free (&l);
}
END_TEST

UNIT_MAIN ("meet", discard_ends_the_session, removed_target_is_inconsistent,
           handover_names_the_giver, handover_ends_a_resync, member_is_not_gone,
           stranger_beside_a_session, view_waits_for_what_was_sent,
           create_is_not_answered, own_handover_counts_for_nothing,
           handover_of_the_peer_counts_for_nothing,
           handover_from_elsewhere_is_a_split, data_of_no_member_is_no_split)
