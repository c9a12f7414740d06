/* When the NFS server forgets a silent NFSv4 client, so that the next grace
 * period does not wait for it.  I/O under a lost lock fails for good, so a
 * client that may hold a lock is never forgotten.  The silence of any other
 * client counts only while the server demonstrably answers other machines.
 *
 * All times are in seconds, on the clock of the kernel's leases.
 */
#ifndef TWINLOG_SERVE_RULES_EXPIRY_H
#define TWINLOG_SERVE_RULES_EXPIRY_H

#include "lib/fact.h"

#include <stddef.h>
#include <stdint.h>

enum tl_lease {
  TL_LEASE_UNKNOWN,
  TL_LEASE_CONFIRMED,
  TL_LEASE_COURTESY /* it has run out, and no request is in progress */
};

struct tl_nfs_client {
  enum tl_lease lease;
  int64_t renewed;
  bool remote; /* its address is known not to be the server's own */
  /* Anything but open files.  A delegation hides the client's locks. */
  enum tl_fact holds;
};

struct tl_nfs_server {
  int64_t now;
  int64_t lease; /* 0: unknown */
  bool grace_ended, has_address, records_on_pool;
};

/* The latest period with renewals and no long gap.  Zeroed: there is none. */
struct tl_expiry {
  int64_t first, last;
};

/* Call this at least once in each lease, with all N clients. */
void tl_expiry_note (struct tl_expiry *expiry,
                     const struct tl_nfs_server *server,
                     const struct tl_nfs_client *clients, size_t n);

/* Is it silent, but kept for its locks? */
bool tl_expiry_is_spared (const struct tl_nfs_client *client);

bool tl_expiry_is_due (const struct tl_expiry *expiry,
                       const struct tl_nfs_server *server,
                       const struct tl_nfs_client *client);

#endif
