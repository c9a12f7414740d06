/* What the agent does with the node's status: reconnect, wait or give up. */
#ifndef TWINLOG_ATTACH_WATCH_H
#define TWINLOG_ATTACH_WATCH_H

#include "attach/agent.h"
#include "lib/log.h"
#include "query/dialog.h"

enum link { LINK_UP, LINK_UNKNOWN, LINK_DOWN };

/* What the loop keeps. */
struct watch {
  struct agent *agent;
  struct dialog dialog;
  bool ublk;
  struct kernel kernel; /* unless it is a ublk device */
  pid_t stand_in;       /* fails the requests of a ublk device; or 0 */
  enum link link;
  bool noticed;   /* the kernel took the link for dead */
  bool timed;     /* the kernel has the times of this agent */
  bool late;      /* requests fail by now */
  bool unlocked;  /* its file is gone, which was logged */
  char lost[512]; /* why the device cannot continue; its requests still wait */
  int64_t since;  /* when the link ended */
  char told[512]; /* the last reason that was logged */
};

void agent_log (enum tl_level level, const struct agent *agent,
                const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
#define agent_say(...) agent_log (TL_INFO, __VA_ARGS__)

void watch_link_ended (struct watch *watch);

/* Look at the node.  An exit status, or -1: go on. */
int watch_look (struct watch *watch);

#endif
