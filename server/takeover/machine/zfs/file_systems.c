#include "machine/zfs/file_systems.h"
#include "lib/allocate.h"
#include "lib/fields.h"
#include "machine/disks/disks.h"

#include <string.h>

enum { MOUNTED, CANMOUNT, KEY, ZONED, RECEIVING, MOUNTPOINT, NAME, COLUMNS };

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
  struct zfs_table table;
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
  zfs_table_clear (&table);
  return table.status;
}

/* An unfinished incremental receive has a token too, but prevents no mount. */
static struct file_system
parse (char *const *field, const json_t *notes)
{
  bool mountable = !is (field[ZONED], "on") &&
                   (is (field[RECEIVING], "-") || is (field[MOUNTED], "yes") ||
                    json_object_get (notes, field[NAME]));
  bool by_zfs = mountable && field[MOUNTPOINT][0] == '/';

  return (struct file_system){
      .name = field[NAME],
      .point = field[MOUNTPOINT],
      .locked = is (field[KEY], "unavailable"),
      .unlocked = is (field[KEY], "available"),
      .mountable = mountable,
      .facts = {.automatic = by_zfs && is (field[CANMOUNT], "on"),
                .manual = by_zfs && is (field[CANMOUNT], "noauto"),
                .mounted = is (field[MOUNTED], "yes"),
                .note = number_in (notes, field[NAME])}};
}

static int
by_mountpoint (const void *a, const void *b)
{
  const struct file_system *one = a, *other = b;

  return strcmp (one->point, other->point) ?: strcmp (one->name, other->name);
}

int
file_systems_list (const char *pool, int64_t limit, struct file_systems *all)
{
  static const char columns[] =
      "mounted,canmount,keystatus,zoned,"
      "receive_resume_token,mountpoint,name," MOUNT_NOTE;
  struct zfs_query query = {
      .dataset = pool, .columns = columns, .patient = true, .limit = limit};
  struct zfs_table table = zfs_table_read (&query, COLUMNS);
  json_t *notes = json_object ();
  int status =
      table.status ?: file_systems_notes (pool, &table, COLUMNS, limit, notes);

  *all = (struct file_systems){.text = table.text};
  table.text = NULL;
  for (unsigned i = 0; i < table.n; i++)
    *APPEND (all->at, all->n) = parse (table.rows[i], notes);
  if (all->at)
    qsort (all->at, all->n, sizeof *all->at, by_mountpoint);
  json_decref (notes);
  zfs_table_clear (&table);
  return status;
}

void
file_systems_clear (struct file_systems *all)
{
  free (all->at);
  free (all->text);
}

bool
file_system_has_twin (const struct file_systems *all,
                      const struct file_system *one)
{
  for (const struct file_system *f = all->at; f < all->at + all->n; f++)
    if (f != one && is (f->point, one->point) &&
        (f->facts.automatic || f->facts.mounted))
      return true;
  return false;
}
