/* When the NFS server expires a silent client. */
#include "unit.h"

#include "serve/rules/expiry.h"

#include <stdlib.h>

enum { SILENT, OTHER, CLIENTS };

static struct tl_expiry expiry;
static struct tl_nfs_server server;
static struct tl_nfs_client clients[CLIENTS];

static void
renew (int i)
{
  clients[i].lease = TL_LEASE_CONFIRMED;
  clients[i].renewed = server.now;
}

static bool
is_due (void)
{
  return tl_expiry_is_due (&expiry, &server, &clients[SILENT]);
}

static void
begin (int64_t lease)
{
  expiry = (struct tl_expiry){0};
  server = (struct tl_nfs_server){1000, lease, true, true, true};
  for (int i = 0; i < CLIENTS; i++)
    clients[i] =
        (struct tl_nfs_client){TL_LEASE_CONFIRMED, server.now, true, TL_NO};
  tl_expiry_note (&expiry, &server, clients, CLIENTS);
}

/* The other client renews with PERIOD, or never.  The second in which the
 * silent one is due, or 0.
 */
static int
pass (int seconds, int period)
{
  for (int second = 1; second <= seconds; second++) {
    server.now++;
    if (period && second % period == 0)
      renew (OTHER);
    for (int i = 0; i < CLIENTS; i++)
      if (server.now - clients[i].renewed > server.lease)
        clients[i].lease = TL_LEASE_COURTESY;
    tl_expiry_note (&expiry, &server, clients, CLIENTS);
    if (is_due ())
      return second;
  }
  return 0;
}

START_TEST (after_nine_leases)
{
  begin (10);
  ck_assert_int_eq (pass (999, 1), 90);
  renew (SILENT);
  ck_assert_int_eq (pass (999, 7), 91);
  begin (90);
  ck_assert_int_eq (pass (999, 60), 840);
}
END_TEST

START_TEST (holder_is_kept)
{
  const enum tl_fact holdings[] = {TL_YES, TL_UNKNOWN};

  for (size_t i = 0; i < sizeof holdings / sizeof *holdings; i++) {
    begin (10);
    clients[SILENT].holds = holdings[i];
    ck_assert (!tl_expiry_is_spared (&clients[SILENT]));
    ck_assert_int_eq (pass (9999, 1), 0);
    ck_assert (tl_expiry_is_spared (&clients[SILENT]));
  }
}
END_TEST

START_TEST (server_cut_off)
{
  begin (10);
  ck_assert_int_eq (pass (89, 1), 0);
  ck_assert_int_eq (pass (999, 0), 0);
  ck_assert_int_eq (pass (999, 1), 91);
}
END_TEST

START_TEST (server_stands_still)
{
  begin (10);
  ck_assert_int_eq (pass (999, 1), 90);
  server.now += 21;
  ck_assert (!is_due ());
  ck_assert_int_eq (pass (999, 1), 91);
}
END_TEST

START_TEST (no_evidence)
{
  begin (10);
  clients[OTHER].remote = false;
  ck_assert_int_eq (pass (999, 1), 0);
  begin (10);
  ck_assert_int_eq (pass (89, 1), 0);
  clients[OTHER] =
      (struct tl_nfs_client){TL_LEASE_UNKNOWN, ++server.now, true, TL_NO};
  ck_assert_int_eq (pass (999, 0), 0);
  begin (0);
  ck_assert_int_eq (pass (999, 1), 0);
}
END_TEST

/* The kernel renews a lease only when the client's last request has ended. */
START_TEST (client_returns)
{
  begin (10);
  ck_assert_int_eq (pass (999, 1), 90);
  clients[SILENT].lease = TL_LEASE_CONFIRMED;
  ck_assert (!is_due ());
  clients[SILENT].lease = TL_LEASE_UNKNOWN;
  ck_assert (!is_due ());
}
END_TEST

START_TEST (server_not_ready)
{
  bool *const facts[] = {&server.grace_ended, &server.has_address,
                         &server.records_on_pool};

  for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
    begin (10);
    ck_assert_int_eq (pass (999, 1), 90);
    *facts[i] = false;
    ck_assert (!is_due ());
    ck_assert_int_eq (pass (5, 1), 0);
    *facts[i] = true;
    ck_assert_int_eq (pass (999, 1),
                      facts[i] == &server.records_on_pool ? 1 : 91);
  }
}
END_TEST

/* A client that needs up to a minute longer than another survives them all. */
START_TEST (random_outages)
{
  unsigned seed = 1;

  begin (10);
  for (int round = 0; round < 2000; round++) {
    int outage = rand_r (&seed) % 200, period = 1 + rand_r (&seed) % 7;

    if (rand_r (&seed) % 2)
      server.now += outage;
    else
      ck_assert_int_eq (pass (outage, 0), 0);
    ck_assert_int_eq (pass (rand_r (&seed) % 61, period), 0);
    renew (SILENT);
  }
  ck_assert_int_ne (pass (91, 1), 0);
}
END_TEST

UNIT_MAIN ("expiry", after_nine_leases, holder_is_kept, server_cut_off,
           server_stands_still, no_evidence, client_returns, server_not_ready,
           random_outages)
