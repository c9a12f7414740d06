/* The agent's files in /var/lib/twinlog and /run. */
#include "machine/here.h"
#include "machine/requests.h"
#include "file/file.h"
#include "file/replace.h"

#include <inttypes.h>

#define JSON_MAX (4 << 20) /* bytes */

const char *
machine_record_name (enum record record, uint64_t guid)
{
  static const char *const suffixes[RECORDS] = {
      [RECORD_POOLS] = "pools",         [RECORD_ADMITTED] = "admitted",
      [RECORD_LOSS] = "loss",           [RECORD_PEER_LOSS] = "peer-loss",
      [RECORD_HELD] = "held",           [RECORD_REGISTERING] = "registering",
      [RECORD_DISTURBED] = "disturbed", [RECORD_STOPPED] = "stopped",
      [RECORD_FAILED] = "failed",       [RECORD_SERVED] = "served",
      [RECORD_LEAVING] = "leaving",     [RECORD_STARTED] = "started",
      [RECORD_REPLAYS] = "replays",     [RECORD_MAINTENANCE] = "maintenance",
      [RECORD_RESET] = "reset",         [RECORD_REQUIRED] = "required"};
  const char *volume = here.options.volume;

  if (record == RECORD_TXG)
    return host_path ("/var/lib/twinlog/%s.%" PRIu64 ".txg", volume, guid);
  if (record == RECORD_UNFENCED)
    return host_path ("/var/lib/twinlog/%s.unfenced.%" PRIu64, volume, guid);
  if (record == RECORD_SERIAL)
    return host_path ("/run/twinlog-%s.serial.%" PRIu64, volume, guid);
  return host_path (record < RECORD_HELD ? "/var/lib/twinlog/%s.%s"
                                         : "/run/twinlog-%s.%s",
                    volume, suffixes[record]);
}

bool
machine_has_record (enum record record, uint64_t guid)
{
  return access (machine_record_name (record, guid), F_OK) == 0;
}

/* Root imports the pools that RECORD_POOLS names, so its owner is checked. */
static char *
load_json (enum record record)
{
  const char *path = machine_record_name (record, 0);
  char why[TL_WHY], *text;
  FILE *file = record == RECORD_POOLS ? tl_file_stream (path, TL_FILE_OWN, why)
                                      : fopen (path, "re");
  struct stat st;
  size_t length;

  if (!file)
    return NULL;
  length = fstat (fileno (file), &st) == 0
               ? (size_t)earlier (st.st_size, JSON_MAX)
               : 0;
  text = allocated (malloc (length + 1));
  length = fread (text, 1, length, file);
  fclose (file);
  text[length] = '\0';
  if (length > 0 && text[length - 1] == '\n')
    text[length - 1] = '\0';
  return text;
}

/* The node's user can create files of any size in /var/lib/twinlog. */
char *
machine_load (enum record record, uint64_t guid)
{
  char line[1024];

  if (record == RECORD_POOLS || record == RECORD_HELD ||
      record == RECORD_SERVED || record == RECORD_REQUIRED)
    return load_json (record);
  return host_line (machine_record_name (record, guid), line, sizeof line)
             ? allocated (strdup (line))
             : NULL;
}

static bool
sync_directory (const char *path)
{
  char why[TL_WHY];
  AUTO_CLOSE int fd = tl_file_directory (path, why);

  return fd != -1 && fsync (fd) == 0;
}

static bool
replace (const char *path, const char *text)
{
  struct tl_replacement with = {.text = text,
                                .newline = true,
                                .mode = 0600,
                                .durability = TL_DURABLE_FULLY};
  char why[TL_WHY];
  AUTO_CLOSE int dir = tl_file_directory (path, why);

  return dir != -1 && tl_file_replace (dir, strrchr (path, '/') + 1, &with) ==
                          TL_REPLACE_DONE;
}

/* An earlier call may have removed the file, and then failed to sync. */
static bool
erase (const char *path)
{
  if (unlink (path) == -1 && errno != ENOENT)
    return false;
  return sync_directory (path) || errno == ENOENT;
}

/* Even a full /run has room for an empty file. */
static bool
create_empty (const char *path)
{
  int fd = open (path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

  return fd != -1 && close (fd) == 0;
}

bool
machine_store (enum record record, uint64_t guid, const char *text)
{
  const char *path = machine_record_name (record, guid);

  if (!text)
    return erase (path);
  return record >= RECORD_REGISTERING ? create_empty (path)
                                      : replace (path, text);
}

uint64_t
machine_write_through_request (void)
{
  return write_through_request (here.options.volume);
}

int64_t
machine_count_inspections (bool adding)
{
  return request_count_inspections (here.options.volume, adding);
}
