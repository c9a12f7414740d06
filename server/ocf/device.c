/* The resource agent ocf:twinlog:device: `twinlog attach` and `twinlog detach`.
 */
#include "ocf/resource.h"
#include "attach/attach.h"
#include "attach/device.h"
#include "attach/lock.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/run.h"
#include "machine/disks/leftover.h"

#include "lib/exit.h"

#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <unistd.h>

#define LEFTOVER_LIMIT 20000 /* milliseconds */
#define KEYS_LIMIT 2000

static const char meta_data[] =
    "<?xml version='1.0'?>\n"
    "<resource-agent name='device' version='" TWINLOG_VERSION "'>\n"
    "<version>1.1</version>\n"
    "<longdesc lang='en'>\n"
    "Attaches a twinlog volume as /dev/disk/by-id/twinlog-VOLUME. Run it with\n"
    "the Promoted instance of ocf:twinlog:twinlog, and after its promotion.\n"
    "See twinlog-pacemaker(7).\n"
    "</longdesc>\n"
    "<shortdesc lang='en'>Block device of a twinlog volume</shortdesc>\n"
    "<parameters>\n" RESOURCE_VOLUME_XML "<parameter name='driver'>\n"
    "<longdesc lang='en'>auto, nbd or ublk: twinlog(1).</longdesc>\n"
    "<shortdesc lang='en'>Kernel driver</shortdesc>\n"
    "<content type='string' default='auto'/>\n"
    "</parameter>\n"
    "<parameter name='reconnect'>\n"
    "<longdesc lang='en'>\n"
    "How many seconds requests wait for a node that has exited.\n"
    "The log of a ZFS pool waits without a limit.\n"
    "</longdesc>\n"
    "<shortdesc lang='en'>Time for the node to restart</shortdesc>\n"
    "<content type='string' default='60'/>\n"
    "</parameter>\n" RESOURCE_CONTROL_XML "</parameters>\n"
    "<actions>\n"
    "<action name='start' timeout='90s'/>\n"
    "<action name='stop' timeout='120s'/>\n"
    "<action name='monitor' interval='10s' timeout='120s'/>\n"
    "<action name='validate-all' timeout='20s'/>\n"
    "<action name='meta-data' timeout='5s'/>\n"
    "</actions>\n"
    "</resource-agent>\n";

static int
validate (const char *volume)
{
  struct attach_options options = {.driver = ocf_parameter ("driver"),
                                   .reconnect = ocf_parameter ("reconnect")};
  char error[OCF_LINE];

  if (attach_check_options (&options, error, sizeof error) == -1)
    return ocf_exit (OCF_ERR_CONFIGURED, "%s", error + 2); /* without -- */
  return OCF_SUCCESS;
}

/* It also gives an attached device a new agent, if the device can continue. */
static int
attach (const char *volume, char said[OCF_LINE])
{
  static const char *const options[] = {"--driver", "--reconnect", "--control"};
  const char *argv[10] = {"twinlog", "attach", volume};
  unsigned n = 3;

  for (size_t i = 0; i < countof (options); i++) {
    const char *value = ocf_parameter (options[i] + 2);

    if (value) {
      argv[n++] = options[i];
      argv[n++] = value;
    }
  }
  return ocf_run (argv, 0, said);
}

/* Such a reservation makes the import fail with an I/O error.  The disks of
 * other pools have other keys.
 */
static void
name_reservations (const char *volume, struct scan *scan)
{
  char line[DISK_PATH_SIZE];
  AUTO (resource_close) struct resource r = {};

  resource_open (&r, volume);
  for (unsigned p = 0; p < scan->n; p++)
    if ((r.status || resource_ask (&r)) &&
        leftover_find (keys_of_status (volume_status_of (r.status)),
                       &scan->pools[p],
                       earlier (ocf_time_left () / 8, KEYS_LIMIT) + 1, line))
      tl_log (TL_WARNING, "%s", line);
}

/* ZFS partitions each disk that it is given.  If the other machine did that
 * after this one had booted, the import would fail here with an I/O error.
 */
static void
look_at_disks (const char *volume)
{
  int64_t limit = earlier (ocf_time_left () / 2, LEFTOVER_LIMIT);
  AUTO (scan_clear) struct scan scan = {0};
  char said[OCF_LINE];

  scan_disks ("/dev/disk/by-id", true, limit, &scan);
  name_reservations (volume, &scan);
  /* The import finds the partitions only by their links. */
  ocf_run ((const char *[]){"udevadm", "settle", NULL}, limit / 2 + 1, said);
}

static int
start (const char *volume)
{
  int status = validate (volume);
  char said[OCF_LINE];

  if (status != OCF_SUCCESS)
    return status;
  look_at_disks (volume);
  /* Some kernels lack the module, or need only ublk: attach says so. */
  if (access ("/sys/module/nbd", F_OK) != 0)
    ocf_run ((const char *[]){"modprobe", "nbd", NULL}, 0, said);
  status = attach (volume, said);
  if (status == TL_DONE)
    return OCF_SUCCESS;
  return ocf_exit (status == RUN_MISSING ? OCF_ERR_INSTALLED : OCF_ERR_GENERIC,
                   "%s", said);
}

/* A device that stays in use is not disconnected: a pool may have it, and then
 * only a fence lets the other machine import that pool.
 */
static int
stop (const char *volume)
{
  char cause[OCF_LINE] = "", said[OCF_LINE];
  AUTO (resource_close) struct resource r = {};

  resource_open (&r, volume);
  while (device_find (volume) != DEVICE_NONE) {
    int status =
        ocf_run ((const char *[]){"twinlog", "detach", volume, NULL}, 0, said);

    if (status == TL_DONE)
      continue;
    /* The time may end while the last try waits for the device's user. */
    if (status != RUN_HUNG || !cause[0])
      snprintf (cause, sizeof cause, "%s", said);
    resource_unblock (&r); /* its user may wait for the peer */
    if (!ocf_retry ())
      return ocf_exit (OCF_ERR_GENERIC, "%s", cause);
  }
  return OCF_SUCCESS;
}

/* M1.  Pacemaker cancels the volume's monitor when a move begins, and the pool
 * may still need its log for the export.  Both monitors can run at once, so
 * this one leaves the resource's file alone.
 */
static void
keep_serving (const char *volume)
{
  int64_t for_attach = ocf_time_left () / 4;
  AUTO (resource_close) struct resource r = {};

  resource_open (&r, volume);
  ocf_reserve_time (for_attach);
  while (resource_keep_serving (&r) && ocf_retry ())
    continue;
  ocf_reserve_time (-for_attach);
}

static int
monitor (const char *volume)
{
  struct lock_content agent;
  char said[OCF_LINE];
  int index;

  if (!ocf_is_probe ())
    keep_serving (volume);
  index = device_find (volume);
  if (index == DEVICE_NONE)
    return OCF_NOT_RUNNING;
  if (lock_read (volume, &agent) && agent.index == index && agent.pid > 0 &&
      kill (agent.pid, 0) == 0)
    return OCF_SUCCESS;
  if (attach (volume, said) != TL_DONE)
    return ocf_exit (OCF_ERR_GENERIC, "%s", said);
  tl_log (TL_WARNING, "the device had no agent, and has a new one");
  return OCF_SUCCESS;
}

int
main (int argc, char **argv)
{
  static const struct ocf_action actions[] = {{"start", start},
                                              {"stop", stop},
                                              {"monitor", monitor},
                                              {"validate-all", validate},
                                              {NULL, NULL}};

  return ocf_main (argc, argv, meta_data, actions);
}
