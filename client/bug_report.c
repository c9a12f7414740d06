/* twinlog bug-report.  It changes nothing, and opens no key file. */
#include "arguments.h"
#include "commands.h"
#include "names.h"
#include "lib/cleanup.h"
#include "lib/exit.h"
#include "file/file.h"
#include "lib/host.h"
#include "lib/run.h"
#include "query/volume.h"
#include "redact.h"

#include <fcntl.h>
#include <stdcountof.h>
#include <unistd.h>

#define LIMIT 30 /* seconds for each program, unless --timeout is given */
#define SELF "/proc/self/exe"
#define JOURNAL "journalctl", "--quiet", "--output=short-iso-precise"

/* ZFS lists no user properties here, and no keylocation=, which may be a URL.
 */
static const struct {
  enum redact_text kind;
  const char *argv[12];
} programs[] = {
    {REDACT_LISTING, {SELF, "--version"}},
    {REDACT_LISTING, {"date", "--iso-8601=seconds"}},
    {REDACT_LISTING, {"uname", "-a"}},
    {REDACT_LISTING,
     {"cat", "/etc/os-release", "/proc/uptime", "/proc/loadavg",
      "/proc/meminfo"}},
    {REDACT_LISTING, {"nbdkit", "--version"}},
    {REDACT_LISTING, {"zfs", "version"}},
    {REDACT_LOG, {SELF, "history"}},
    {REDACT_STATUS, {SELF, "status", "--all", "--json"}},
    {REDACT_LOG,
     {"systemctl", "list-units", "--all", "--full", "twinlog*", "nfs*",
      "zfs*"}},
    {REDACT_LISTING, {"zpool", "status", "-P"}},
    {REDACT_LISTING,
     {"zpool", "get", "size,capacity,cachefile,multihost,failmode,ashift"}},
    {REDACT_LISTING,
     {"zfs", "list", "-o",
      "name,used,mounted,mountpoint,canmount,sync,logbias,keystatus,sharenfs"}},
    {REDACT_LISTING, {"cat", "/var/lib/nfs/etab"}},
    {REDACT_LISTING, {"lsblk", "-o", "NAME,TYPE,SIZE,TRAN,VENDOR,MODEL,REV"}},
    {REDACT_LISTING, {"ip", "-brief", "address"}},
    {REDACT_LOG, {JOURNAL, "--lines=5000", "--unit=twinlog*"}},
    {REDACT_LOG,
     {JOURNAL, "--lines=500", "-ttwinlog", "-ttwinlog-move",
      "-ttwinlog-failover", "-ttwinlog-ocf", "_UID=0"}},
    {REDACT_LOG, {JOURNAL, "--lines=500", "--dmesg", "--boot=-1"}},
    {REDACT_LOG, {JOURNAL, "--lines=500", "--dmesg"}},
};
#define PROGRAMS countof (programs)

struct report {
  json_t *secrets;
  FILE *out;
};

/* To be freed; NULL with WHY. */
static char *
load (const char *path, char why[TL_WHY])
{
  int fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_ANY, why);
  char *text = fd == -1 ? NULL : tl_file_load (fd, &(size_t){0});

  if (fd != -1 && !text)
    tl_why_errno (why);
  return text;
}

static int
learn_line (void *opaque, const char *key, const char *value, unsigned number,
            char *error, size_t error_size)
{
  const struct report *report = opaque;
  AUTO_FREE char *line = NULL;

  if (asprintf (&line, "%s=%s", key, value) == -1)
    return -1;
  redact_learn (report->secrets, line, false);
  return 0;
}

/* The parser knows the encodings, but skips comments and stops at an error. */
static void
learn_file (void *opaque, const char *path, const char *stem)
{
  const struct report *report = opaque;
  char why[TL_WHY], *text = load (path, why);

  if (!text)
    return;
  redact_learn (report->secrets, text, false);
  tl_ini_read (path, learn_line, opaque, why, sizeof why);
  free (text);
}

static void
write_file (void *opaque, const char *path, const char *stem)
{
  const struct report *report = opaque;
  char why[TL_WHY], *text = load (path, why);

  fprintf (report->out, "\n==== %s\n", path);
  if (text)
    redact_write_file (report->secrets, text, report->out);
  else
    fprintf (report->out, "(%s)\n", why);
  free (text);
}

static void
write_run (const struct report *report, const struct run *run,
           enum redact_text kind)
{
  fputs ("\n====", report->out);
  for (const char *const *word = run->argv; *word; word++)
    fprintf (report->out, " %s", strcmp (*word, SELF) == 0 ? "twinlog" : *word);
  fputc ('\n', report->out);
  redact_write (report->secrets, run->output, kind, report->out);
  if (run->status == RUN_HUNG)
    fputs ("(it did not finish in time)\n", report->out);
  else if (run->status != 0)
    fprintf (report->out, "(exit status %d)\n", run->status);
}

/* The report would be unreadable without these. */
static void
spare_names (json_t *secrets, const struct volume *volume)
{
  json_t *node = status_of (volume->control, NULL, NULL), *pool;
  size_t i;

  json_object_del (secrets, volume->name);
  json_object_del (secrets, command_word (node, "node"));
  json_object_del (secrets, command_word (node, "peer-node"));
  json_array_foreach (
      json_object_get (json_object_get (node, "machine"), "pools"), i, pool)
    json_object_del (secrets, command_word (pool, "name"));
  json_decref (node);
}

/* A volume's file can be elsewhere, and /run has the commands in force. */
static void
learn_files (struct report *report)
{
  AUTO (volume_list_clear) struct volume_list list = {};

  volume_each_file (host_path (TL_CONFIG_DIRECTORY), "", ".conf", learn_file,
                    report);
  volume_each_file (host_path ("/run"), "twinlog-", ".settings", learn_file,
                    report);
  volume_list (&list, NULL);
  for (size_t i = 0; i < list.n; i++)
    if (list.all[i].file[0])
      learn_file (report, list.all[i].file, NULL);
  for (size_t i = 0; i < list.n; i++)
    spare_names (report->secrets, &list.all[i]);
}

static void
write_report (FILE *out, int64_t limit)
{
  struct report report = {json_object (), out};
  struct run runs[PROGRAMS];
  char kernel[8192];

  for (size_t i = 0; i < PROGRAMS; i++)
    runs[i] = (struct run){.argv = programs[i].argv, .limit = limit};
  run_some (runs, PROGRAMS, 4);
  for (size_t i = 0; i < PROGRAMS; i++)
    redact_learn (report.secrets, runs[i].output, true);
  if (host_line (host_path ("/proc/cmdline"), kernel, sizeof kernel))
    redact_learn_kernel (report.secrets, kernel);
  learn_files (&report);
  fputs ("twinlog bug report.  Commands and keys are hidden; names and "
         "addresses are not.\n",
         out);
  volume_each_file (host_path (TL_CONFIG_DIRECTORY), "", ".conf", write_file,
                    &report);
  for (size_t i = 0; i < PROGRAMS; i++) {
    write_run (&report, &runs[i], programs[i].kind);
    run_clear (&runs[i]);
  }
  json_decref (report.secrets);
}

int
command_bug_report (const struct arguments *arguments)
{
  const char *path = arguments->value[OPTION_OUTPUT];
  FILE *out = stdout;
  bool failed;

  if (arguments->volume && !names_is_volume (arguments->volume))
    return command_complain (TL_USAGE,
                             "bug-report covers every volume: name none");
  if (arguments->volume)
    command_complain (TL_DONE, "the report covers every volume, not only %s",
                      arguments->volume);
  if (geteuid () != 0)
    return command_complain (TL_FAILED,
                             "run this as root, which can read the logs and "
                             "the commands that must be hidden");
  if (path) {
    int fd = open (path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    out = fd == -1 ? NULL : fdopen (fd, "w");
  }
  if (!out)
    return command_complain (TL_FAILED, "cannot create %s: %m; name a new file",
                             path);
  write_report (out, arguments->timeout ?: LIMIT * 1000);
  if (!path)
    return command_written ();
  failed = ferror (out);
  if (fclose (out) != 0 || failed)
    return command_complain (TL_FAILED, "cannot write %s: %m", path);
  printf ("wrote %s; read it before you send it, and add the other machine's\n",
          path);
  return command_written ();
}
