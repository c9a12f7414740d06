/* The facts for serve/rules/lease.h, and their record in the state directory.
 * Earlier releases leave no record.  After one of them, the record names the
 * first machine that was upgraded, until the other machine reads it.
 */
#include "serve/nfs.h"
#include "lib/host.h"
#include "lib/record.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CHOSEN SERVE_NFS_RUN "/times" /* this release has started a server */
#define NLM_MOST 240                  /* seconds */
#define TEXT 96

struct past {
  int64_t lease;       /* 0: unknown */
  char upgraded[TEXT]; /* this machine's name; empty if the peer is upgraded */
};

/* Unlike a host name or a machine id, this differs between two clones.  Any of
 * the interfaces may have given the RECORDED name.
 */
static void
name_machine (const struct serve_config *config, const char *recorded,
              char name[TEXT])
{
  unsigned char bytes[ETH_ALEN];

  host_line ("/proc/sys/kernel/random/boot_id", name, TEXT);
  for (unsigned i = config->addresses.n;
       i-- > 0 && strcmp (name, recorded) != 0;)
    if (serve_find_hardware (&config->addresses.at[i], (char *)bytes))
      snprintf (name, TEXT, "%02x:%02x:%02x:%02x:%02x:%02x", bytes[0], bytes[1],
                bytes[2], bytes[3], bytes[4], bytes[5]);
}

static char *
load (int state)
{
  return record_load (openat (state, NFS_TIMES, O_RDONLY | O_CLOEXEC));
}

static struct past
read_past (const struct serve_config *config, int state)
{
  char *record = load (state), value[TEXT];
  struct past past = {0};

  record_value (record, "lease", value, sizeof value);
  past.lease = strtol (value, NULL, 10);
  record_value (record, "upgraded", value, sizeof value);
  name_machine (config, value, past.upgraded);
  if (record ? strcmp (value, past.upgraded) != 0
             : faccessat (state, NFS_DATABASE, F_OK, 0) == -1)
    past.upgraded[0] = '\0';
  free (record);
  return past;
}

/* Most starts change nothing, and so do not wait for the pool. */
static void
write_past (int state, const struct past *past)
{
  char *before = load (state), text[2 * TEXT];

  snprintf (text, sizeof text, RECORD_FORMAT "lease=%lld\nupgraded=%s\n",
            (long long)past->lease, past->upgraded);
  if (!before || strcmp (before, text) != 0)
    nfs_store (state, NFS_TIMES, text);
  free (before);
}

static struct tl_nfs_times
read_wanted (void)
{
  long lease = strtol (serve_setting ("nfsd lease-time", ""), NULL, 10);
  long grace = strtol (serve_setting ("nfsd grace-time", ""), NULL, 10);

  return (struct tl_nfs_times){lease, grace};
}

struct tl_nfs_times
nfs_times_choose (const struct serve_config *config)
{
  int state = serve_state_open (config);
  struct past past = read_past (config, state);
  struct tl_nfs_times wanted = read_wanted ();
  struct tl_nfs_times times =
      tl_nfs_times (wanted, past.lease, past.upgraded[0]);

  if (times.lease < tl_nfs_times (wanted, past.lease, false).lease)
    tl_log (TL_INFO,
            "the lease is %lld s until the pool has moved, because the "
            "peer may have an earlier release with that grace period",
            (long long)times.lease);
  if (wanted.grace > 0 && times.grace > wanted.grace)
    tl_log (TL_INFO,
            "the grace period is %lld s, because grace-time = %lld in "
            "nfs.conf does not cover the clients' lease",
            (long long)times.grace, (long long)wanted.grace);
  /* Until the grace period ends, a client may have either lease. */
  if (past.lease < times.lease || past.lease > times.grace)
    past.lease = times.lease;
  write_past (state, &past);
  serve_write (CHOSEN, "\n");
  if (state != -1)
    close (state);
  return times;
}

/* Each file is missing from a kernel without that version of NFS. */
void
nfs_times_set (struct tl_nfs_times times)
{
  serve_write (NFS_LEASE, "%lld\n", (long long)times.lease);
  serve_write ("/proc/fs/nfsd/nfsv4gracetime", "%lld\n",
               (long long)times.grace);
  serve_write (NFS_NLM_GRACE, "%lld\n",
               (long long)(times.grace < NLM_MOST ? times.grace : NLM_MOST));
}

int64_t
nfs_lease (void)
{
  char line[16];

  return host_line (NFS_LEASE, line, sizeof line) ? strtol (line, NULL, 10) : 0;
}

void
nfs_times_settle (const struct serve_config *config, int state)
{
  struct past past = read_past (config, state);

  past.lease = nfs_lease ();
  write_past (state, &past);
}

void
nfs_times_leave (const struct serve_config *config)
{
  int state = access (CHOSEN, F_OK) == 0 ? -1 : serve_state_open (config);
  struct past past;

  if (state == -1)
    return;
  past = read_past (config, state);
  if (past.lease < nfs_lease ())
    past.lease = nfs_lease ();
  write_past (state, &past);
  close (state);
}
