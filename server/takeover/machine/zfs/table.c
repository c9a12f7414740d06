#include "machine/zfs/table.h"
#include "lib/allocate.h"
#include "lib/run.h"

#include <string.h>

struct zfs_table
zfs_table_parse (const char *text, unsigned needed)
{
  struct zfs_table table = {.text = allocated (strdup (text))};

  for (char *rest = table.text, *line; (line = strsep (&rest, "\n"));) {
    char *row[ZFS_COLUMNS_MAX] = {0};
    unsigned n = 0;

    if (!line[0])
      continue;
    while (line && n < ZFS_COLUMNS_MAX)
      row[n++] = strsep (&line, "\t");
    if (n >= needed)
      memcpy (APPEND (table.rows, table.n), row, sizeof row);
  }
  return table;
}

struct zfs_table
zfs_table_read (const struct zfs_query *query, unsigned needed)
{
  const char *argv[16] = {"zfs"}, **word = argv + 1;
  struct run run = {.argv = argv,
                    .limit = query->limit,
                    .patient = query->patient,
                    .stderr_apart = true};
  struct zfs_table table;

  *word++ = query->properties ? "get" : "list";
  *word++ = query->exact ? "-Hp" : "-H";
  if (!query->alone) {
    *word++ = "-r";
    *word++ = "-t";
    *word++ = "filesystem,volume";
  }
  if (query->local) {
    *word++ = "-s";
    *word++ = "local";
  }
  *word++ = "-o";
  *word++ = query->columns;
  if (query->properties)
    *word++ = query->properties;
  *word = query->dataset;

  run_one (&run);
  table = zfs_table_parse (run.output, needed);
  table.status = run.status;
  run_clear (&run);
  return table;
}

void
zfs_table_clear (struct zfs_table *table)
{
  free (table->rows);
  free (table->text);
}
