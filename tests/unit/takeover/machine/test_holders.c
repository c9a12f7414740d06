/* What keeps a pool busy, in a fake /proc and /sys. */
#include "machine/here.h"
#include "tree.h"

#include <sys/syscall.h>

#define MOUNTS                                                                 \
  "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"                                       \
  "2 1 0:42 / /tank rw shared:2 - zfs tank rw\n"                               \
  "3 2 0:43 / /tank/my\\040data rw - zfs tank/data rw\n"                       \
  "4 1 0:44 / /tank2 rw - zfs tank2 rw\n"                                      \
  "5 2 0:45 / /tank/.zfs/snapshot/1 rw - zfs tank@1 rw\n"
#define SESSION "0::/user.slice/user-0.slice/session-1.scope\n"
#define COMMAND(text) put_bytes ("/proc/812/cmdline", text, sizeof (text))

static unsigned pauses;
static void (*in_pause) (void);

/* The linker's --wrap saves the three seconds of each search. */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __wrap_machine_sleep (int time);
void
__wrap_machine_sleep (int time)
{
  pauses += (unsigned)time;
  if (in_pause)
    in_pause ();
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void
put_bytes (const char *name, const char *bytes, size_t size)
{
  FILE *file = fopen (place_for (name), "w");

  ck_assert (file && fwrite (bytes, size, 1, file) == 1 && fclose (file) == 0);
}

static const char *
holder (void)
{
  static char who[256];
  bool held = machine_pool_holder ("tank", who);

  ck_assert (held == (who[0] != '\0'));
  return who;
}

#define HOLDER(clause) ck_assert_str_eq (holder (), clause)

static void
begin (const char *root)
{
  setenv ("TWINLOG_SYSROOT", unit_path (root), 1);
  here.options.volume = "v";
  pauses = 0;
  in_pause = NULL;
  put ("/proc/self/mountinfo", MOUNTS);
  put_link ("/proc/self/ns/mnt", "mnt:[1]");
  put_link ("/proc/812/ns/mnt", "mnt:[1]");
  put_link ("/proc/812/root", "/");
  put_link ("/proc/812/cwd", "/tank2");
  put ("/proc/812/comm", "bash\n");
  put ("/proc/812/cgroup", SESSION);
  put_link ("/dev/zvol/tank/a/vm", "../../../zd16");
  put_link ("/dev/zvol/tank2/vm", "../../zd160");
  HOLDER ("");
  ck_assert_uint_eq (pauses, 0);
}

START_TEST (files)
{
  begin ("files");
  put ("/proc/812/maps", "1-2 r-xp 0 00:2c 7   /tank2/a\n3-4 rw-p 0 00:00 0\n");
  HOLDER ("");
  put ("/proc/812/maps", "1-2 r-xp 0 00:2a 7   /tank/a b\n");
  HOLDER ("process 812 (bash) uses /tank/a b");
  ck_assert_uint_eq (pauses, 3000);
  put ("/proc/812/maps", "");
  put_link ("/proc/812/fd/3", "/tank/hidden");
  put ("/proc/812/fdinfo/3", "pos:\t0\nmnt_id:\t1\n");
  HOLDER ("");
  put ("/proc/812/fdinfo/3", "pos:\t0\nmnt_id:\t2\n");
  HOLDER ("process 812 (bash) uses /tank/hidden");
  put_link ("/proc/812/fd/3", "/dev/zd16");
  HOLDER ("process 812 (bash) uses the zvol tank/a/vm");
  put_link ("/proc/812/fd/3", "/dev/zd160");
  put_link ("/proc/812/cwd", "/tank/my data");
  HOLDER ("process 812 (bash) uses /tank/my data");
  put_link ("/proc/812/ns/mnt", "mnt:[2]");
  put ("/proc/812/mountinfo", "9 8 0:43 / /data rw - zfs tank/data rw\n");
  HOLDER ("");
  put_link ("/proc/812/cwd", "/data");
  HOLDER ("process 812 (bash) uses /data");
}
END_TEST

static void
hand_over (void)
{
  ck_assert_int_eq (rename (host_path ("/proc/812"), host_path ("/proc/813")),
                    0);
  in_pause = NULL;
}

START_TEST (short_lived)
{
  begin ("short");
  put_link ("/proc/812/root", "/tank/jail");
  HOLDER ("process 812 (bash) uses /tank/jail");
  in_pause = hand_over;
  HOLDER ("");
}
END_TEST

START_TEST (replication)
{
  char reading[32];

  begin ("replication");
  put ("/proc/812/comm", "zfs\n");
  COMMAND ("zfs\0list\0tank");
  HOLDER ("");
  COMMAND ("zfs\0send\0tank2@1");
  HOLDER ("");
  COMMAND ("/sbin/zfs\0send\0-i\0tank/big@0\0tank/big@1");
  HOLDER ("process 812 (zfs send) reads tank/big@1");
  COMMAND ("zfs\0recv\0-d\0tank");
  HOLDER ("process 812 (zfs recv) writes tank");
  snprintf (reading, sizeof reading, "%d 0x0\n", SYS_read);
  put ("/proc/812/syscall", reading);
  HOLDER ("");
}
END_TEST

START_TEST (kernel)
{
  begin ("kernel");
  put ("/proc/swaps", "Filename\n/dev/zd160  partition\n");
  put ("/sys/block/loop0/loop/backing_file", "/tank2/image\n");
  HOLDER ("");
  put ("/sys/block/loop0/loop/backing_file", "/tank/image\n");
  HOLDER ("loop0 uses /tank/image");
  put ("/proc/swaps", "Filename\n/dev/zd16  partition\n");
  HOLDER ("swap uses the zvol tank/a/vm");
  put ("/sys/class/block/zd16/holders/dm-3", "");
  HOLDER ("dm-3 uses the zvol tank/a/vm");
  put ("/proc/self/mountinfo",
       MOUNTS "6 1 230:16 / /x rw - xfs /dev/zd16 rw\n");
  HOLDER ("/x is mounted from the zvol tank/a/vm");
  put ("/proc/self/mountinfo", MOUNTS "6 2 0:50 / /tank/n rw - nfs s:/n rw\n");
  put_link ("/proc/812/cwd", "/tank/n");
  HOLDER ("/tank/n is mounted from s:/n inside a dataset");
}
END_TEST

START_TEST (log_device)
{
  begin ("log");
  snprintf (here.log_device, sizeof here.log_device, "%s",
            host_path ("/dev/disk/by-id/twinlog-v"));
  put_link ("/dev/disk/by-id/twinlog-v", "../../nbd100");
  put ("/dev/nbd100", "");
  put ("/dev/nbd100p2", "");
  put ("/dev/nbd1000", "");
  put_link ("/proc/812/fd/3", "/dev/nbd1000");
  HOLDER ("");
  put ("/sys/class/block/nbd100p2/holders/dm-3", "");
  HOLDER ("dm-3 uses the log device /dev/nbd100p2");
  unlink (host_path ("/sys/class/block/nbd100p2/holders/dm-3"));
  put_link ("/proc/812/fd/3", "/dev/nbd100");
  HOLDER ("process 812 (bash) uses the log device /dev/nbd100");

  here.plain_device = true;
  snprintf (here.log_device, sizeof here.log_device, "%s",
            host_path ("/dev/nbd1000"));
  HOLDER ("");
  put_link ("/proc/812/fd/3", "/dev/nbd1000");
  HOLDER ("process 812 (bash) uses the log device /dev/nbd1000");
  put ("/proc/812/comm", "(udev-worker)\n");
  HOLDER ("");
  here.plain_device = false;
}
END_TEST

/* udev has the zvols open until it has settled. */
START_TEST (export_beside_udev)
{
  begin ("export");
  put ("/bin/zpool", "#!/bin/sh\ntest -e \"$TWINLOG_SYSROOT/settled\"\n");
  put ("/bin/udevadm", "#!/bin/sh\n: >\"$TWINLOG_SYSROOT/settled\"\n");
  chmod (host_path ("/bin/zpool"), 0700);
  chmod (host_path ("/bin/udevadm"), 0700);
  setenv ("PATH", host_path ("/bin"), 1);
  ck_assert_int_eq (machine_export ("plain", false, -1).status, 1);
  ck_assert_int_eq (machine_export ("tank", false, -1).status, 0);
}
END_TEST

/* job.service is part of the added timer, and a\x2db.service is bound to it. */
static void
add_units (const char *added)
{
  put ("/run/systemd/system/x", "");
  put ("/added", added);
  put ("/bin/systemctl",
       "#!/bin/sh\n"
       "read -r added <\"$TWINLOG_SYSROOT/added\" || exit 1\n"
       "case \"$*\" in\n"
       "  *Wants*) echo twinlog-nfs@v.service $added ;;\n"
       "  *Before*) for _ in x $added; do printf 'Job=\\n\\n'; done ;;\n"
       "  *job.timer*) echo; echo job.service ;;\n"
       "  *job.service*) printf '%s\\n' '\"a\\\\x2db.service\" job.timer' ;;\n"
       "esac\n");
  chmod (host_path ("/bin/systemctl"), 0700);
  setenv ("PATH", host_path ("/bin"), 1);
}

static bool
counts (const char *groups)
{
  put ("/proc/812/cgroup", groups);
  return holder ()[0];
}

START_TEST (stopped_by_the_move)
{
  begin ("units");
  put_link ("/proc/812/cwd", "/tank");
  ck_assert (!counts ("0::/system.slice/x.slice/twinlog-nfs@v.service\n"));
  add_units ("job.timer\n");
  ck_assert (!counts ("0::/system.slice/job.service\n"));
  ck_assert (!counts ("0::/system.slice/a\\x2db.service/child\n"));
  ck_assert (counts ("0::/machine.slice/guest.scope\n"));
  put ("/sys/class/block/zd16/holders/dm-3", "");
  ck_assert (counts ("0::/system.slice/job.service\n"));
  add_units ("guests.service\n");
  ck_assert (!counts ("0::/system.slice/guests.service\n"));
  ck_assert (!counts ("0::/machine.slice/guest.scope\n"));
  ck_assert (counts ("0::/system.slice/job.service\n"));
  ck_assert (counts (SESSION));
  add_units ("");
  ck_assert (!counts (SESSION));
}
END_TEST

UNIT_MAIN ("holders", files, short_lived, replication, kernel, log_device,
           export_beside_udev, stopped_by_the_move)
