/* Where a path leads, without any link that another user could have put there.
 * Any thread; nothing is allocated, so that the child of a fork may call it.
 */
#ifndef TWINLOG_FILE_PLACE_H
#define TWINLOG_FILE_PLACE_H

#include <limits.h>
#include <sys/stat.h>

#define TL_WHY 320    /* bytes of a reason; it does not repeat the path */
#define TL_FD_PATH 32 /* bytes of a descriptor's path in /proc */
#define TL_PLACE_PATH (TL_FD_PATH + NAME_MAX + 1)

/* A name in a directory.  There need not be a file of that name. */
struct tl_place {
  int dir; /* O_PATH; the caller closes it */
  struct stat directory;
  char name[NAME_MAX + 1];
  bool in_proc; /* the name is a link that only the kernel can follow */
  bool shared;  /* another user could replace a directory on the way */
  bool hidden;  /* no other user gets there */
};

/* Is USER root, the user of this process, or the one who ran it by sudo? */
bool tl_user_trusted (uid_t user);

/* May another user write to FILE, or make files in it? */
bool tl_others_write (const struct stat *file);

/* May another user replace even our own files in DIRECTORY? */
bool tl_others_replace (const struct stat *directory);

/* Find the place of PATH; with FOLLOW, where that is a link, the one that it
 * leads to.  0, or -1 with errno and WHY; ELOOP for a link that is refused.
 */
int tl_place_find (struct tl_place *place, const char *path, bool follow,
                   char why[TL_WHY]);

/* Close its directory.  errno stays. */
void tl_place_close (struct tl_place *place);

/* For calls that take no descriptor: a path that leads to the file of FD. */
const char *tl_fd_path (int fd, char path[TL_FD_PATH]);

/* ... and one to PLACE, which was found for PATH without FOLLOW: PATH itself
 * where nobody can turn that aside.  It is good while the place is open.
 */
const char *tl_place_path (const struct tl_place *place, const char *path,
                           char space[TL_PLACE_PATH]);

/* Put the text of errno, which stays, into WHY.  Returns -1. */
int tl_why_errno (char why[TL_WHY]);

#endif
