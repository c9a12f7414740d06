/* A peer that says what it should not, whenever it wants to.  It follows the
 * protocol for as long as chance lets it, so that it comes everywhere, and then
 * sends a well-formed frame that makes no sense there, while clients,
 * operators, state file and arbiter do as they please.  The node stays up, and
 * answers every client and operator in the end.
 *
 * A failure names the number of the life, which is its seed.  Others than usual
 * begin with TWINLOG_FIRST_SEED.
 */
#include "strange/strange.h"

#include "unit.h"

enum { LIVES = 100, STEPS = 2000 };

struct life life;
static bool has_keys;

/* Mostly what the node admits, so that it gets beyond the handshake. */
static struct tl_proof
some_proof (void)
{
  if (!has_keys)
    return proof_of (0);
  if (percent (30))
    return proof_of ((unsigned)below (4));
  if (life.pin.plain)
    return proof_of (3);
  return proof_of (strcmp (life.pin.key, OTHER_KEY) == 0 ? 2 : 1);
}

/* OURS: the core has dialled. */
static void
connects (bool ours)
{
  static uint32_t ids;
  struct conn *conn = &life.conns[below (CONNS)];
  struct tl_event event = {.type = TL_EV_CONNECTED,
                           .connected = {++ids, ours, some_proof ()}};

  if (ours)
    life.dialling = false;
  if (conn->id != 0) {
    event = (struct tl_event){.type = TL_EV_CLOSED, .closed = {0, "refused"}};
    if (ours)
      happens (event);
    return;
  }
  *conn =
      (struct conn){.id = ids, .dialled = ours, .proof = event.connected.proof};
  happens (event);
  if (!ours && conn->id != 0)
    peer_greets (conn);
}

static void
disconnects (struct conn *conn)
{
  struct tl_event event = {.type = TL_EV_CLOSED,
                           .closed = {conn->id, "connection closed by peer"}};

  conn->id = 0;
  happens (event);
}

static void
asks (struct client *client)
{
  struct tl_request *r = &client->request;
  struct lone *l = &life.lone;

  if (client->waits)
    return;
  memset (r, 0, sizeof *r);
  r->op = (enum tl_op)below (TL_OP_FLUSH + 1);
  r->offset = below (l->config.size - TL_PAYLOAD_MAX);
  r->length = (uint32_t)(1 + below (percent (80) ? 8192 : TL_PAYLOAD_MAX));
  r->epoch = tl_core_epoch (l->core) - percent (5);
  r->began = percent (10) ? l->now - below (l->config.deadline * 2) : 0;
  client->waits = true;
  if (r->op == TL_OP_WRITE)
    tl_map_set (&l->allocated, tl_block_first (r->offset),
                tl_block_count (r->offset, r->length));
  happens ((struct tl_event){.type = TL_EV_REQUEST, .request = r});
}

static void
operates (void)
{
  struct tl_event event = {.type = TL_EV_COMMAND};
  struct tl_operation *command = &event.command;

  command->token = 1 + below (63);
  if (life.commands >> command->token & 1)
    return;
  life.commands |= UINT64_C (1) << command->token;
  command->command = (enum tl_command)below (TL_CMD_VERIFY + 1);
  command->flags = (unsigned)below (2 * TL_RESTORED);
  command->clients = (unsigned)below (2);
  command->uuid = life.lone.record.uuid;
  happens (event);
}

static void
stored (void)
{
  life.storing = false;
  happens ((struct tl_event){.type = TL_EV_STORED,
                             .stored = {!percent (10), "no space left"}});
}

static void
arbitrates (void)
{
  struct tl_event event = {.type = TL_EV_ANSWER};

  life.asking = false;
  event.answer.result = percent (60)
                            ? TL_ANSWER_DONE
                            : (enum tl_answer)below (TL_ANSWER_UNKNOWN + 1);
  event.answer.known = percent (90);
  event.answer.uuid = life.lone.record.uuid;
  do /* the shell takes no other for an answer */
    event.answer.view = some_view ();
  while (!tl_view_valid (&event.answer.view));
  event.answer.reason = percent (50) ? "no answer" : NULL;
  happens (event);
}

/* The moment is taken, or durable. */
static void
spools (void)
{
  struct lone *l = &life.lone;
  struct tl_event event = {.type = TL_EV_SPOOLED};

  if (life.moment.id == 0 && tl_core_moment (l->core, l->now, &life.moment))
    return;
  event.spooled.ok = !percent (10);
  event.spooled.moment = life.moment;
  event.spooled.reason = "no space left";
  life.moment.id = 0;
  life.spooling = false;
  happens (event);
}

/* The spool was read, also where the core has cleared the store meanwhile. */
static void
restores (void)
{
  struct tl_event event = {.type = TL_EV_RESTORED};

  life.restoring = false;
  event.moment.id = percent (70) ? life.lone.record.spool : below (2);
  event.moment.view = 1;
  event.moment.closed = percent (50);
  happens (event);
}

static void
anything (void)
{
  struct conn *conn = &life.conns[below (CONNS)];
  uint64_t what = below (1000);

  life.lone.now += below (400) > 0 ? below (1000) : below (1500000);
  if (what < 10)
    connects (false);
  else if (what < 12 && conn->id != 0)
    disconnects (conn);
  else if (what < 150 && conn->id != 0)
    peer_speaks (conn);
  else if (what < 650 && peer_answers ())
    ;
  else if (what < 800)
    asks (&life.clients[below (REQUESTS)]);
  else if (what < 802)
    for (unsigned i = 0; i < REQUESTS; i++)
      asks (&life.clients[i]);
  else if (what < 812)
    operates ();
  else if (what < 850)
    happens ((struct tl_event){.type = TL_EV_BATCH_END});
  else if (what < 900 && life.storing)
    stored ();
  else if (what < 950 && life.asking)
    arbitrates ();
  else if (what < 960 && life.spooling)
    spools ();
  else if (what < 965 && life.restoring)
    restores ();
  else if (what < 980 && life.dialling)
    connects (true);
  else if (what >= 995 && has_keys)
    refuses ((unsigned)below (4));
  else
    happens ((struct tl_event){.type = TL_EV_TIME});
}

/* Its RAM is lost, and there is a spool. */
static void
lose_ram (struct lone *l)
{
  l->kept.data = TL_EMPTY;
  l->config.kept = NULL;
  l->config.kept_map = NULL;
  l->config.incarnation = l->record.incarnation + 1;
  l->config.spool = life.restoring = true;
  l->config.spool_lag = below (3) * l->config.deadline / 2;
  l->record.spool = 5;
}

/* A node that has just been started, with a volume or without. */
static void
begin (uint64_t seed)
{
  static const enum tl_policy policies[] = {TL_POLICY_ERROR, TL_POLICY_FREEZE,
                                            TL_POLICY_CONTINUE};
  struct lone *l = &life.lone;
  struct tl_view *view = &l->record.view;
  bool known;

  memset (&life, 0, sizeof life);
  lone_init (l);
  rng_seed (&life.rng, seed);
  life.errors = (unsigned)below (3) * 5;
  l->config.arbiter = percent (50);
  l->config.policy =
      l->config.arbiter ? TL_POLICY_ARBITER : policies[below (3)];
  l->config.auto_promote = l->config.arbiter && percent (50);
  l->config.reads_local = percent (30);
  l->config.resync_rate = percent (20) ? 1 << 20 : 0;
  known = percent (70);
  if (!known)
    l->kept.data = TL_EMPTY;
  else if (percent (20))
    l->kept.data = below (3);
  if (percent (40))
    lose_ram (l);
  if (l->kept.data != TL_EMPTY)
    tl_map_set (&l->allocated, 0, below (LONE_BLOCKS));
  if (percent (50))
    strcpy (view->primary, "a");
  if (percent (30)) {
    view->n_members = 1;
    strcpy (view->members[0], view->primary);
  }
  has_keys = seed % 2;
  if (has_keys && percent (30))
    strcpy (l->record.pin.key, PEER_KEY);
  else if (has_keys)
    l->record.pin.plain = percent (70);
  l->core = tl_core_new (&l->config, known ? &l->record : NULL);
  ck_assert_ptr_nonnull (l->core);
  happens ((struct tl_event){.type = TL_EV_START});
}

START_TEST (stays_up)
{
  begin ((uint64_t)_i);
  for (unsigned i = 0; i < STEPS; i++)
    anything ();
  happens ((struct tl_event){.type = TL_EV_STOP});
  for (unsigned i = 0; i < REQUESTS; i++)
    ck_assert (!life.clients[i].waits);
  ck_assert_uint_eq (life.commands, 0);
  lone_free (&life.lone);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("strange");
  TCase *tcase = tcase_create ("strange");
  const char *seed = getenv ("TWINLOG_FIRST_SEED");
  int first = seed ? atoi (seed) : 0;

  tcase_set_timeout (tcase, UNIT_TIMEOUT);
  tcase_add_loop_test (tcase, stays_up, first, first + LIVES);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
