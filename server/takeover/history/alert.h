/* An alert: one or more events, for the mailer or the site's command. */
#ifndef TWINLOG_HISTORY_ALERT_H
#define TWINLOG_HISTORY_ALERT_H

#include "config/parameters.h"
#include "history/event.h"

#include <stdio.h>

enum channel { CHANNEL_MAIL, CHANNEL_COMMAND, CHANNELS };

struct alert {
  const struct tl_node_config *config;
  const json_t *events; /* of this machine, oldest first */
  const json_t *node;   /* its status now, or NULL */
};

/* ---- alert_text.c; all text is printable UTF-8 ---- */

const char *alert_kind (const struct alert *alert);
const char *alert_subject (const struct alert *alert, char text[EVENT_TEXT]);
void alert_write_body (const struct alert *alert, FILE *out);

/* ---- alert_settings.c ---- */

/* Initialize PARAMETERS with what a faulty file says about alerts and the
 * node's name, unless another user could change the file.
 */
void alert_salvage (struct tl_parameters *parameters, const char *path);

/* The recipients or the command; NULL if CHANNEL is off. */
const char *alert_target (const struct tl_node_config *config,
                          enum channel channel);

/* ---- alert_send.c ---- */

/* False with WHY and the remedy. */
bool alert_has_mailer (char why[EVENT_TEXT]);

/* It waits a minute at most, and changes the environment.  False with WHY, and
 * the first line of the program's OUTPUT, which may have a password.
 */
bool alert_send (const struct alert *alert, enum channel channel,
                 char why[EVENT_TEXT], char output[EVENT_TEXT]);

#endif
