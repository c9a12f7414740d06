/* How long the CPUs of this machine may take to wake, cpu-latency=: what idles
 * sleeps ever more deeply, and a single write wakes several threads in turn.
 * The kernel is told while there is work, and what it would do by itself holds
 * otherwise, also once this process has ended.
 */
#ifndef TWINLOG_RESOURCES_CPU_LATENCY_H
#define TWINLOG_RESOURCES_CPU_LATENCY_H

#include <stddef.h>
#include <stdint.h>

#define TL_CPU_LATENCY_PATH "/dev/cpu_dma_latency"

struct tl_cpu_latency {
  int fd;        /* -1: not asked for */
  int32_t limit; /* microseconds */
  bool limited;  /* the limit holds */
  uint64_t done; /* at the last look */
};

/* 0, or -1 with one line in ERROR. */
int tl_cpu_latency_open (struct tl_cpu_latency *latency, int32_t limit,
                         char *error, size_t error_size);

/* Now and then: was there work since the last time?  DONE counts it. */
void tl_cpu_latency_look (struct tl_cpu_latency *latency, uint64_t done);

#endif
