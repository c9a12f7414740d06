/* `twinlog metrics`: what status tells, in the text format of Prometheus. */
#ifndef TWINLOG_CLIENT_METRICS_H
#define TWINLOG_CLIENT_METRICS_H

#include <jansson.h>
#include <stdio.h>

struct arguments;

int command_metrics (const struct arguments *arguments);

/* write.c: write the metrics of NODES to STREAM: objects of status,
 * with histograms where they have any, and of a node that does not answer, just
 * its "name".
 */
void metrics_write (const json_t *nodes, FILE *stream);

#endif
