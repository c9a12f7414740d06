/* What a move of the pool would break, found by the agent's inspection before
 * there is an agent.
 */
#include "setup/setup.h"
#include "lib/clock.h"
#include "machine/inspect/inspect.h"

#include <stdcountof.h>

#define HOSTS_SIZE 4000 /* a terminal takes no longer line */

static const enum tl_finding warnings[] = {
    TL_FINDING_OWN_ADDRESS,      TL_FINDING_LOCAL_EXPORT,
    TL_FINDING_EXPORTS_DIFFER,   TL_FINDING_EXTRA_EXPORT,
    TL_FINDING_EXPORT_UNMOUNTED, TL_FINDING_DATASET_UNMOUNTED,
    TL_FINDING_EXTRA_MOUNT,      TL_FINDING_LEFT_UNMOUNTED,
    TL_FINDING_KEY_MISSING,      TL_FINDING_HOST_DIFFERS,
    TL_FINDING_LOCAL_ROOT,       TL_FINDING_FIREWALL};

/* The second machine can only assume the pool's default mount point. */
static void
inspect (const struct requiring *r, const char *pool)
{
  if (r->serves) {
    require_services (r);
    if (!require_datasets (r))
      puts ("Warning: the mounts and exports are unknown, because zfs list "
            "fails; see zpool status\n");
    require_check_offers (r, NULL); /* finds those that no file has */
  } else
    json_array_append_new (r->list,
                           json_pack ("[s, s+]", "mountpoint", "/", pool));
  inspect_hazards (r);
}

/* ---- --hosts carries the requirements "host" to the other machine ---- */

/* NULL if there is none.  A netgroup's members may be any text. */
static const char *
hosts_of (const json_t *list)
{
  static char text[HOSTS_SIZE];
  size_t length = 0, omitted = 0;
  char clean[SETUP_LINE];
  const json_t *item;

  FOR_REQUIRED (list, "host", item) {
    const char *name = require_text (item, 1), *answer = require_text (item, 2);

    if (answer[0] &&
        strcmp (control_clean (answer, clean, sizeof clean), answer) == 0 &&
        length + strlen (name) + strlen (answer) + 2 < sizeof text)
      length += snprintf (text + length, sizeof text - length, ",%s=%s", name,
                          answer);
    else
      omitted++;
  }
  if (omitted > 0)
    printf ("The machines compare %zu of the clients' names only at the end of "
            "the setup.\n\n",
            omitted);
  return length ? text + 1 : NULL;
}

static void
compare_hosts (const struct requiring *r, const char *hosts)
{
  char *copy = allocated (strdup (hosts)), *rest = copy;
  struct requiring theirs = *r;

  theirs.list = json_array ();
  for (char *answer; (answer = strsep (&rest, ","));) {
    const char *name = strsep (&answer, "=");

    if (!answer ||
        json_array_append_new (
            theirs.list, json_pack ("[s, s, s]", "host", name, answer)) == -1)
      GIVE_UP (TL_USAGE, "--hosts: expected NAME=ADDRESSES[,...]; paste the "
                         "command as the other machine printed it");
  }
  require_check_hosts (&theirs);
  json_decref (theirs.list);
  free (copy);
}

/* ---- The output ---- */

static void
print_item (const char *text)
{
  char clean[SETUP_LINE];

  printf ("  %s\n", control_clean (text, clean, sizeof clean));
}

static void
print_finding (const struct inspection *into, enum tl_finding finding)
{
  const struct tl_finding_row *row = &tl_finding_table[finding];
  json_t *each = json_object_get (into->each, row->word), *value;
  const char *detail;

  if (!each)
    return;
  printf ("Warning: %s:\n", row->text);
  json_object_foreach (each, detail, value)
    print_item (detail);
  if (row->remedy[0])
    printf ("Remedy: %s.\n", row->remedy);
  putchar ('\n');
}

static void
describe_host (const char *name, const char *answer, char line[SETUP_LINE])
{
  bool group = name[0] == '@';
  const char *file = group ? "netgroup" : "hosts";

  if (strncmp (answer, REQUIRE_HASHED, strlen (REQUIRE_HASHED)) == 0)
    snprintf (line, SETUP_LINE,
              "getent %s %s must list the same %s as here; if it does not, "
              "correct /etc/%s",
              group ? "netgroup" : "ahosts", name + group,
              group ? "hosts" : "addresses", file);
  else
    snprintf (line, SETUP_LINE,
              "%s must resolve to %s; if it does not, add it to /etc/%s", name,
              answer, file);
}

static void
print_needs (const json_t *list)
{
  json_t *needs = json_object (), *value;
  char line[SETUP_LINE];
  const json_t *item;
  const char *need;
  size_t i;

  json_array_foreach (list, i, item) {
    const char *kind = require_text (item, 0), *name = require_text (item, 1);

    if (strcmp (kind, "host") == 0 && require_text (item, 2)[0])
      describe_host (name, require_text (item, 2), line);
    else if (strcmp (kind, "export") == 0 && require_text (item, 4)[0])
      snprintf (line, sizeof line, "%s must be the same link",
                require_text (item, 4));
    else if (strcmp (kind, "export") == 0 && require_text (item, 3)[0])
      snprintf (line, sizeof line, "%s needs the same line in /etc/exports",
                name);
    else if (strcmp (kind, "key") == 0)
      snprintf (line, sizeof line, "%s must be a copy of the key here", name);
    else
      continue;
    json_object_set_new_nocheck (needs, line, json_true ());
  }
  if (json_object_size (needs) > 0) {
    puts ("On the other machine:");
    json_object_foreach (needs, need, value)
      print_item (need);
    puts ("Setup compares the machines at its end.\n");
  }
  json_decref (needs);
}

static void
refuse_fstab (const struct setup_job *job, const struct inspection *into)
{
  const char *detail = inspect_detail (into, TL_FINDING_FSTAB);
  char line[SETUP_LINE], clean[SETUP_LINE];

  if (!detail)
    return;
  tl_finding_line (TL_FINDING_FSTAB, job->volume, NULL, detail, line,
                   sizeof line);
  GIVE_UP (TL_FAILED, "%s; then run this again",
           control_clean (line, clean, sizeof clean));
}

void
setup_name_hazards (struct setup_job *job, unsigned changes)
{
  bool imported = job->facts.imported == TL_YES;
  const struct tl_takeover facts = {.n_pools = 1};
  const struct subject m = {.facts = &facts,
                            .pools = {job->disks},
                            .volume = job->volume,
                            .share = ZFS_SHARE,
                            .unadopted = changes != 0,
                            .config = &job->parameters.config};
  struct inspection found = {.each = json_object ()};
  const struct requiring r = {.m = &m,
                              .into = &found,
                              .list = json_array (),
                              .end = clock_milliseconds () + SETUP_LIMIT,
                              .serves = imported};
  const json_t *offer;

  inspect (&r, job->pool);
  FOR_REQUIRED (r.list, "offer", offer)
    job->exports = true;
  if (imported)
    job->hosts = hosts_of (r.list);
  else if (job->hosts)
    compare_hosts (&r, job->hosts);
  for (size_t i = 0; i < countof (warnings); i++)
    print_finding (r.into, warnings[i]);
  if (changes) {
    print_needs (r.list);
    refuse_fstab (job, r.into);
  } else
    print_finding (r.into, TL_FINDING_FSTAB);
  json_decref (r.list);
  json_decref (found.each);
  free (found.cache.at);
}
