/* Asks systemd for the units of the serving target. */
#include "serve/units.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/record.h"
#include "lib/run.h"

#include <fnmatch.h>
#include <string.h>

#define SHOW_LIMIT 30000 /* milliseconds */

/* In a list, systemctl quotes a name that has a backslash as a shell would. */
char *
units_names_in (const char *text)
{
  char *names = allocate (strlen (text) + 3, 1), *end = names;
  bool quoted = false;

  *end++ = ' ';
  for (; *text && *text != '\n'; text++)
    if (*text == '"')
      quoted = !quoted;
    else {
      text += quoted && text[0] == '\\' && text[1];
      *end++ = *text;
    }
  *end = ' ';
  return names;
}

static bool
says (const char *properties, const char *key, const char *word)
{
  char value[32];

  record_value (properties, key, value, sizeof value);
  return strcmp (value, word) == 0;
}

static enum unit_state
state_in (const char *p)
{
  if (says (p, "ActiveState", "reloading"))
    return UNIT_ACTIVE;
  if (!says (p, "Job", ""))
    return UNIT_CHANGING;
  if (says (p, "ActiveState", "active"))
    return UNIT_ACTIVE;
  if (says (p, "ActiveState", "failed"))
    return UNIT_FAILED;
  if (!says (p, "ActiveState", "inactive"))
    return UNIT_CHANGING;
  if ((says (p, "Type", "oneshot") && says (p, "RemainAfterExit", "no") &&
       says (p, "AssertResult", "yes")) ||
      (says (p, "ConditionResult", "no") &&
       !says (p, "ConditionTimestampMonotonic", "0")))
    return UNIT_DONE;
  return UNIT_STOPPED;
}

/* An empty line ends a unit's properties.  Returns those of the next unit. */
static const char *
take_properties (struct unit *unit, const char *text)
{
  const char *end = strstr (text, "\n\n") ?: strchr (text, '\0'), *before;
  AUTO_FREE char *own = allocate ((size_t)(end - text) + 3, 1);

  sprintf (own, "\n%.*s\n", (int)(end - text), text);
  before = strstr (own, "\nBefore=");
  unit->before = units_names_in (before ? strchr (before, '=') + 1 : "");
  unit->state = state_in (own);
  unit->oneshot = says (own, "Type", "oneshot");
  return end + strspn (end, "\n");
}

static bool
describe (struct units *units)
{
  AUTO_FREE const char **argv = allocate (units->n + 5, sizeof *argv);
  AUTO (run_clear) struct run run = {};
  unsigned n = 0;

  argv[0] = "systemctl";
  argv[1] = "show";
  argv[2] = "--property=Before,ActiveState,Job,Type,RemainAfterExit,"
            "AssertResult,ConditionResult,ConditionTimestampMonotonic";
  argv[3] = "--";
  for (unsigned i = 0; i < units->n; i++)
    argv[4 + i] = units->at[i].name;
  run = run_ask (SHOW_LIMIT, argv);
  for (const char *text = run.output; n < units->n && text[0]; n++)
    text = take_properties (&units->at[n], text);
  return run.status == 0 && n == units->n;
}

bool
units_precedes (const struct units *units, const struct unit *unit,
                unsigned kinds, unsigned states)
{
  char word[UNIT_NAME_SIZE + 2];

  for (unsigned i = 0; i < units->n && unit->before; i++) {
    snprintf (word, sizeof word, " %s ", units->at[i].name);
    if ((units->at[i].kind & kinds) && (units->at[i].state & states) &&
        strstr (unit->before, word))
      return true;
  }
  return false;
}

/* Earlier manuals ordered every added unit before the address, so that ordering
 * shows a need only for a mount, or a script that may mount.
 */
static bool
mark_one_needed (struct units *units)
{
  for (unsigned i = 0; i < units->n; i++) {
    struct unit *unit = &units->at[i];
    unsigned users =
        UNIT_NFS | UNIT_NEEDED |
        (unit->kind == UNIT_MOUNT || unit->oneshot ? UNIT_ADDRESS : 0);

    if ((unit->kind & (UNIT_MOUNT | UNIT_ADDED)) &&
        units_precedes (units, unit, users, ~0U)) {
      unit->kind = UNIT_NEEDED;
      return true;
    }
  }
  return false;
}

/* A unit that precedes none of the remaining ones goes last. */
static void
sort (struct units rest)
{
  for (; rest.n > 1; rest.n--) {
    struct unit last = rest.at[rest.n - 1];
    unsigned i = rest.n - 1;

    while (i > 0 && units_precedes (&rest, &rest.at[i], ~0U, ~0U))
      i--;
    rest.at[rest.n - 1] = rest.at[i];
    rest.at[i] = last;
  }
}

static enum unit_kind
kind_of (const char *name)
{
  if (fnmatch ("twinlog-address@*", name, 0) == 0)
    return UNIT_ADDRESS;
  if (fnmatch ("twinlog-nfs@*", name, 0) == 0)
    return UNIT_NFS;
  return fnmatch ("*.mount", name, 0) == 0 ? UNIT_MOUNT : UNIT_ADDED;
}

bool
units_list (const char *volume, struct units *units)
{
  char target[UNIT_NAME_SIZE], *rest;
  AUTO (run_clear) struct run run = {};
  AUTO_FREE char *names = NULL;
  bool any = false;

  *units = (struct units){0};
  snprintf (target, sizeof target, "twinlog-serving@%s.target", volume);
  run =
      run_ask (SHOW_LIMIT, WORDS ("systemctl", "show", "-P", "Wants", target));
  names = units_names_in (run.output);
  rest = names;
  for (const char *name; (name = strsep (&rest, " "));)
    if (name[0]) {
      struct unit unit = {.kind = kind_of (name), .state = UNIT_CHANGING};

      snprintf (unit.name, sizeof unit.name, "%s", name);
      any = any || (unit.kind & (UNIT_MOUNT | UNIT_ADDED));
      *APPEND (units->at, units->n) = unit;
    }
  if (run.status != 0 || (any && !describe (units))) {
    units_clear (units);
    return false;
  }
  while (mark_one_needed (units))
    ;
  sort (*units);
  return true;
}

/* The job of a restart becomes a start only when the unit has stopped. */
bool
units_stop_is_cancelled (const char *volume)
{
  char unit[UNIT_NAME_SIZE], type[16] = "";
  AUTO (run_clear) struct run run = {};

  snprintf (unit, sizeof unit, "twinlog-serving-stop@%s.service", volume);
  run = run_ask (SHOW_LIMIT, WORDS ("systemctl", "list-jobs", "--no-legend",
                                    "--full", unit));
  if (run.status == 0)
    sscanf (run.output, "%*s %*s %15s", type);
  return strcmp (type, "start") == 0;
}

void
units_clear (struct units *units)
{
  for (unsigned i = 0; i < units->n; i++)
    free (units->at[i].before);
  free (units->at);
  *units = (struct units){0};
}
