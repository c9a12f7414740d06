/* What the stop of the serving target takes with it. */
#include "serve/units.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define SHOW_LIMIT 10000 /* milliseconds */
#define FOLLOWERS "RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo"

static bool
has_name (const char *names, const char *name, size_t length)
{
  char word[UNIT_NAME_SIZE + 2];

  snprintf (word, sizeof word, " %.*s ", (int)length, name);
  return strstr (names, word) != NULL;
}

static void
add_name (struct stopped_units *u, const char *name)
{
  size_t used = strlen (u->names);

  if (!name[0] || has_name (u->names, name, strlen (name)))
    return;
  u->names = allocated (realloc (u->names, used + strlen (name) + 2));
  sprintf (u->names + used, "%s ", name);
}

/* Add the units to which systemd passes on a stop of those in NAMES. */
static void
add_followers (struct stopped_units *u, const char *names)
{
  AUTO_FREE const char **argv = allocate (strlen (names) + 6, sizeof *argv);
  AUTO (run_clear)
  struct run run = {.argv = argv, .limit = SHOW_LIMIT, .stderr_apart = true};
  AUTO_FREE char *copy = allocated (strdup (names)), *found = NULL;
  char *rest;
  unsigned n = 5;

  memcpy (argv, WORDS ("systemctl", "show", "-P", FOLLOWERS, "--"),
          n * sizeof *argv);
  for (argv[n] = strtok_r (copy, " ", &rest); argv[n];)
    argv[++n] = strtok_r (NULL, " ", &rest);
  u->unknown |= run_one (&run) != 0;
  for (char *end = run.output; (end = strchr (end, '\n'));)
    *end = ' ';
  found = units_names_in (run.output);
  rest = found;
  for (const char *name; (name = strsep (&rest, " "));)
    add_name (u, name);
}

static void
ask (struct stopped_units *u)
{
  char target[UNIT_NAME_SIZE];
  AUTO (units_clear) struct units wanted = {};

  if (u->names)
    return;
  u->names = allocated (strdup (" "));
  if (!host_has_systemd ())
    return;
  u->unknown = !units_list (u->volume, &wanted);
  snprintf (target, sizeof target, "twinlog-serving@%s.target", u->volume);
  add_name (u, target);
  for (unsigned i = 0; i < wanted.n; i++) {
    add_name (u, wanted.at[i].name);
    u->added |= fnmatch ("twinlog-*@*", wanted.at[i].name, 0) != 0 &&
                fnmatch ("*.timer", wanted.at[i].name, 0) != 0;
  }
  for (size_t done = 1, end; !u->unknown && done < (end = strlen (u->names));
       done = end)
    add_followers (u, u->names + done);
}

bool
units_may_release (struct stopped_units *u)
{
  ask (u);
  return u->unknown || u->added;
}

static bool
is_session_or_service (const char *groups)
{
  return strstr (groups, ":/user.slice/") ||
         (strstr (groups, ":/system.slice/") && !strstr (groups, ".scope"));
}

bool
units_may_stop (struct stopped_units *u, const char *comm, const char *groups)
{
  if (has_name (" nfsdcld rpc.mountd rpc.statd sm-notify twinlog-serve ", comm,
                strlen (comm)) ||
      strstr (groups, ".slice/twinlog-nfs@") ||
      strstr (groups, ".slice/twinlog-pools@"))
    return true;
  ask (u);
  for (const char *part = groups; (part = strchr (part, '/'));) {
    part++;
    if (has_name (u->names, part, strcspn (part, "/\n")))
      return true;
  }
  /* An added service may stop guests and containers outside its own group. */
  return u->unknown || (u->added && !is_session_or_service (groups));
}
