#include "machine/zfs/file_systems.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/fields.h"
#include "machine/disks/disks.h"

#include <string.h>

enum {
  MOUNTED,
  CANMOUNT,
  KEY,
  ZONED,
  PARTIAL,
  POINT,
  NAME,
  NFS,
  SMB,
  CREATED,
  KNOWN,
  COLUMNS
};

const char *const mount_note_words[TL_MOUNT_NOTES] = {
    [TL_MOUNT_NO] = "no", [TL_MOUNT_YES] = "yes", [TL_MOUNT_READONLY] = "ro"};

static bool
is (const char *field, const char *word)
{
  return strcmp (field, word) == 0;
}

static enum tl_mount_note
note_of (const char *field)
{
  for (int note = TL_MOUNT_NO; field && note < TL_MOUNT_NOTES; note++)
    if (is (field, mount_note_words[note]))
      return note;
  return TL_MOUNT_UNNOTED;
}

/* An inherited or received note is about another dataset.  Most pools have no
 * note, and their takeover need not wait for a second command.
 */
int
file_systems_notes (const char *pool, const struct zfs_table *listing,
                    unsigned column, int64_t limit, json_t *notes)
{
  struct zfs_query query = {.dataset = pool,
                            .columns = "name,value",
                            .properties = MOUNT_NOTE,
                            .local = true,
                            .patient = true,
                            .limit = limit};
  AUTO (zfs_table_clear) struct zfs_table table = {};
  bool any = false;

  for (unsigned i = 0; i < listing->n && !any; i++)
    any = note_of (listing->rows[i][column]) != TL_MOUNT_UNNOTED;
  if (!any)
    return 0;
  table = zfs_table_read (&query, 2);
  for (unsigned i = 0; i < table.n; i++) {
    enum tl_mount_note note = note_of (table.rows[i][1]);

    if (note != TL_MOUNT_UNNOTED)
      json_object_set_new (notes, table.rows[i][0], json_integer (note));
  }
  return table.status;
}

static struct file_system
parse (char *const *field, const json_t *notes)
{
  bool by_zfs = !is (field[ZONED], "on") && field[POINT][0] == '/';
  struct file_system one = {
      .name = field[NAME],
      .point = field[POINT],
      .locked = is (field[KEY], "unavailable"),
      .mountable = !is (field[ZONED], "on") && !is (field[PARTIAL], "1"),
      .nfs = by_zfs && !is (field[NFS], "off"),
      .smb = by_zfs && !is (field[SMB], "off"),
      .created = strtoull (field[CREATED], NULL, 10),
      .facts = {.automatic = by_zfs && is (field[CANMOUNT], "on"),
                .manual = by_zfs && is (field[CANMOUNT], "noauto"),
                .mounted = is (field[MOUNTED], "yes"),
                .note = number_in (notes, field[NAME])}};

  /* ZFS keeps the slash of mountpoint=/data/. */
  for (char *end = strchr (field[POINT], '\0');
       end > field[POINT] + 1 && *--end == '/';)
    *end = '\0';
  for (const char *at = one.point; *at; at++)
    one.depth += at[0] == '/' && at[1];
  return one;
}

static int
by_mountpoint (const void *a, const void *b)
{
  const struct file_system *one = a, *other = b;

  return (int)(one->depth - other->depth) ?: strcmp (one->point, other->point)
                                          ?: strcmp (one->name, other->name);
}

/* Has another dataset the mountpoint of ONE, now or after a takeover? */
static bool
has_twin (const struct file_systems *all, const struct file_system *one)
{
  const struct file_system *f = one;

  while (f > all->at && is (f[-1].point, one->point))
    f--;
  for (; f < all->at + all->n && is (f->point, one->point); f++)
    if (f != one && (f->facts.mounted ||
                     (f->facts.automatic && f->facts.note != TL_MOUNT_NO)))
      return true;
  return false;
}

int
file_systems_list (const char *pool, int64_t limit, struct file_systems *all)
{
  static const char columns[] =
      "mounted,canmount,keystatus,zoned,inconsistent,mountpoint,name,sharenfs,"
      "sharesmb,createtxg," KNOWN_NOTE "," MOUNT_NOTE;
  struct zfs_query query = {
      .dataset = pool, .columns = columns, .patient = true, .limit = limit};
  AUTO (zfs_table_clear)
  struct zfs_table table = zfs_table_read (&query, COLUMNS);
  json_auto_t *notes = json_object ();
  int status = table.status;

  if (status == 0 && pool)
    status = file_systems_notes (pool, &table, COLUMNS, limit, notes);
  *all = (struct file_systems){
      .known = table.n ? strtoull (table.rows[0][KNOWN], NULL, 10) : 0,
      .text = table.text};
  table.text = NULL;
  for (unsigned i = 0; i < table.n; i++)
    *APPEND (all->at, all->n) = parse (table.rows[i], notes);
  if (all->at)
    qsort (all->at, all->n, sizeof *all->at, by_mountpoint);
  FOR_FILE_SYSTEMS (one, all) {
    one->facts.has_twin = one->point[0] == '/' && has_twin (all, one);
    one->facts.fresh = one->created > all->known;
    all->any |= one->facts.mounted;
    if (!is (one->point, "-") && one->created > all->newest)
      all->newest = one->created;
  }
  return status;
}

void
file_systems_clear (struct file_systems *all)
{
  free (all->at);
  free (all->text);
}
