/* Give one user or group rights on a file, and leave those of all others as
 * they are: an entry of its ACL, acl(5).  Its owner may do that without being
 * in the group; and udev, which puts owner and mode of a device back, leaves it
 * alone.  Any thread.
 */
#ifndef TWINLOG_FILE_RIGHTS_H
#define TWINLOG_FILE_RIGHTS_H

#include <sys/types.h>

/* FD may be of O_PATH.  RIGHTS are R_OK, W_OK and X_OK; 0 takes the entry away.
 * Where the file system has no ACLs, the file gets GROUP as its group instead,
 * unless it has another one than ours.  0, or -1 with errno.
 */
int tl_rights_user (int fd, uid_t user, gid_t group, int rights);
int tl_rights_group (int fd, gid_t group, int rights);

#endif
