/* Rule M6 of twinlog-agent(7).  A pool whose log waits cannot be exported,
 * and Pacemaker would fence its machine only after the stop timeouts.
 */
#include "ocf/resource.h"
#include "attach/device.h"
#include "query/facts.h"
#include "query/status.h"
#include "machine/inspect/inspect.h"
#include "lib/cleanup.h"

#include <sys/param.h>

static bool
is_in_use (const char *volume)
{
  int index = device_find (volume);
  char who[128];

  return index >= 0 && device_in_use (index, who, sizeof who);
}

static bool
cluster_recovers (const char *peer)
{
  AUTO (run_clear)
  struct run run = {.argv =
                        (const char *[]){"crm_mon", "--output-as=xml", NULL},
                    .stderr_apart = true,
                    .limit = ocf_time_left () / 2 + 1};

  return run_one (&run) == 0 &&
         tl_managed_cluster_recovers (fencing_parse_cluster (run.output, peer));
}

static enum tl_fact
log_is_lost (const struct resource *r)
{
  /* The search for a user of the device is too slow for every monitor. */
  if (tl_managed_log_is_lost (&r->facts, true) == TL_NO)
    return TL_NO;
  return tl_managed_log_is_lost (&r->facts, is_in_use (r->volume));
}

void
resource_fence_if_stuck (struct resource *r)
{
  /* A request to a silent node takes its whole timeout. */
  int64_t reserve = MAX (ocf_time_left () / 2, CONTROL_ASK_TIMEOUT);
  char host[FENCING_HOST_SIZE], why[OCF_LINE];
  struct others others;

  if (log_is_lost (r) == TL_NO)
    return;
  while (tl_managed_log_is_lost (&r->facts, true) == TL_UNKNOWN &&
         ocf_time_left () > reserve && ocf_retry ())
    resource_ask (r);
  if (tl_managed_log_is_lost (&r->facts, true) != TL_YES ||
      !cluster_recovers (r->peer))
    return;
  others_find (&others, r->volume, NULL);
  if (!tl_managed_others_survive (others.facts, others.n) ||
      !resource_ask (r) || log_is_lost (r) != TL_YES ||
      !fencing_host (r->host_map, volume_status_of (r->status).node, host))
    return;
  tl_log (TL_WARNING,
          "only the peer has the log, so the pool cannot be exported: asking "
          "to fence %s",
          host);
  if (!fencing_request (host, why))
    tl_log (TL_WARNING, "%s is not fenced: %s", host, why);
}
