#include "config/automation.h"

#include <string.h>

bool
tl_names_failover (const char *text)
{
  static const char between[] = " \t\"'\\\n";

  if (strstr (text, "twinlog-failover"))
    return true;
  /* Without --notify, the two words may be the subject of a mail. */
  if (!strstr (text, "--notify"))
    return false;
  while ((text = strstr (text, "twinlog"))) {
    text += strlen ("twinlog");
    text += strspn (text, between);
    if (strncmp (text, "--control", strlen ("--control")) == 0) {
      text += strlen ("--control");
      text += strspn (text, between);
      text += strcspn (text, " \t");
      text += strspn (text, between);
    }
    if (strncmp (text, "failover", strlen ("failover")) == 0)
      return true;
  }
  return false;
}

const char *
tl_notify_word (const char *command)
{
  if (!command)
    return "none";
  return tl_names_failover (command) ? "failover" : "command";
}

const char *
tl_hold_word (enum tl_hold hold)
{
  static const char *const words[] = {
      [TL_FAILS_EXPLICIT] = "explicit-error",
      [TL_FAILS_NO_ZFS] = "no-zfs",
      [TL_FAILS_NO_TAKEOVER] = "no-takeover",
      [TL_FAILS_PEER_STOPPED] = "peer-stopped",
      [TL_FAILS_DISCONNECTED] = "disconnected",
      [TL_WAITS_TAKEOVER] = "takeover",
      [TL_WAITS_PEER_UNKNOWN] = "peer-unknown",
      [TL_WAITS_FREEZE] = "freeze",
      [TL_WAITS_SPOOL] = "spool",
  };

  return words[hold];
}

enum tl_automation
tl_automation_of (bool takeover, bool auto_promote, const char *notify)
{
  if (takeover)
    return TL_AUTOMATION_TAKEOVER;
  if (notify && strcmp (notify, "failover") == 0)
    return TL_AUTOMATION_POOLS;
  if (auto_promote || (notify && strcmp (notify, "none") != 0))
    return TL_AUTOMATION_POSSIBLE;
  return notify ? TL_AUTOMATION_NONE : TL_AUTOMATION_UNKNOWN;
}

struct tl_hold_facts
tl_hold_facts_of (const struct tl_node_config *config)
{
  return (struct tl_hold_facts){
      .own =
          tl_automation_of (config->fence != TL_FENCE_OFF, config->auto_promote,
                            tl_notify_word (config->notify)),
      .explicit_error = config->explicit_error,
      .spool_freezes = config->spool_freezes};
}
