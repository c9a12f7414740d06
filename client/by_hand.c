#include "by_hand.h"
#include "arguments.h"
#include "commands.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "status/read.h"
#include "lib/host.h"
#include "query/wake.h"
#include "machine/machine.h"

#include <fcntl.h>
#include <sys/file.h>

#define REPORT_WAIT 2000 /* milliseconds for the agent to notice an export */

static bool
is_locked (const char *volume)
{
  AUTO_CLOSE int fd = open (host_path ("/run/twinlog-%s." VOLUME_LOCK, volume),
                            O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

  return fd != -1 && flock (fd, LOCK_SH | LOCK_NB) == -1;
}

static void
learn (struct tl_manual_facts *facts, const json_t *node)
{
  struct takeover_status is = takeover_status_of (node);

  facts->node = is.volume.facts;
  facts->fence = is.volume.fence;
  facts->has_pool = is.service.has_pool;
  facts->has_clients = is.volume.clients > 0;
}

static int
refuse (enum tl_manual command, const struct tl_manual_facts *facts,
        const json_t *node)
{
  const char *is = facts->has_pool == TL_YES ? "is" : "may be";

  if (command == TL_MANUAL_DISCARD)
    return command_complain (
        TL_REFUSED,
        "a pool %s imported here, and needs this copy of its log: see \"Split "
        "brain\" in twinlog-recovery(7)",
        is);
  if (!facts->node.connected)
    return command_complain (
        TL_REFUSED,
        "a pool %s imported here, and would lose its log: see \"Exporting a "
        "pool by hand\" in twinlog-guide(7)",
        is);
  return command_complain (
      TL_REFUSED,
      "a pool %s imported here, and would lose its log: to serve from the "
      "other machine, run twinlog move %s",
      is, command_word (node, "name"));
}

int
by_hand_check (enum tl_manual command, const char *volume,
               const struct arguments *arguments)
{
  const char *control = arguments->value[OPTION_CONTROL];
  int64_t until = clock_milliseconds () + REPORT_WAIT;
  struct tl_manual_facts facts = {0};
  json_auto_t *node = NULL;
  json_t *later;
  char error[1024];
  int status = status_ask (control, volume, NULL, CONTROL_ASK_TIMEOUT, &node,
                           error, sizeof error);

  /* A slow node would still obey.  The command reports the other failures. */
  if (status == TL_TIMED_OUT && command != TL_MANUAL_DISCONNECT)
    return command_complain (status, "%s", error);
  if (status != TL_DONE)
    return TL_DONE;
  learn (&facts, node);
  if (tl_manual_is_refused (command, &facts))
    facts.moves = !arguments->given[OPTION_DISCONNECT] &&
                  is_locked (volume_status_of (node).name);
  while (tl_manual_is_refused (command, &facts) && !facts.has_clients &&
         clock_milliseconds () < until &&
         (later = status_of (control, volume, NULL))) {
    json_decref (node);
    node = later;
    learn (&facts, node);
    wake_for_node (control, volume, WAKE_PATIENCE);
  }
  return tl_manual_is_refused (command, &facts) ? refuse (command, &facts, node)
                                                : TL_DONE;
}

int
command_demote (const struct arguments *arguments)
{
  return by_hand_check (TL_MANUAL_DEMOTE, arguments->volume, arguments)
             ?: command_plain (arguments);
}

int
command_discard (const struct arguments *arguments)
{
  return by_hand_check (TL_MANUAL_DISCARD, arguments->volume, arguments)
             ?: command_plain (arguments);
}
