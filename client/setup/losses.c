/* The settings without which a crash loses what a client was told is done. */
#include "setup/setup.h"
#include "machine/inspect/acks.h"
#include "machine/inspect/findings.h"
#include "machine/zfs/notes.h"
#include "machine/zfs/table.h"
#include "serve/serve.h"

#include <sys/stat.h>

/* With a root on ZFS, the module is loaded with the initramfs's options. */
static bool
has_initramfs (void)
{
  return setup_exists (host_path ("/usr/share/initramfs-tools/hooks/zfs"));
}

static bool
is_kind (const json_t *change, const char *kind)
{
  return strcmp (require_text (change, 0), kind) == 0;
}

static enum tl_setup_step
step_of (const json_t *change)
{
  return is_kind (change, "option") ? TL_SETUP_OPTIONS : TL_SETUP_SETTINGS;
}

static struct acks
find (const struct setup_job *job)
{
  json_auto_t *pools =
      json_pack ("[s*]", job->facts.imported == TL_YES ? job->pool : NULL);

  return acks_find (&job->parameters.config, pools, ACKS_PATIENCE);
}

void
setup_find_losses (struct setup_job *job)
{
  AUTO (acks_clear) struct acks acks = find (job);
  char line[SETUP_LINE];
  const json_t *item;
  size_t i;

  json_array_foreach (acks.lines, i, item) {
    tl_finding_line (TL_FINDING_EARLY_ACK, "", NULL, json_string_value (item),
                     line, sizeof line);
    printf ("Warning: %s\n", line);
  }
  if (i > 0)
    puts ("Setup changes none of these settings.\n");
  job->closings = json_incref (acks.changes);
  json_array_foreach (job->closings, i, item)
    *(step_of (item) == TL_SETUP_OPTIONS ? &job->facts.options
                                         : &job->facts.settings) = true;
}

bool
setup_restarts_nfs (const struct setup_job *job)
{
  const json_t *change;

  FOR_REQUIRED (job->closings, "nfs", change)
    return true;
  return false;
}

/* ---- The changes ---- */

static void
show (const char *indent, const json_t *change)
{
  const char *name = require_text (change, CHANGE_NAME);
  const char *value = require_text (change, CHANGE_VALUE);

  if (is_kind (change, "option"))
    printf ("%sset %s=%s, now and in %s%s\n", indent, name, value,
            host_path (ACKS_OPTIONS),
            has_initramfs () ? ", and run update-initramfs -u" : "");
  else if (is_kind (change, "nfs"))
    printf ("%sturn NFSv4.2 off, which no client uses now; a mount with "
            "vers=4.2 then fails\n",
            indent);
  else
    printf ("%szfs set %s=%s %s\n", indent, name, value,
            SHELL_WORD (require_text (change, CHANGE_DATASET)));
}

void
setup_show_closings (const struct setup_job *job, enum tl_setup_step step)
{
  const json_t *change;
  size_t i;

  json_array_foreach (job->closings, i, change)
    if (step_of (change) == step) {
      show ("  ", change);
      printf ("    (or a crash loses writes: %s)\n",
              require_text (change, CHANGE_LOSS));
    }
}

static void
update_initramfs (const struct setup_job *job)
{
  if (has_initramfs () &&
      setup_run (job, WORDS ("update-initramfs", "-u")) != 0)
    puts ("Warning: update-initramfs -u has failed; run it before the next "
          "boot.");
}

static void
set_parameter (const char *name, const char *value)
{
  if (!serve_write (host_path (ACKS_PARAMETERS "%s", name), "%s\n", value))
    GIVE_UP (TL_FAILED, "cannot set %s: %m", name);
}

/* The value in force is last, because a later run looks at that. */
static void
set_option (const struct setup_job *job, const char *name, const char *value)
{
  char text[256];

  snprintf (text, sizeof text,
            "# Written by twinlog setup; see twinlog-services(7).\n"
            "options zfs %s=%s\n",
            name, value);
  mkdir (host_path ("/etc/modprobe.d"), 0755);
  setup_write (host_path (ACKS_OPTIONS), text, true);
  update_initramfs (job);
  set_parameter (name, value);
}

/* Before the handover, that restart is still to come. */
static void
end_v42 (const struct setup_job *job)
{
  const char *state = job->parameters.config.serve_nfs;
  char unit[128];

  mkdir (host_path ("%s", state), 0700); /* as the server's first start would */
  setup_write (host_path ("%s/" SERVE_NO_V42, state), "", true);
  snprintf (unit, sizeof unit, "twinlog-nfs@%s", job->volume);
  if (!job->facts.pending)
    setup_do (job, WORDS ("systemctl", "try-restart", unit));
}

/* One command sets both, so that --undo finds exactly what setup has set. */
static void
set_property (const struct setup_job *job, const char *name, const char *value,
              const char *dataset)
{
  char setting[64], note[96];

  snprintf (setting, sizeof setting, "%s=%s", name, value);
  snprintf (note, sizeof note, SETUP_NOTE "%s", setting);
  if (setup_run (job, WORDS ("zfs", "set", setting, note, dataset)) != 0)
    GIVE_UP (TL_FAILED, "zfs set fails; correct the cause, and run this again");
}

static bool
has (const json_t *changes, const json_t *change)
{
  const json_t *other;
  size_t i;

  json_array_foreach (changes, i, other)
    if (json_equal (change, other))
      return true;
  return false;
}

/* Since the question, somebody may have set a value, or a client have mounted.
 * So each change must still be due, and that of NFS be so at the very end.
 */
static void
make_changes (const struct setup_job *job, const char *kind)
{
  AUTO (acks_clear) struct acks now = {};
  const json_t *change;

  FOR_REQUIRED (job->closings, kind, change) {
    const char *name = require_text (change, CHANGE_NAME);
    const char *value = require_text (change, CHANGE_VALUE);

    if (!now.changes)
      now = find (job);
    if (!has (now.changes, change)) {
      show ("No longer to be done: ", change);
      continue;
    }
    show ("+ ", change);
    if (is_kind (change, "option"))
      set_option (job, name, value);
    else if (is_kind (change, "nfs"))
      end_v42 (job);
    else
      set_property (job, name, value, require_text (change, CHANGE_DATASET));
  }
}

void
setup_close_losses (struct setup_job *job, enum tl_setup_step step)
{
  if (step == TL_SETUP_OPTIONS) {
    make_changes (job, "option");
    job->facts.options = false;
  } else {
    make_changes (job, "property");
    make_changes (job, "nfs");
    job->facts.settings = false;
  }
}

/* ---- --undo ---- */

/* A value that somebody has changed since stays. */
void
setup_undo_property (const struct setup_job *job, const char *note,
                     const char *dataset, const char *value)
{
  AUTO (zfs_table_clear) struct zfs_table table = {};
  struct zfs_query query = {.dataset = dataset,
                            .columns = "value",
                            .alone = true,
                            .local = true,
                            .limit = SETUP_LIMIT};

  if (strncmp (note, SETUP_NOTE, strlen (SETUP_NOTE)) != 0)
    return;
  query.properties = note + strlen (SETUP_NOTE);
  table = zfs_table_read (&query, 1);
  if (table.status != 0)
    GIVE_UP (TL_FAILED, "zfs get fails; see zpool status, and run this again");
  if (table.n > 0 && strcmp (table.rows[0][0], value) == 0)
    setup_do (job, WORDS ("zfs", "inherit", query.properties, dataset));
  setup_do (job, WORDS ("zfs", "inherit", note, dataset));
}

void
setup_undo_options (const struct setup_job *job)
{
  if (!setup_exists (host_path (ACKS_OPTIONS)))
    return;
  printf ("+ delete %s\n", host_path (ACKS_OPTIONS));
  set_parameter (ACKS_FALLOCATE, ACKS_FALLOCATE_DEFAULT);
  setup_delete (host_path (ACKS_OPTIONS), "{.setup,}");
  update_initramfs (job);
}
