/* What the system lets this process take: memory, locked memory, space.  Each
 * check compares what is needed with one figure and names that figure where it
 * is too small.  They only look: a machine may still run short later.  Any
 * thread.
 */
#ifndef TWINLOG_STORE_LIMIT_H
#define TWINLOG_STORE_LIMIT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct tl_claims;

/* What a start asks for. */
struct tl_demand {
  uint64_t bytes;           /* of memory, which it is about to take */
  uint64_t spare;           /* bytes that are to be left over then */
  struct tl_claims *claims; /* of the bytes, from tl_claims_begin on */
};

/* DEMAND against what the machine has available: MemAvailable and what the ARC
 * of OpenZFS gives back, less what other nodes are about to take.  PROC is
 * "/proc"; what it does not tell is not checked.  0, or -1 with one line in
 * ERROR.
 */
int tl_limit_memory (const char *proc, const struct tl_demand *demand,
                     char *error, size_t error_size);

/* The same against the memory limits of this process's cgroup and all those
 * above it, version 2 and 1, where page cache counts as free.
 */
int tl_limit_cgroups (const char *proc, const struct tl_demand *demand,
                      char *error, size_t error_size);

/* NEEDED bytes more of locked memory against RLIMIT_MEMLOCK, whose soft limit
 * is raised where the hard one allows it.  Beyond that, a process that has
 * CAP_IPC_LOCK passes.  0, or -1 with one line in ERROR.
 */
int tl_limit_lock (uint64_t needed, char *error, size_t error_size);

/* A file of SIZE bytes against RLIMIT_FSIZE, beyond which a signal would end
 * the process.  0, or -1 with one line in ERROR.
 */
int tl_limit_file (uint64_t size, char *error, size_t error_size);

/* NEEDED bytes more in the file system of FD; PATH is for the message.  0, or
 * -1 with one line in ERROR.
 */
int tl_limit_space (int fd, const char *path, uint64_t needed, char *error,
                    size_t error_size);

/* The file DIR/NAME, to be read; NULL where it cannot be. */
FILE *tl_limit_open (const char *dir, const char *name);

#define TL_AMOUNT_TEXT 32

/* BYTES for a message, in MiB or, where that would say too little, KiB.
 * Returns TEXT.
 */
const char *tl_amount (uint64_t bytes, char text[TL_AMOUNT_TEXT]);

#endif
