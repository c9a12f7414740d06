/* Today's readers open what the agent and the NFS server have stored. */
#include "agent/loss.h"
#include "machine/here.h"
#include "machine/zfs/file_systems.h"
#include "serve/nfs.h"

#include "samples.h" /* last: Check has a macro named fail */

#include <sys/stat.h>

#define STORED_AT 1798000000

static struct agent agent = {.keys.own = 0x9abcdef012345678};
static struct watcher watcher = {.a = &agent};

/* The scratch directory stands for the root. */
static void
enter_machine (void)
{
  setenv ("TWINLOG_SYSROOT", unit_scratch, 1);
  mkdir (unit_path ("var"), 0700);
  mkdir (unit_path ("var/lib"), 0700);
  mkdir (unit_path ("var/lib/twinlog"), 0700);
  here.options.volume = "slog0";
  here.options.timeout = UNIT_TIMEOUT * TL_SECOND_MS;
}

/* ---- The agent's files ---- */

static void
check_pools (const char *sample, bool marked)
{
  const struct pool *pools = agent.pools;
  const struct tl_pool_facts *facts = agent.pool_facts;

  enter_machine ();
  unpack (sample, "var/lib/twinlog/slog0.pools");
  claims_load (&watcher);
  ck_assert_int_eq (watcher.reset_at, 1797000000);
  ck_assert_uint_eq (agent.facts.n_pools, 2);

  ck_assert_uint_eq (pools[0].is.guid, TANK);
  ck_assert_str_eq (pools[0].is.name, "tank");
  ck_assert_uint_eq (pools[0].layout, UINT64_C (12345678901234567890));
  ck_assert_uint_eq (pools[0].n_spares, 2);
  ck_assert_uint_eq (pools[0].spares[0], UINT64_C (18000000000000000001));
  ck_assert_uint_eq (pools[0].spares[1], 42);
  ck_assert_uint_eq (facts[0].memory.claim, 12);
  ck_assert_int_eq (facts[0].memory.marked, marked);

  ck_assert_uint_eq (pools[1].is.guid, SECOND_POOL);
  ck_assert_str_eq (pools[1].is.name, "two words");
  ck_assert_uint_eq (pools[1].layout, 7);
  ck_assert_uint_eq (pools[1].n_spares, 0);
  ck_assert_uint_eq (facts[1].memory.claim, 0);
  ck_assert (!facts[1].memory.marked);
}

START_TEST (pools_file)
{
  check_pools ("pools", false);
}
END_TEST

START_TEST (pools_file_with_mark)
{
  check_pools ("pools-marked", true);
}
END_TEST

START_TEST (imported_txg)
{
  enter_machine ();
  unpack ("txg", "var/lib/twinlog/slog0.17293822569102704641.txg");
  ck_assert_int_eq (pools_add (&agent, TANK, "tank"), 0);
  ck_assert_uint_eq (pool_load_txg (&agent, 0), 5000000001);
}
END_TEST

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
int64_t __wrap_machine_calendar (void);
int64_t __wrap_machine_now (void);

int64_t
__wrap_machine_calendar (void)
{
  return STORED_AT + 600;
}

int64_t
__wrap_machine_now (void)
{
  return 1000;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* It had 7199.5 seconds left, and each recall takes one more second off. */
START_TEST (maintenance_order)
{
  const struct tl_maintenance *order = &agent.facts.memory.maintenance;

  enter_machine ();
  unpack ("maintenance", "var/lib/twinlog/slog0.maintenance");
  maintenance_look (&watcher);
  ck_assert_uint_eq (order->number, 117833728004711);
  ck_assert (!tl_maintenance_is_off (order->number));
  ck_assert_uint_eq (tl_maintenance_left (order), 7199500 - 601000);
}
END_TEST

static void
check_loss (enum record record, const char *name)
{
  const char *path = unpack ("loss", name);
  char text[LOSS_SIZE];

  ck_assert (loss_read (record, text));
  ck_assert_str_eq (text, "found at 2026-12-23T04:26:40Z: ZFS has ended the "
                          "replay of tank/data early, so its last synchronous "
                          "writes are lost; see the kernel's log");
  ck_assert_int_eq (unlink (path), 0);
}

START_TEST (loss_records)
{
  enter_machine ();
  check_loss (RECORD_LOSS, "var/lib/twinlog/slog0.loss");
  check_loss (RECORD_PEER_LOSS, "var/lib/twinlog/slog0.peer-loss");
}
END_TEST

/* ---- The pool's properties ---- */

static void
use_stand_in (void)
{
  char path[2 * PATH_MAX];

  enter_machine ();
  snprintf (path, sizeof path, SAMPLES "/../bin:%s", getenv ("PATH"));
  setenv ("PATH", path, 1);
}

START_TEST (mount_properties)
{
  static const enum tl_mount_note notes[] = {TL_MOUNT_UNNOTED, TL_MOUNT_NO,
                                             TL_MOUNT_YES, TL_MOUNT_READONLY};
  static const char *const names[] = {"tank", "tank/hidden", "tank/manual",
                                      "tank/replica"};
  struct file_systems all;

  use_stand_in ();
  ck_assert_int_eq (file_systems_list ("tank", here.options.timeout, &all), 0);
  ck_assert_uint_eq (all.known, 5000000002);
  ck_assert_uint_eq (all.n, 4);
  for (unsigned i = 0; i < 4; i++) {
    ck_assert_str_eq (all.at[i].name, names[i]);
    ck_assert_int_eq (all.at[i].facts.note, notes[i]);
  }
  file_systems_clear (&all);
}
END_TEST

START_TEST (stale_log_property)
{
  struct datasets all;

  use_stand_in ();
  ck_assert (machine_datasets ("tank", &all));
  ck_assert_uint_eq (all.n, 4);
  for (unsigned i = 0; i < all.n; i++)
    ck_assert_int_eq (all.at[i].facts.stale,
                      is (all.at[i].name, "tank/replica"));
  datasets_clear (&all);
}
END_TEST

START_TEST (offline_property)
{
  uint64_t guids[LOGS_MAX];

  use_stand_in ();
  ck_assert_int_eq (machine_noted_logs ("tank", guids), 2);
  ck_assert_uint_eq (guids[0], UINT64_C (18000000000000000002));
  ck_assert_uint_eq (guids[1], 815);
}
END_TEST

/* ---- The directory of serve-nfs= ---- */

/* These keep the readers away from this machine's /run and nfs.conf, and from
 * the check that root owns the directory.
 */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
bool __real_host_line (const char *path, char *line, size_t size);
bool __wrap_host_line (const char *path, char *line, size_t size);
bool __wrap_serve_write (const char *path, const char *format, ...);
const char *__wrap_serve_setting (const char *name, const char *preset);
int __wrap_serve_state_open (const struct serve_config *config);

bool
__wrap_host_line (const char *path, char *line, size_t size)
{
  return __real_host_line (host_is_below (path, SERVE_NFS_RUN) ? "" : path,
                           line, size);
}

bool
__wrap_serve_write (const char *path, const char *format, ...)
{
  return true;
}

const char *
__wrap_serve_setting (const char *name, const char *preset)
{
  return preset;
}

int
__wrap_serve_state_open (const struct serve_config *config)
{
  return open (unit_scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static const struct serve_config *
serving (const char *addresses)
{
  static struct serve_config config;

  enter_machine ();
  ck_assert (serve_list_parse (&config.addresses, addresses));
  return &config;
}

/* The grace period must cover the recorded lease, not the default of 90. */
START_TEST (nfs_times)
{
  const struct serve_config *config = serving ("192.0.2.10/24 eth0");

  unpack ("nfs/times", "times");
  ck_assert_int_eq (nfs_times_choose (config).grace, 120);
  unpack ("nfs/times-upgraded", "times");
  ck_assert_int_eq (nfs_times_choose (config).grace, 120);
}
END_TEST

/* Any one of the recorded addresses keeps the name. */
START_TEST (nfs_name)
{
  static const char *const addresses[] = {
      "192.0.2.99/24 eth0, 192.0.2.10/24 eth0", "192.0.2.11/24 eth0",
      "2001:db8::10/64 eth1"};
  char name[HOST_NAME_MAX + 1];

  for (int i = 0; i < UNIT_COUNT (addresses); i++) {
    unpack ("nfs/name", "name");
    nfs_name_choose (serving (addresses[i]), name);
    ck_assert_str_eq (name, "twinlog-192.0.2.10");
  }
}
END_TEST

START_TEST (nfs_hosts)
{
  json_auto_t *known =
      json_pack ("{s:{s:b, s:b}, s:{s:b}}", "render1.example", "192.0.2.7",
                 true, "2001:db8::7", true, "db2", "192.0.2.8", true);
  struct nfs_hosts hosts;

  unpack ("nfs/hosts", "hosts");
  hosts = nfs_hosts_look_up (serving ("192.0.2.10/24 eth0"), true);
  ck_assert (json_equal (hosts.known, known));
  nfs_hosts_clear (&hosts);
}
END_TEST

/* Until its clients are tickled, an address lists its recorded connections.
 * The order here is not that of the sample.
 */
START_TEST (nfs_connections)
{
  const struct serve_config *config =
      serving ("2001:db8::10/64 eth1, 192.0.2.11/24 eth0, 192.0.2.10/24 eth0");
  struct nfs_tickles tickles = {.addresses = config->addresses};
  int state = serve_state_open (config);
  char *text;

  unpack ("nfs/connections", "connections");
  text = nfs_list_connections (&tickles, &config->addresses, state);
  ck_assert_str_eq (text, "# 2001:db8::10/64 #\n"
                          "2049 2001:db8::7 702\n"
                          "# 192.0.2.11/24 #\n"
                          "2049 192.0.2.9 703\n"
                          "# 192.0.2.10/24 #\n"
                          "2049 192.0.2.7 700\n"
                          "20048 192.0.2.8 701\n");
  free (text);
  close (state);
}
END_TEST

UNIT_MAIN ("stored-takeover", pools_file, pools_file_with_mark, imported_txg,
           maintenance_order, loss_records, mount_properties,
           stale_log_property, offline_property, nfs_times, nfs_name, nfs_hosts,
           nfs_connections)
