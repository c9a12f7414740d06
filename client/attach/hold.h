/* With takeover=, the device's requests wait instead of failing while the other
 * machine may take the pool: rule T11 of twinlog-takeover(7).
 */
#ifndef ATTACH_HOLD_H
#define ATTACH_HOLD_H

#include <jansson.h>
#include <stdbool.h>

#define HOLD_SECONDS 1000000000U /* for the kernel, which has no "for ever" */

/* Does the node with the status NODE run with takeover=? */
bool hold_applies (const json_t *node);

/* The device INDEX cannot continue.  Must its requests still wait? */
bool hold_continues (const json_t *node, int index);

#endif
