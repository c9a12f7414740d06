/* Applies the exports, and judges them by the server's table.
 *
 * exportfs leaves out a host name that does not resolve, so that its host gets
 * the rights of its network, and all lines after a bad one.  ZFS runs it at any
 * time, so what it would leave out goes into a file that it reads too.
 */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/fields.h"
#include "lib/journal.h"
#include "file/replace.h"

#include <ctype.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Each exportfs -r flushes the kernel's caches, and undoes what the
 * administrator has exported or withdrawn by hand.  The pause doubles.
 */
#define RETRY_SECONDS 30
#define RETRIES 4

/* ---- The plan ---- */

struct plan {
  struct nfs_hosts hosts;
  struct export_lines lines;
  json_t *spoiled; /* the directories with a BAD line; NULL: not tried */
  int lock;
};

static struct plan
begin (const struct serve_config *config, bool hurry)
{
  struct plan plan = {.hosts = nfs_hosts_look_up (config, hurry),
                      .lock = open (SERVE_NFS_RUN, NFS_DIRECTORY)};

  flock (plan.lock, LOCK_EX);
  plan.lines = exports_lines (true);
  return plan;
}

static void
end (struct plan *plan)
{
  nfs_hosts_clear (&plan->hosts);
  exports_clear (&plan->lines);
  json_decref (plan->spoiled);
  close (plan->lock);
}

static void
try_lines (struct plan *plan)
{
  if (plan->spoiled)
    return;
  exports_try (&plan->lines);
  plan->spoiled = allocated (json_object ());
  FOR_EXPORT_LINES (line, &plan->lines)
    if (line->bad)
      json_object_set_new_nocheck (plan->spoiled, line->directory,
                                   json_true ());
}

/* Its other lines may give the client of a bad line more than was meant. */
static bool
is_spoiled (const struct plan *plan, const struct export_line *line)
{
  return json_object_get (plan->spoiled, line->directory);
}

static void
print_by_address (const struct plan *plan, const struct export_line *line,
                  FILE *out)
{
  const char *client, *address;
  json_t *options, *value;

  json_object_foreach (line->clients, client, options)
    if (plan->hosts.silent || json_object_get (plan->hosts.unresolved, client))
      json_object_foreach (json_object_get (plan->hosts.known, client), address,
                           value) {
        for (const char *at = line->directory; *at; at++)
          fprintf (out, isalnum (*at & 0xff) || *at == '/' ? "%c" : "\\%03o",
                   *at & 0xff);
        fprintf (out, " %s(%s)\n", address, json_string_value (options));
      }
}

/* The text of OWN_EXPORTS, to be freed. */
static char *
own_text (const struct plan *plan)
{
  const char *stopped = ""; /* the file of the last bad line */
  char *text = NULL;
  size_t size;
  FILE *out = allocated (open_memstream (&text, &size));

  FOR_EXPORT_LINES (line, &plan->lines) {
    bool dropped;

    stopped = line->bad ? line->file : stopped;
    dropped = strcmp (stopped, line->file) == 0;
    if (dropped && is_spoiled (plan, line))
      continue;
    if (dropped)
      fprintf (out, "%s\n", line->text);
    print_by_address (plan, line, out);
  }
  fclose (out);
  return text;
}

/* ---- The result ---- */

/* Does the table lack an export for which PLAN has no explanation? */
static bool
find_lacking (const struct plan *plan, char advice[HEALTH_ADVICE_SIZE])
{
  json_t *table = json_object (), *options;
  const char *client;
  char real[PATH_MAX];

  advice[0] = '\0';
  exports_read (serve_nfs_table ("etab"), table);
  FOR_EXPORT_LINES (line, &plan->lines) {
    json_t *in_force =
        json_object_get (table, line->directory)
            ?: json_object_get (table, realpath (line->directory, real) ?: "");

    json_object_foreach (line->clients, client, options)
      if (!advice[0] && exports_lacks (in_force, client) &&
          (json_object_get (plan->hosts.known, client) ||
           !json_object_get (plan->hosts.unresolved, client)) &&
          !is_spoiled (plan, line))
        snprintf (advice, HEALTH_ADVICE_SIZE,
                  "%.150s is not exported to %.80s; run exportfs -r, or remove "
                  "that export",
                  line->directory, client);
  }
  json_decref (table);
  return advice[0];
}

/* MISSING: a client is not served. */
static json_t *
fault (const char *detail, const char *advice, bool missing)
{
  return json_pack ("{s:s, s:o, s:b}", "detail", detail, "advice",
                    tl_json_string (advice), "missing", missing);
}

static json_t *
fault_of_names (const struct plan *plan)
{
  const char *name, *worst = NULL;
  char advice[HEALTH_ADVICE_SIZE];
  bool missing = false;
  json_t *value;

  json_object_foreach (plan->hosts.unresolved, name, value)
    if (!worst || (!missing && !json_object_get (plan->hosts.known, name))) {
      worst = name;
      missing = !json_object_get (plan->hosts.known, name);
    }
  if (!worst)
    return NULL;
  snprintf (advice, sizeof advice,
            "%.80s%s does not resolve, and %s; repair the name server, or add "
            "the name to /etc/hosts on both machines, or correct the export",
            worst,
            json_object_size (plan->hosts.unresolved) > 1 ? ", like others,"
                                                          : "",
            missing ? "has at most the rights of its network"
                    : "keeps its rights at its last known address");
  return fault ("a host name in the exports does not resolve", advice, missing);
}

/* What is wrong, with the text of OWN_EXPORTS; or NULL. */
static json_t *
find_cause (const struct plan *plan)
{
  char advice[HEALTH_ADVICE_SIZE], *own = own_text (plan);
  json_t *cause = NULL;

  FOR_EXPORT_LINES (line, &plan->lines)
    if (!cause && line->bad) {
      exports_describe (line, advice, sizeof advice);
      cause = fault ("the exports have a bad line", advice, true);
    } else if (!cause && line->number == 0) {
      snprintf (advice, sizeof advice,
                "%.200s cannot be read; mount its dataset, or remove the link",
                line->file);
      cause = fault ("a file of exports is missing", advice, true);
    }
  cause = cause ?: fault_of_names (plan);
  json_object_set_new (cause, "own", tl_json_string (own));
  free (own);
  return cause;
}

static void
store (const char *path, const char *head, const char *text)
{
  struct tl_replacement with = {.mode = 0644, .concurrent = true};
  AUTO_FREE char *all = allocate (strlen (head) + strlen (text) + 1, 1);

  with.text = all;
  stpcpy (stpcpy (all, head), text);
  if (!text[0])
    unlink (path);
  else if (tl_file_replace (AT_FDCWD, path, &with) != TL_REPLACE_DONE)
    serve_complain (TL_DONE, "cannot write %s: %m", path);
}

static void
store_own (const struct plan *plan)
{
  AUTO_FREE char *own = own_text (plan);

  if (own[0])
    mkdir ("/etc/exports.d", 0755);
  store (OWN_EXPORTS, "# Do not edit: see twinlog-services(7).\n", own);
}

/* RECORD has the "cause", any lacking "result" and its "retries", and the
 * "table" if no exportfs has run for the fault.
 */
static void
store_record (json_t *record)
{
  char *text = allocated (json_dumps (record, 0)), advice[HEALTH_ADVICE_SIZE];
  bool was = access (SERVE_EXPORTS_FAULT, F_OK) == 0;
  bool is =
      json_object_get (record, "cause") || json_object_get (record, "result");

  store (SERVE_EXPORTS_FAULT, "", is ? text : "");
  if (nfs_exports_fault (advice, &(bool){0}))
    serve_complain (TL_DONE, "%s", advice);
  else if (was)
    tl_log (TL_INFO, "everything is exported now");
  free (text);
  json_decref (record);
}

/* The status of exportfs. */
static int
export_all (struct plan *plan, struct run how)
{
  store_own (plan);
  how.argv = WORDS ("exportfs", "-r");
  how.without_dns = plan->hosts.silent;
  run_one (&how);
  say_output (&how, "exportfs");
  run_clear (&how);
  return how.status;
}

/* With HURRY, a name server that falls silent costs at most NFS_DNS_LIMIT. */
static int
apply (struct plan *plan, bool hurry, int64_t retries)
{
  json_t *names = plan->hosts.names,
         *record = json_pack ("{s:I}", "retries", (json_int_t)retries);
  struct run how = {0};
  char advice[HEALTH_ADVICE_SIZE];
  int status;

  if (hurry && json_object_size (names) > 0)
    how = (struct run){.env = NFS_QUICK_DNS, .limit = NFS_DNS_LIMIT};
  status = export_all (plan, how);
  if (status == RUN_HUNG) {
    plan->hosts.silent = true;
    json_object_update (plan->hosts.unresolved, names);
    status = export_all (plan, how);
  }
  if (!plan->spoiled && (status != 0 || find_lacking (plan, advice))) {
    try_lines (plan);
    if (find_lacking (plan, advice))
      status = export_all (plan, how);
  }
  json_object_set_new (record, "cause", find_cause (plan));
  if (find_lacking (plan, advice))
    json_object_set_new (record, "result",
                         fault ("an export is missing", advice, true));
  store_record (record);
  return status == 0 ? TL_DONE : TL_FAILED;
}

/* The lines that OWN_EXPORTS has now must not leave the table for a moment. */
int
nfs_exports_apply (const struct serve_config *config)
{
  AUTO (end) struct plan plan = begin (config, true);

  if (access (SERVE_EXPORTS_FAULT, F_OK) == 0)
    try_lines (&plan);
  return apply (&plan, true, 0);
}

static bool
is_retry_due (const json_t *record)
{
  int64_t retries = number_in (record, "retries");
  struct stat last;

  return json_object_get (record, "result") && retries < RETRIES &&
         stat (SERVE_EXPORTS_FAULT, &last) == 0 &&
         labs (time (NULL) - last.st_mtime) >= RETRY_SECONDS << retries;
}

/* An export that has gone without any fault is reported, but not restored.  The
 * table keeps a name that stops resolving, so the addresses only stand by.  But
 * any exportfs, even with -u, and a restart of rpc.mountd drop that name.
 * A name that no longer exists must not wait for that.
 */
void
nfs_exports_repair (const struct serve_config *config, bool changed)
{
  AUTO (end) struct plan plan = begin (config, false);
  json_auto_t *record = json_load_file (SERVE_EXPORTS_FAULT, 0, NULL),
              *cause = NULL;
  const json_t *before = json_object_get (record, "cause");
  json_int_t table = nfs_table_stamp ();
  bool untouched =
      !changed && (!record || number_in (record, "table") == table);
  char advice[HEALTH_ADVICE_SIZE];
  bool differs;

  if (!untouched && (record || find_lacking (&plan, advice)))
    try_lines (&plan);
  cause = find_cause (&plan);
  differs = (cause || before) && !json_equal (cause, before) &&
            (record || changed || text_in (cause, "own")[0]);
  if (differs && untouched && !plan.hosts.forgot) {
    store_own (&plan);
    store_record (json_pack ("{s:O*, s:I}", "cause", cause, "table", table));
  } else if (differs || plan.hosts.forgot ||
             (changed && json_object_get (record, "table")))
    apply (&plan, false, 0);
  else if (json_object_get (record, "result") && !find_lacking (&plan, advice))
    store_record (json_pack ("{s:O*}", "cause", cause));
  else if (is_retry_due (record))
    apply (&plan, false, number_in (record, "retries") + 1);
  else if (!json_object_get (record, "result") && find_lacking (&plan, advice))
    store_record (json_pack ("{s:O*, s:o, s:i}", "cause", before, "result",
                             fault ("an export is missing", advice, true),
                             "retries", RETRIES));
}

int64_t
nfs_exports_edits (void)
{
  AUTO (globfree) glob_t files = {0};
  int64_t sum = 0;
  struct stat is;

  glob ("/etc/{hosts,exports,exports.d/*.exports}", GLOB_BRACE, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (strcmp (files.gl_pathv[i], OWN_EXPORTS) != 0 &&
        stat (files.gl_pathv[i], &is) == 0)
      sum += is.st_ctim.tv_sec + is.st_ctim.tv_nsec + is.st_size;
  return sum;
}

const char *
nfs_exports_fault (char advice[HEALTH_ADVICE_SIZE], bool *missing)
{
  static char detail[HEALTH_DETAIL_SIZE];
  json_auto_t *record = json_load_file (SERVE_EXPORTS_FAULT, 0, NULL);
  const json_t *worst =
      json_object_get (record, "result") ?: json_object_get (record, "cause");

  snprintf (detail, sizeof detail, "%s", text_in (worst, "detail"));
  snprintf (advice, HEALTH_ADVICE_SIZE, "%s", text_in (worst, "advice"));
  *missing = status_is_true (worst, "missing");
  return detail[0] ? detail : NULL;
}

void
nfs_exports_forget (void)
{
  unlink (OWN_EXPORTS);
  unlink (SERVE_EXPORTS_FAULT);
}
