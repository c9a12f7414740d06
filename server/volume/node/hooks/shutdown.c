/* At a shutdown systemd ends the node of a login before it unmounts anything,
 * and the pool would then wait for its log past every timeout.  The units do
 * the same before they stop the node: see twinlog-attach@.service.
 */
#include "node/shared.h"

#include <signal.h>
#include <unistd.h>

/* The limit leaves a third of systemd's 90 seconds for the saved copy. */
static const char script[] =
    "trap '' TERM HUP; [ \"$(systemctl is-system-running)\" != stopping ] || "
    "timeout -s KILL 60 twinlog pools drain \"$1\" --control \"$2\"; exit";

/* False: the signals that systemd is still sending have come before the trap.
 */
static bool
drain (const struct tl_node_config *config)
{
  const char *arguments[] = {
      "sh", "-c", script, "sh", config->volume, config->control, NULL};
  pid_t child;
  int status;

  if (tl_spawn ((char *const *)arguments, environ, STDERR_FILENO, STDERR_FILENO,
                &child) != 0)
    return true;
  status = tl_wait (child);
  return status == CHILD_LOST || !WIFSIGNALED (status) ||
         (WTERMSIG (status) != SIGTERM && WTERMSIG (status) != SIGHUP);
}

void
tl_node_drain_at_shutdown (struct tl_node *node)
{
  bool used;

  tl_lock (node);
  used = node->clients > 0;
  tl_unlock (node);
  /* With takeover= the agent has had its turn. */
  if (used && node->first_config.fence == TL_FENCE_OFF &&
      access ("/dev/zfs", W_OK) == 0)
    while (!drain (&node->first_config))
      continue;
}
