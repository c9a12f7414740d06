/* Where the path of a spool leads, and whether that is stable storage.  Nothing
 * is opened for writing.  Any thread.
 */
#ifndef TWINLOG_SPOOL_SITE_H
#define TWINLOG_SPOOL_SITE_H

#include <sys/types.h>

enum tl_site_kind {
  TL_SITE_UNREACHABLE, /* an open would fail, and say why */
  TL_SITE_FILE,
  TL_SITE_DEVICE,
  TL_SITE_SPECIAL,   /* neither a file nor a block device */
  TL_SITE_NO_DEVICE, /* nothing, in /dev: no file belongs there */
  TL_SITE_BARE,      /* nothing, in an empty directory that is not the root of a
                      * file system: perhaps a mount point */
  TL_SITE_VACANT     /* nothing, in any other directory */
};

struct tl_site {
  enum tl_site_kind kind;
  dev_t directory; /* its file system, behind all links */
};

struct tl_site tl_site_of (const char *path);

/* Could a new file be made there? */
static inline bool
tl_site_vacant (const struct tl_site *site)
{
  return site->kind == TL_SITE_BARE || site->kind == TL_SITE_VACANT;
}

/* What to do about a spool that is missing from a bare directory.  It advises
 * no restart: a running node retries, and its RAM may be the only copy.
 */
#define TL_SITE_UNMOUNTED                                                      \
  "the spool is missing; mount its file system, or create an empty file "      \
  "there for a new spool"

/* The kind of RAM that PATH is stored in, such as "tmpfs"; NULL: none is known.
 * LOOP: by way of a loop device.  The kernel gives only the name of its backing
 * file, which may be another file here, so that this is a guess.
 */
const char *tl_site_ram (const char *path, bool *loop);

#endif
