/* Refuses commands that would take the log from an imported pool. */
#ifndef TWINLOG_CLIENT_BY_HAND_H
#define TWINLOG_CLIENT_BY_HAND_H

#include "rules/by_hand.h"

struct arguments;

/* TL_DONE, or an exit status after a message.  VOLUME may be NULL. */
int by_hand_check (enum tl_manual command, const char *volume,
                   const struct arguments *arguments);

#endif
