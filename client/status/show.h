/* `twinlog status` for people. */
#ifndef TWINLOG_CLIENT_SHOW_H
#define TWINLOG_CLIENT_SHOW_H

#include <jansson.h>
#include <stdio.h>

/* Write NODE, the object of `status`: lines only where they say something. */
void show_status (const json_t *node, FILE *stream);

/* The same for a terminal: the headline, and few details unless it is bad. */
void show_brief (const json_t *node, FILE *stream);

/* Give NODE, which may be NULL or an error, the key "headline". */
void show_add_headline (json_t *node);

/* The three lines for VOLUME, which may be NULL, if its node is silent. */
void show_silence (const char *volume, FILE *stream);

/* If NODE is the error of such a node, add the pool and the action to it. */
void show_add_silence (json_t *node);

/* Three lines for that key of OBJECT, if it is there, each after MARGIN. */
void show_headline (const json_t *object, const char *margin, FILE *stream);

/* The text at KEY as it may be printed; NULL where there is none. */
const char *text_at (const json_t *node, const char *key, char *buffer,
                     size_t size);

/* The lines of the replication link; the second takes the key "rdma". */
void show_addresses (const json_t *node, FILE *stream);
void show_rdma (const json_t *rdma, FILE *stream);
void show_transport (const json_t *node, FILE *stream);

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
