/* The clients that a grace period waits for.  The kernel does not list them,
 * but nfsdcld has a table of the previous server's clients, and one of those
 * that have finished reclaiming (utils/nfsdcld/sqlite.c in nfs-utils).
 */
#include "serve/nfs.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPY SERVE_NFS_RUN "/cld.sqlite"
#define DATABASE_MAX (64 << 20)
#define HEADER 100 /* bytes, with a counter of the commits */
#define SHOWN 64   /* characters of a client's name */

enum tl_fact
nfs_grace_has_ended (void)
{
  char line[8];

  if (!host_line ("/proc/fs/nfsd/v4_end_grace", line, sizeof line))
    return TL_UNKNOWN;
  return line[0] == 'Y' ? TL_YES : line[0] == 'N' ? TL_NO : TL_UNKNOWN;
}

/* Linux calls itself "Linux NFSv4.2 [UNIQUIFIER/]HOST". */
void
nfs_name_client (char name[HEALTH_NAME_SIZE], const char *id,
                 const char *address)
{
  if (fnmatch ("Linux NFSv4.[1-9] *[!/]", id, 0) == 0)
    id = strchr (id, '/') ? strrchr (id, '/') + 1
                          : id + strlen ("Linux NFSv4.2 ");
  snprintf (name, HEALTH_NAME_SIZE, "%.*s%s%s%.45s", SHOWN, id,
            strlen (id) > SHOWN ? "..." : "", address[0] ? " at " : "",
            address);
}

/* As the kernel does. */
static void
escape (char id[NFS_ID_SIZE], const unsigned char *bytes, int length)
{
  id[0] = '\0';
  for (int i = 0; i < length && i < NFS_ID_SIZE / 4; i++) {
    int c = bytes[i];
    bool plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';

    id += snprintf (id, 5, plain ? "%c" : "\\x%02x", c);
  }
}

static void
name_awaited (char name[HEALTH_NAME_SIZE], const char *id, int state)
{
  int fd = openat (state, NFS_ADDRESSES, O_RDONLY | O_CLOEXEC);
  AUTO_FCLOSE FILE *list = fd == -1 ? NULL : fdopen (fd, "r");
  char line[INET6_ADDRSTRLEN + NFS_ID_SIZE + 1];
  const char *address = "";

  while (list && !address[0] && fgets (line, sizeof line, list)) {
    char *space = line + strspn (line, "0123456789abcdef.:");

    line[strcspn (line, "\n")] = '\0';
    if (*space == ' ' && strcmp (space + 1, id) == 0) {
      *space = '\0';
      address = line;
    }
  }
  nfs_name_client (name, id, address);
}

static bool
is_committing (int state)
{
  return faccessat (state, NFS_DATABASE "-journal", F_OK, 0) == 0;
}

/* A reader's lock could make nfsdcld fail to record a client.  So take a copy
 * without a lock, and reject it if a commit has overlapped.
 */
static bool
copy_database (int state)
{
  AUTO_CLOSE int fd = openat (state, NFS_DATABASE, O_RDONLY | O_CLOEXEC),
                 copy = -1;
  unsigned char before[HEADER], after[HEADER];
  struct stat is;

  if (fd == -1)
    return false;
  if (pread (fd, before, HEADER, 0) == HEADER && !is_committing (state) &&
      fstat (fd, &is) == 0 && is.st_size <= DATABASE_MAX)
    copy = open (COPY, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  return copy != -1 &&
         sendfile (copy, fd, NULL, (size_t)is.st_size) == is.st_size &&
         !is_committing (state) && pread (fd, after, HEADER, 0) == HEADER &&
         memcmp (before, after, HEADER) == 0;
}

/* NULL if the tables are not those of a grace period. */
static sqlite3_stmt *
select_awaited (sqlite3 *copy)
{
  sqlite3_stmt *epochs, *rows = NULL;
  char query[128];

  if (sqlite3_prepare_v2 (copy, "SELECT recovery, current FROM grace", -1,
                          &epochs, NULL) == SQLITE_OK &&
      sqlite3_step (epochs) == SQLITE_ROW) {
    snprintf (query, sizeof query,
              "SELECT id FROM \"rec-%016llx\" EXCEPT "
              "SELECT id FROM \"rec-%016llx\" ORDER BY id",
              (unsigned long long)sqlite3_column_int64 (epochs, 0),
              (unsigned long long)sqlite3_column_int64 (epochs, 1));
    sqlite3_prepare_v2 (copy, query, -1, &rows, NULL);
  }
  sqlite3_finalize (epochs);
  return rows;
}

static void
list_awaited (struct health_grace *grace, sqlite3_stmt *rows, int state)
{
  char id[NFS_ID_SIZE];
  unsigned n = 0;
  int result;

  for (; (result = sqlite3_step (rows)) == SQLITE_ROW; n++)
    if (n < HEALTH_NAMES) {
      const unsigned char *bytes = sqlite3_column_blob (rows, 0);

      escape (id, bytes, sqlite3_column_bytes (rows, 0));
      name_awaited (grace->names[n], id, state);
    }
  if (result == SQLITE_DONE)
    grace->awaited = n;
}

struct health_grace
nfs_look_at_grace (int state)
{
  struct health_grace grace = {.ended = nfs_grace_has_ended ()};
  sqlite3_stmt *rows = NULL;
  sqlite3 *copy = NULL;

  if (grace.ended != TL_NO)
    return grace;
  if (copy_database (state) &&
      sqlite3_open_v2 (COPY, &copy, SQLITE_OPEN_READONLY, NULL) == SQLITE_OK)
    rows = select_awaited (copy);
  if (rows)
    list_awaited (&grace, rows, state);
  sqlite3_finalize (rows);
  sqlite3_close (copy);
  unlink (COPY);
  return grace;
}
