/* Memory that nodes of this machine are about to take.
 *
 * A node compares what it needs with what is free, and takes it over the next
 * seconds.  Another one that starts meanwhile must not count on the same
 * memory: each claims what it has still to take.  A claim ends with its
 * process, whatever ends that, and nobody waits for it.
 *
 * One thread at a time.
 */
#ifndef TWINLOG_STORE_CLAIMS_H
#define TWINLOG_STORE_CLAIMS_H

#include <stdint.h>

/* Figures that one node claims a part of: the machine's, and that of each
 * cgroup above it.
 */
#define TL_CLAIMS 32

struct tl_claims {
  int turn;        /* descriptor, while it is this node's; else -1 */
  unsigned n;      /* of those that follow */
  uint64_t length; /* bytes, of each claim when it was made */
  struct tl_claim {
    int fd;
    int64_t at;         /* where in the file the claim lies */
    uint64_t file[2];   /* device and inode number */
    uint64_t by_others; /* bytes, when it was made */
  } of[TL_CLAIMS];
};

/* Have the turn to compare and claim: one node at a time does, for less than a
 * second.  Who stands still with it holds up others for a few seconds only.
 * PROC is "/proc".
 */
void tl_claims_begin (struct tl_claims *claims, const char *proc,
                      uint64_t length);

/* Claim a part of the figure that the file DIR/NAME has; once, by however many
 * paths it is found.  Returns the bytes that other nodes claim of it.
 */
uint64_t tl_claims_add (struct tl_claims *claims, const char *dir,
                        const char *name);

/* All is compared: the next node's turn. */
void tl_claims_pass (struct tl_claims *claims);

/* LEFT bytes have still to be taken. */
void tl_claims_left (struct tl_claims *claims, uint64_t left);

/* Give up what is left of them.  Harmless twice. */
void tl_claims_end (struct tl_claims *claims);

#endif
