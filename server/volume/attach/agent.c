#include "attach/agent.h"
#include "attach/device.h"
#include "attach/ublk.h"
#include "attach/watch.h"

#include "lib/exit.h"
#include "lib/manager.h"

#include <poll.h>
#include <signal.h>
#include <syslog.h>
#include <unistd.h>

/* Milliseconds. */
#define LOOK_CONNECTED 1000 /* between looks at the node */
#define LOOK_DEAD 100

/* `detach`, and the next agent, look for this one in its file.  An exit status
 * where another agent has that by now, and so the device; or -1: go on.
 */
static int
keep_lock (struct watch *watch)
{
  struct agent *agent = watch->agent;
  char error[512];
  bool made;
  int status = lock_keep (&agent->lock, agent->volume, &agent->content, &made,
                          error, sizeof error);

  if (made)
    agent_log (TL_WARNING, agent, "%s was removed, and has been recreated",
               agent->lock.path);
  if (status != TL_DONE && !watch->unlocked)
    agent_log (TL_ERROR, agent, "%s was removed: %s", agent->lock.path, error);
  watch->unlocked = status != TL_DONE;
  return status == TL_REFUSED ? status : -1;
}

/* Wait for something to happen, or for the time of the next look. */
static void
wait_for_news (struct watch *watch)
{
  struct agent *agent = watch->agent;
  struct pollfd fds[2] = {
      {.fd = watch->ublk ? -1 : kernel_events_fd (&watch->kernel),
       .events = POLLIN},
      {.fd = agent->fd, .events = POLLRDHUP}};

  poll (fds, 2, watch->link == LINK_DOWN ? LOOK_DEAD : LOOK_CONNECTED);
  if (watch->ublk) {
    if (watch->link == LINK_UNKNOWN && ublk_is_orphaned (agent->content.index))
      watch_link_ended (watch);
  } else if (kernel_link_dead (&watch->kernel, agent->content.index)) {
    /* Of a socket that we have replaced already, or of ours: the kernel shuts
     * down what it takes for dead.
     */
    if (agent->fd == -1 || export_has_ended (agent->fd))
      watch->noticed = true;
    if (watch->link == LINK_UNKNOWN)
      watch_link_ended (watch);
  }
  if (watch->link == LINK_UP && export_has_ended (agent->fd))
    watch_link_ended (watch);
}

int
attach_run_agent (struct agent *agent)
{
  struct watch watch = {.agent = agent,
                        .ublk = device_is_ublk (agent->content.index),
                        .link = agent->fd == -1 ? LINK_UNKNOWN : LINK_UP};
  char error[512];
  int status;

  signal (SIGPIPE, SIG_IGN);
  agent->content.pid = getpid ();
  if (!agent->foreground) {
    openlog ("twinlog", LOG_PID, LOG_DAEMON);
    tl_log_open (&(struct tl_log_setup){.route = TL_TO_SYSLOG});
  }
  status = watch.ublk ? TL_DONE
                      : kernel_open (&watch.kernel, true, error, sizeof error);
  if (status != TL_DONE) {
    agent_log (TL_ERROR, agent, "%s", error);
    return status;
  }
  if (!lock_write (&agent->lock, &agent->content))
    agent_log (TL_WARNING, agent, "cannot write %s: %m", agent->lock.path);
  agent_say (agent, "attached; the agent is process %d",
             (int)agent->content.pid);
  if (agent->foreground && !tl_manager_tell (TL_MANAGER_READY))
    agent_log (TL_WARNING, agent, "cannot notify the service manager: %m");
  /* This reads all libraries from the disk, and no takeover waits for that. */
  if (!agent_protect ())
    agent_log (TL_WARNING, agent,
               "warning: the system refused to protect the agent from memory "
               "pressure: the device may stall when its connection ends");
  for (status = -1; status == -1;) {
    wait_for_news (&watch);
    if (!device_has (agent->content.index, agent->identifier)) {
      agent_say (agent, "detached");
      device_name_remove (agent->volume, agent->content.index);
      status = TL_DONE;
    } else {
      status = keep_lock (&watch);
      if (status == -1)
        status = watch_look (&watch);
    }
  }
  stand_in_stop (watch.stand_in);
  dialog_close (&watch.dialog);
  kernel_close (&watch.kernel);
  if (agent->fd != -1)
    close (agent->fd);
  lock_release (&agent->lock, !watch.unlocked);
  return status;
}
