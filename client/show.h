/* `twinlog status` for people. */
#ifndef TWINLOG_CLIENT_SHOW_H
#define TWINLOG_CLIENT_SHOW_H

#include <jansson.h>
#include <stdio.h>

/* Write NODE, the object of `status`: lines only where they say something. */
void show_status (const json_t *node, FILE *stream);

/* N bytes in a few characters, such as 1.5MiB, in BUFFER. */
const char *show_bytes (double n, char *buffer, size_t size);

/* A line for "service" and for "peer-service", each after MARGIN. */
void show_services (const json_t *node, const char *margin, FILE *stream);

/* The lines of write-through and of an accepted loss, if they apply. */
void show_write_through (const json_t *node, const char *margin, FILE *stream);

/* The first of them, in any state. */
void show_write_through_state (const json_t *node, const char *margin,
                               FILE *stream);

/* One line if the arbiter answers; one line with both versions. */
void show_working_arbiter (const json_t *node, FILE *stream);
void show_versions (const json_t *node, FILE *stream);

#endif
