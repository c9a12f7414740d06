/* The atomic write of a file: a reader finds the old contents or the new ones.
 * Any thread; nothing is allocated, so that the child of a fork may call it.
 */
#ifndef TWINLOG_FILE_REPLACE_H
#define TWINLOG_FILE_REPLACE_H

#include <fcntl.h>

enum tl_durability {
  TL_DURABLE_NOT,      /* a crash may leave anything */
  TL_DURABLE_CONTENTS, /* the caller syncs the directory */
  TL_DURABLE_FULLY,
};

struct tl_replacement {
  const char *text; /* may be NULL */
  bool newline;     /* add one to TEXT */
  /* Called after TEXT is written, to write more or to set the owner or the
   * mode.  False with errno.
   */
  bool (*finish) (int fd, const void *context);
  const void *context;

  mode_t mode; /* as for open(2) */
  enum tl_durability durability;
  bool must_exist; /* fail with ENOENT rather than create the file */

  /* The temporary file is NAME.new, and replaces one that a crash has left. */
  const char *temporary; /* another name for it */
  bool concurrent;       /* a random name, since there are several writers */
};

enum tl_replace_result {
  TL_REPLACE_DONE,
  TL_REPLACE_NOT_BEGUN,  /* the temporary file cannot be created */
  TL_REPLACE_FAILED,     /* it is removed, and the old file stays */
  TL_REPLACE_NOT_SYNCED, /* the new file is in place, but may not be durable */
};

/* Write the temporary file, sync it, rename it to NAME, and sync DIR.  A link
 * at either name is replaced, not followed.  DIR is as for openat(2), but for
 * TL_DURABLE_FULLY it is the file's own directory, open for reading.  A failure
 * sets errno.
 */
enum tl_replace_result tl_file_replace (int dir, const char *name,
                                        const struct tl_replacement *with);

#endif
