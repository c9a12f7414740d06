#include "mounts.h"

#include <libmount.h>
#include <stdlib.h>
#include <string.h>

/* Copy the table at PATH in the form that libmount needs. */
static bool
copy_table (const char *path, FILE *to)
{
  FILE *from = fopen (path, "re");
  char *line = NULL;
  size_t size;
  bool whole;

  if (!from)
    return false;
  while (getline (&line, &size, from) != -1) {
    char *root = strstr (line, " /dev/root ");

    /* To resolve this source, libmount may read every disk, even a dead one. */
    if (root)
      root[strlen (" /dev")] = ':';
    /* It would take the mount point of an empty source for the source. */
    fprintf (to, "%s%s", line[0] == ' ' ? "none" : "", line);
  }
  whole = feof (from) && !ferror (to);
  fclose (from);
  free (line);
  return whole;
}

struct tl_mount_table
tl_mounts_open (const char *path)
{
  struct tl_mount_table table = {.all = mnt_new_table (),
                                 .place = mnt_new_iter (MNT_ITER_FORWARD)};
  char *text = NULL;
  size_t length;
  FILE *copy = open_memstream (&text, &length);
  bool copied = copy && copy_table (path, copy);

  if (copy && fclose (copy) == 0 && copied && table.all && table.place &&
      (copy = fmemopen (text, length, "r"))) {
    /* libmount would canonicalize a name. */
    table.read = mnt_table_parse_stream (table.all, copy, "") == 0;
    fclose (copy);
  }
  free (text);
  return table;
}

bool
tl_mounts_next (struct tl_mount_table *table)
{
  struct libmnt_fs *fs;

  if (!table->read || mnt_table_next_fs (table->all, table->place, &fs) != 0)
    return false;
  table->source = mnt_fs_get_source (fs) ?: "";
  table->point = mnt_fs_get_target (fs);
  table->type = mnt_fs_get_fstype (fs);
  table->options = mnt_fs_get_options (fs) ?: "";
  table->root = mnt_fs_get_root (fs);
  table->id = (unsigned)mnt_fs_get_id (fs);
  table->parent = (unsigned)mnt_fs_get_parent_id (fs);
  table->device = mnt_fs_get_devno (fs);
  return true;
}

bool
tl_mounts_close (struct tl_mount_table *table)
{
  mnt_free_iter (table->place);
  mnt_unref_table (table->all);
  return table->read;
}

bool
tl_mounts_has_option (const char *options, const char *word)
{
  while (*options) {
    size_t length = strcspn (options, ",");

    if (length == strlen (word) && strncmp (options, word, length) == 0)
      return true;
    options += length + (options[length] == ',');
  }
  return false;
}
