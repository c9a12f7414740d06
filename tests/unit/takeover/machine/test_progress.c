/* What Linux shows of the progress of a pool, and of nfsd. */
#include "machine/machine.h"
#include "tree.h"

#include <arpa/inet.h>
#include <sys/stat.h>
#include <unistd.h>

static void
begin (void)
{
  setenv ("TWINLOG_SYSROOT", unit_path ("."), 1);
  put ("/proc/2/task/2/children", "7 8 9 10 ");
  put ("/proc/7/comm", "nfsd\n");
  put ("/proc/7/schedstat", "5 6 1\n");
  put ("/proc/8/comm", "txg_sync\n");
  put ("/proc/8/schedstat", "1000 2000 1\n");
  put ("/proc/9/comm", "z_wr_iss_0\n");
  put ("/proc/9/schedstat", "4000 0 1\n");
}

START_TEST (pending_group)
{
  static const struct {
    const char *history;
    enum tl_fact kept;
    uint64_t txg;
  } all[] = {{"txg birth state\n", TL_NO, 0},
             {"txg birth state\n5 1 C\n6 2 O\n", TL_YES, 0},
             {"4 1 W\n5 1 C\n6 2 S\n7 2 Q\n8 3 O\n", TL_YES, 6},
             {"5 1 C\n6 2 Q\n7 3 O\n", TL_YES, 6}};
  uint64_t txg;

  begin ();
  ck_assert_int_eq (machine_pending_txg ("other", &txg), TL_UNKNOWN);
  for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
    put ("/proc/spl/kstat/zfs/my tank/txgs", all[i].history);
    ck_assert_int_eq (machine_pending_txg ("my tank", &txg), all[i].kept);
    ck_assert_uint_eq (txg, all[i].txg);
  }
}
END_TEST

START_TEST (work_of_the_disks)
{
  struct tl_pool_work work = {0};
  struct pool_device devices[] = {{.needed = true}, {.needed = true}};

  begin ();
  snprintf (devices[0].path, DISK_PATH_SIZE, "%s", host_path ("/one"));
  snprintf (devices[1].path, DISK_PATH_SIZE, "%s", host_path ("/nvme0n1p1"));
  ck_assert (!machine_pool_work (devices, 2, work.awaited).known);
  put ("/one", "");
  put ("/sys/class/block/one-file/stat", "  1 2 3 4 5 6 7 8 9 10 11 12 13\n");
  work = machine_pool_work (devices, 2, work.awaited);
  ck_assert (work.known && work.disks == 1 && work.reads == 1 + 12 &&
             work.writes == 5 && work.sectors == 7 && work.cpu == 7);
  put ("/nvme0n1p1", "");
  put ("/sys/class/block/nvme0n1p1-file/stat", "0 0 0 0 0 0 0 0 0 0 0 0 0\n");
  ck_assert (!machine_pool_work (devices, 2, work.awaited).known);

  put ("/sys/class/block/nvme0c0n1/stat", "100\n");
  put ("/sys/class/block/nvme0c1n1/stat", "200\n");
  put ("/sys/class/block/nvme0c1n11/stat", "400\n");
  put ("/sys/class/block/one-file/inflight", "       3        0\n");
  work = machine_pool_work (devices, 2, work.awaited);
  ck_assert (work.known && work.reads == 313 && work.awaited.number == 0);

  /* A disk that works yields to one that does not. */
  put ("/sys/class/block/one-file/inflight", "       0        1\n");
  put ("/sys/class/block/nvme0c0n1/inflight", "       0        1\n");
  for (unsigned i = 0; i < 4; i++) {
    put ("/sys/class/block/one-file/stat", i % 2 ? "1\n" : "2\n");
    work = machine_pool_work (devices, 2, work.awaited);
    ck_assert_uint_eq (work.awaited.number, i == 0 ? 1 : 2);
  }
}
END_TEST

static void
await_answer (unsigned port, enum tl_fact answers)
{
  while (machine_call_nfs (port).answers != answers)
    machine_sleep (5);
}

static void
expect_call (int client, uint32_t version)
{
  uint32_t call[11];

  ck_assert (recv (client, call, sizeof call, MSG_WAITALL) == sizeof call);
  ck_assert (ntohl (call[0]) == 0x80000028 && ntohl (call[4]) == 100003 &&
             ntohl (call[5]) == version && call[6] == 0);
}

START_TEST (calls_of_nfsd)
{
  const uint32_t only_v3[] = {htonl (0x80000020), 0,         htonl (1), 0, 0, 0,
                              htonl (2),          htonl (3), htonl (3)};
  struct sockaddr_in at = {.sin_family = AF_INET,
                           .sin_addr = {htonl (INADDR_LOOPBACK)}};
  int server = socket (AF_INET, SOCK_STREAM, 0), client;
  socklen_t length = sizeof at;
  unsigned port;

  if (geteuid () != 0)
    return; /* the call comes from a privileged port */
  begin ();
  ck_assert (bind (server, (struct sockaddr *)&at, length) == 0 &&
             getsockname (server, (struct sockaddr *)&at, &length) == 0);
  port = ntohs (at.sin_port);
  for (unsigned i = 0; i < 3; i++)
    ck_assert_int_eq (machine_call_nfs (port).answers, TL_UNKNOWN);
  ck_assert_int_eq (listen (server, 1), 0);
  await_answer (port, TL_NO);
  ck_assert_uint_eq (machine_call_nfs (port).runs, 5 + 6);

  client = accept (server, NULL, NULL);
  expect_call (client, 4);
  ck_assert (write (client, only_v3, sizeof only_v3) == sizeof only_v3);
  await_answer (port, TL_YES);
  expect_call (client, 3);
  await_answer (port, TL_NO);
  close (server);
  close (client);
  await_answer (port, TL_UNKNOWN);
}
END_TEST

UNIT_MAIN ("progress", pending_group, work_of_the_disks, calls_of_nfsd)
