/* Requests for an inspection.  Each adds a byte to a file, whose size is its
 * number.
 */
#include "machine/inspect/inspect.h"
#include "lib/status.h"
#include "lib/facts.h"

#include "control/status_json.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define REQUEST "/run/twinlog-%s.inspect"

int64_t
inspect_last_request (const char *volume)
{
  struct stat st;

  return stat (host_path (REQUEST, volume), &st) == 0 ? st.st_size : 0;
}

int64_t
inspect_request (const char *volume)
{
  int fd = open (host_path (REQUEST, volume),
                 O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  off_t number =
      fd != -1 && write (fd, "\n", 1) == 1 ? lseek (fd, 0, SEEK_CUR) : -1;

  if (fd != -1)
    close (fd);
  return number;
}

bool
inspect_is_offered (const json_t *report)
{
  return json_object_get (report, "requests") &&
         !json_is_false (json_object_get (report, "current")) &&
         tl_json_age (report) < TL_REPORT_VALID;
}

/* Does its agent owe an inspection for REQUEST, which is counted in KEY? */
static bool
owes (const json_t *report, const json_t *other, const char *key,
      int64_t request)
{
  const json_t *inspection = json_object_get (report, "inspection");

  return inspect_is_offered (report) &&
         (!status_is_true (inspection, "valid") ||
          json_integer_value (json_object_get (inspection, key)) < request ||
          (inspect_is_offered (other) && require_is_unchecked (report, other)));
}

bool
inspect_peer_owes (const json_t *status, int64_t request)
{
  const json_t *own = json_object_get (status, "machine");

  return inspect_is_offered (own) &&
         status_says (json_object_get (status, "peer-parameters"), "takeover",
                      command_word (status, "takeover")) &&
         owes (json_object_get (status, "peer-machine"), own, "peer-requests",
               request);
}

bool
inspect_is_awaited (const json_t *status, int64_t request)
{
  return owes (json_object_get (status, "machine"),
               json_object_get (status, "peer-machine"), "requests", request) ||
         inspect_peer_owes (status, request);
}
