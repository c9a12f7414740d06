/* The memory of processes.  The agent's own headers need none of the model's.
 */
#ifndef TWINLOG_SIM_MACHINES_FORK_H
#define TWINLOG_SIM_MACHINES_FORK_H

#include <stddef.h>

/* heap.c */
void heap_reset (void);
void *heap_copy (const void *memory, size_t size);

/* fork.c: the state that a job gets. */
void *fork_copy (const void *state);
void fork_free (void *state);

#endif
