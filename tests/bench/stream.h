/* What the writer of bench-stream (stream.c) and its mirrors (bare.c) share.
 * Each is a process of its own, with its own values of the variables.
 */
#ifndef TWINLOG_BENCH_STREAM_H
#define TWINLOG_BENCH_STREAM_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#define PAGE 4096
#define BYTES_MOST (128u << 10)
#define DEPTH_MOST 32

struct request {
  uint32_t magic, type;
  uint64_t cookie, offset;
  uint32_t length;
} __attribute__ ((packed));

struct reply {
  uint32_t magic, error;
  uint64_t cookie;
};

extern unsigned char *store; /* of a mirror; NULL in a separate writer */
extern size_t bytes, size;   /* of a write, and of the volume */
extern int target;           /* the socket */

double seconds (clockid_t clock);
double worked (void); /* CPU seconds without polling */
unsigned char *allocate (size_t length);
size_t place (size_t number); /* the offset of that write */

void enlarge_buffer (void);
void open_pipe (void); /* for send_pages */
void send_whole (void *data, size_t length);
void send_pages (void *data, size_t length);

/* From one to MOST items of LENGTH bytes; 0 at the end of the stream. */
size_t receive (void *items, size_t length, size_t most);

/* Start a secondary on CPU, as the target or behind a relay. */
void open_bare (unsigned cpu);
void open_relay (unsigned cpu);

double close_bare (void); /* the secondary's CPU seconds */
void close_relay (void);  /* prints those, and the relay's */

#endif
