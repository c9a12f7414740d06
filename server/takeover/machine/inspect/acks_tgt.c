/* The LUNs of tgt.  tgtd does not show whether a LUN's write cache is on, so
 * that comes from targets.conf(5), as tgt-admin reads it.
 */
#include "machine/inspect/acks_search.h"
#include "file/file.h"
#include "machine/inspect/findings.h"

#include <glob.h>
#include <unistd.h>

#define DEPTH 8    /* of includes */
#define BRIEF 5000 /* milliseconds; acks_of_tgt reports a slow tgtadm */
#define BLANKS " \t\r\n"

struct reader {
  json_t *luns;   /* the options of each, by its path */
  json_t *target; /* the options of the present target, or NULL */
  json_t *own;    /* its LUNs */
  json_t *lun;    /* the options of the present LUN, or NULL */
};

/* Without the blanks, quotes and equals sign around it. */
static char *
trim (char *text)
{
  char *end;

  text += strspn (text, BLANKS "=\"");
  for (end = strchr (text, '\0'); end > text && strchr (BLANKS "\">", end[-1]);)
    *--end = '\0';
  return text;
}

/* A target's options apply to those of its LUNs that lack their own. */
static void
end_target (struct reader *r)
{
  const char *path;
  json_t *lun;

  json_object_foreach (r->own, path, lun) {
    json_object_update_missing (lun, r->target);
    json_object_set_nocheck (r->luns, path, lun);
  }
  json_decref (r->own);
  json_decref (r->target);
  r->own = r->target = r->lun = NULL;
}

static void
take_line (struct reader *r, const char *key, const char *value)
{
  const char *name = key + (key[0] == '<');

  if (strcmp (key, "<target") == 0) {
    end_target (r);
    r->target = json_object ();
    r->own = json_object ();
  } else if (strncmp (key, "</target", strlen ("</target")) == 0)
    end_target (r);
  else if (name[0] == '/')
    r->lun = NULL;
  else if (r->target && (strcmp (name, "backing-store") == 0 ||
                         strcmp (name, "direct-store") == 0)) {
    json_t *lun = require_member (r->own, value);

    r->lun = key[0] == '<' ? lun : NULL;
  } else if (r->target)
    json_object_set_new_nocheck (r->lun ?: r->target, key,
                                 json_string_nocheck (value));
}

static void
read_files (struct reader *r, const char *pattern, unsigned depth)
{
  AUTO (globfree) glob_t files = {0};
  AUTO_FREE char *line = NULL;
  size_t size;

  glob (host_path (pattern[0] == '/' ? "%s" : "/etc/tgt/%s", pattern), 0, NULL,
        &files);
  for (size_t i = 0; i < files.gl_pathc && depth < DEPTH; i++) {
    AUTO_FCLOSE FILE *file = fopen (files.gl_pathv[i], "re");

    while (file && getline (&line, &size, file) > 0) {
      char *rest = line + strspn (line, BLANKS);
      const char *key, *value;

      *strchrnul (rest, '#') = '\0';
      key = strsep (&rest, BLANKS "=");
      value = rest ? trim (rest) : "";
      if (strcasecmp (key, "include") == 0 || strcmp (key, "<<include") == 0)
        read_files (r, value, depth + 1);
      else if (key[0])
        take_line (r, key, value);
    }
  }
}

/* What tgtd shows overrides the files, and may have further LUNs.  These lines
 * come in this order: tgt_target_show_all in usr/target.c.  The result is the
 * status of tgtadm, which fails if tgtd has stopped and left its socket.
 */
static int
add_running (json_t *luns, int64_t limit)
{
  AUTO (run_clear) struct run run = {};
  char readonly[8] = "", type[16] = "", path[PATH_MAX] = "";
  const char *flags;

  if (access (host_path ("/var/run/tgtd/socket.0"), F_OK) == -1)
    return RUN_MISSING;
  run = run_ask (limit, WORDS ("tgtadm", "--mode", "target", "--op", "show"));
  for (char *rest = run.output, *line; (line = strsep (&rest, "\n"));) {
    sscanf (line, " Readonly: %7s", readonly);
    sscanf (line, " Backing store type: %15s", type);
    sscanf (line, " Backing store path: %4095[^\n]", path);
    flags = strstr (line, " Backing store flags:");
    if (!flags || path[0] != '/')
      continue;
    json_object_update_new (
        require_member (luns, path),
        json_pack ("{s:s, s:o, s:o}", "readonly",
                   strcmp (readonly, "Yes") == 0 ? "1" : "0", "bs-type",
                   json_string_nocheck (type), "bsoflags",
                   json_string_nocheck (flags)));
  }
  return run.status;
}

/* usr/bs_rdwr.c flushes each write if the cache is off.  usr/bs_aio.c never
 * does, but always bypasses the page cache.  With zvol_use_blk_mq, OpenZFS
 * before 2.2.9 and 2.3.5 ignores the flushes of a zvol.
 */
static void
judge (const struct search *s, const char *path, const json_t *lun)
{
  bool aio = status_says (lun, "bs-type", "aio");
  bool flushes = strstr (text_in (lun, "bsoflags"), "sync") ||
                 (!aio && status_says (lun, "write-cache", "off"));
  const char *zvol = acks_zvol_of (s, path);
  const char *dataset = acks_note_served (s, "tgt", path);

  if (!dataset || status_says (lun, "readonly", "1") ||
      (flushes && !(zvol && acks_parameter ("zvol_use_blk_mq") == TL_YES)))
    return;
  if (zvol && !flushes && !aio && !strstr (text_in (lun, "bsoflags"), "direct"))
    acks_add (s,
              "tgt exports %s through the page cache; give its backing-store "
              "write-cache off in /etc/tgt on both machines, and restart tgt",
              zvol);
  else
    acks_need_always (s, "tgt", dataset);
}

static json_t *
configured_luns (void)
{
  struct reader r = {.luns = json_object ()};

  read_files (&r, "targets.conf", 0);
  end_target (&r);
  return r.luns;
}

void
acks_of_tgt (const struct search *s)
{
  json_t *luns = configured_luns (), *lun;
  const char *path;

  if (add_running (luns, ACKS_LIMIT) == RUN_HUNG)
    acks_add (s, "tgt's LUNs are unknown, because tgtadm is too slow; give "
                 "each backing-store write-cache off");
  json_object_foreach (luns, path, lun)
    judge (s, path, lun);
  json_decref (luns);
}

/* A device may be served under another of its names. */
static bool
is_served (json_t *running, const char *path)
{
  const json_t *lun;
  const char *other;

  json_object_foreach (running, other, lun)
    if (strcmp (path, other) == 0 ||
        tl_file_same (host_path ("%s", path), host_path ("%s", other)))
      return true;
  return false;
}

bool
acks_tgt_lacks (char missing[PATH_MAX])
{
  json_auto_t *luns = configured_luns (), *running = json_object ();
  json_t *lun;
  const char *path;

  missing[0] = '\0';
  if (json_object_size (luns) > 0 && add_running (running, BRIEF) == 0)
    json_object_foreach (luns, path, lun)
      if (path[0] == '/' && !is_served (running, path))
        snprintf (missing, PATH_MAX, "%s", path);
  return missing[0];
}
