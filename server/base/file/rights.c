#include "rights.h"
#include "place.h"

#include <acl/libacl.h>
#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <unistd.h>

static const struct {
  int right;
  acl_perm_t permission;
} bits[] = {{R_OK, ACL_READ}, {W_OK, ACL_WRITE}, {X_OK, ACL_EXECUTE}};

#define BITS countof (bits)

static bool
is_for (acl_entry_t entry, id_t who)
{
  id_t *named = acl_get_qualifier (entry);
  bool is = named && *named == who;

  if (named)
    acl_free (named);
  return is;
}

/* Take out the entry of WHO, and the mask.  What that, MASK, held back from the
 * others is taken from them: a new one is not to give it to them.
 */
static void
take_out (acl_t acl, acl_tag_t kind, id_t who, int mask)
{
  acl_entry_t entry, old = NULL, old_mask = NULL;
  acl_permset_t set;
  acl_tag_t tag;

  for (int which = ACL_FIRST_ENTRY; acl_get_entry (acl, which, &entry) == 1;
       which = ACL_NEXT_ENTRY) {
    if (acl_get_tag_type (entry, &tag) == -1 || tag == ACL_USER_OBJ ||
        tag == ACL_OTHER || acl_get_permset (entry, &set) == -1)
      continue;
    if (tag == ACL_MASK)
      old_mask = entry;
    else if (tag == kind && is_for (entry, who))
      old = entry;
    for (size_t i = 0; i < BITS; i++)
      if (!(mask & bits[i].right))
        acl_delete_perm (set, bits[i].permission);
  }
  if (old)
    acl_delete_entry (acl, old);
  if (old_mask)
    acl_delete_entry (acl, old_mask);
}

static int
put_in (acl_t *acl, acl_tag_t kind, id_t who, int rights)
{
  acl_permset_t set;
  acl_entry_t entry;

  if (acl_create_entry (acl, &entry) == -1 ||
      acl_get_permset (entry, &set) == -1)
    return -1;
  for (size_t i = 0; i < BITS; i++)
    if (rights & bits[i].right)
      acl_add_perm (set, bits[i].permission);
  return acl_set_tag_type (entry, kind) == -1 ? -1
                                              : acl_set_qualifier (entry, &who);
}

static int
by_group (const char *path, const struct stat *file, gid_t group, int rights)
{
  if (file->st_gid != group && file->st_gid != getegid ())
    return -1;
  if (chown (path, (uid_t)-1, group) == -1)
    return -1;
  return chmod (path, (file->st_mode & 07707) | (mode_t)rights << 3);
}

static int
give (int fd, acl_tag_t kind, id_t who, gid_t group, int rights)
{
  char path[TL_FD_PATH];
  struct stat file;
  int r, number;
  acl_t acl;

  if (fstat (fd, &file) == -1)
    return -1;
  acl = acl_get_file (tl_fd_path (fd, path), ACL_TYPE_ACCESS);
  if (!acl)
    return errno == ENOTSUP ? by_group (path, &file, group, rights) : -1;
  take_out (acl, kind, who, (int)(file.st_mode & S_IRWXG) >> 3);
  r = rights ? put_in (&acl, kind, who, rights) : 0;
  if (r == 0 && acl_equiv_mode (acl, NULL) != 0)
    r = acl_calc_mask (&acl);
  if (r == 0)
    r = acl_set_file (path, ACL_TYPE_ACCESS, acl);
  number = errno;
  acl_free (acl);
  errno = number;
  return r == -1 && errno == ENOTSUP ? by_group (path, &file, group, rights)
                                     : r;
}

int
tl_rights_user (int fd, uid_t user, gid_t group, int rights)
{
  return give (fd, ACL_USER, user, group, rights);
}

int
tl_rights_group (int fd, gid_t group, int rights)
{
  return give (fd, ACL_GROUP, group, group, rights);
}
