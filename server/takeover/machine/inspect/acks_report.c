/* The lines of acks_find in an inspection, and in twinlog check. */
#include "machine/inspect/acks.h"
#include "query/control.h"
#include "status/read.h"
#include "machine/inspect/inspect.h"
#include "machine/zfs/listing.h"

#include "report/report_json.h"
#include "lib/cleanup.h"
#include "lib/fields.h"
#include "lib/line.h"

#include <fnmatch.h>
#include <glob.h>

#define DETAIL 340 /* bytes in the finding, which must not cut a command */
#define LINE 1200
#define LISTING_LIMIT 3000 /* milliseconds */

/* ---- The agent ---- */

/* A line without a remedy makes no finding. */
static void
add_finding (const struct subject *m, const struct acks *acks,
             struct inspection *into)
{
  const char *first = require_text (acks->lines, 0);
  size_t n = acks->n_remedies;

  if (n == 1 && strlen (first) <= DETAIL)
    inspect_found (into, TL_FINDING_EARLY_ACK, "%s", first);
  else if (n > 0)
    inspect_found (into, TL_FINDING_EARLY_ACK,
                   "twinlog check %s names %zu setting%s", m->volume, n,
                   n == 1 ? "" : "s");
}

static void
add_changes (const struct subject *m, const json_t *changes,
             struct inspection *into)
{
  size_t n = json_array_size (changes);
  const json_t *last = json_array_get (changes, n - 1);
  const char *pool = require_text (last, CHANGE_DATASET);
  char name[POOL_NAME_SIZE], more[48] = "";

  if (n == 0)
    return;
  if (!pool[0])
    pool = m->facts->n_pools > 0 ? m->pools[0]->name : m->volume;
  snprintf (name, sizeof name, "%.*s", (int)strcspn (pool, "/"), pool);
  if (n > 1)
    snprintf (more, sizeof more, " (and %zu more)", n - 1);
  inspect_found (into, TL_FINDING_LOSES_WRITES,
                 "%.200s%s; run twinlog setup %s",
                 require_text (last, CHANGE_LOSS), more, SHELL_WORD (name));
}

void
acks_inspect (const struct subject *m, bool serves, struct inspection *into)
{
  json_auto_t *pools = json_array ();
  AUTO (acks_clear) struct acks acks = {};
  char *end = into->early_acks;
  unsigned *n = &into->is.early_acks.lines.n;
  size_t used = 0, i;
  json_t *line;

  for (unsigned p = 0; serves && p < m->facts->n_pools; p++)
    json_array_append_new (pools, json_string (m->pools[p]->name));
  acks = acks_find (m->config, pools, INSPECT_LIMIT);
  if (acks.listed)
    inspect_servers (m, acks.served, into);
  add_changes (m, acks.changes, into);
  add_finding (m, &acks, into);
  json_array_foreach (acks.lines, i, line) {
    used += json_dumpb (line, NULL, 0, TL_JSON_FORM | JSON_ENCODE_ANY);
    if (used > ACKS_ROOM || *n == TL_TEXTS_MAX)
      break;
    end = stpcpy (end, require_text (acks.lines, i)) + 1;
    ++*n;
  }
  into->is.early_acks.reported = true;
  into->is.early_acks.complete =
      acks.listed && *n == json_array_size (acks.lines);
}

/* ---- The commands ---- */

static const char *
sentence (const char *node, const char *text, char line[LINE])
{
  tl_finding_line (TL_FINDING_EARLY_ACK, "", node, text, line, LINE);
  return line;
}

/* Takes over POOLS. */
static json_t *
find_here (const struct tl_node_config *config, json_t *pools)
{
  AUTO (acks_clear) struct acks acks = acks_find (config, pools, ACKS_PATIENCE);

  json_decref (pools);
  return json_incref (acks.lines);
}

static void
add_entry (json_t *warnings, const char *node, const char *text)
{
  char line[LINE];

  json_array_append_new (
      warnings, json_pack ("{s:s, s:o, s:o}", "reason",
                           tl_finding_word (TL_FINDING_EARLY_ACK), "node",
                           tl_json_string (node), "text",
                           tl_json_string (sentence (node, text, line))));
}

/* Has REPORT a valid inspection that lists the early acknowledgements? */
static bool
lists (const struct tl_agent_report *report)
{
  return report->current && report->inspection.valid &&
         report->inspection.early_acks.reported &&
         report_inspection_age (report) < TL_INSPECTION_VALID;
}

static void
add_entries (json_t *warnings, const char *node, const struct tl_texts *lines)
{
  for (unsigned i = 0; i < lines->n; i++)
    add_entry (warnings, node, lines->at[i]);
}

void
acks_expand (const struct tl_node_config *config, const json_t *node,
             json_t *warnings)
{
  struct takeover_status is = takeover_status_of (node);
  const struct tl_inspection *own = &is.own.inspection,
                             *theirs = &is.peer.inspection;
  const char *peer = is.volume.peer;

  for (size_t i = json_array_size (warnings); i-- > 0;)
    if (status_says (json_array_get (warnings, i), "reason",
                     tl_finding_word (TL_FINDING_EARLY_ACK)))
      json_array_remove (warnings, i);
  if (lists (&is.own) && own->early_acks.complete) {
    add_entries (warnings, config->node, &own->early_acks.lines);
  } else {
    json_auto_t *lines =
        find_here (config, service_working_pools (&is.service));

    for (size_t i = 0; i < json_array_size (lines); i++)
      add_entry (warnings, config->node, require_text (lines, i));
  }
  if (!lists (&is.peer))
    return;
  add_entries (warnings, peer, &theirs->early_acks.lines);
  if (!theirs->early_acks.complete)
    add_entry (warnings, peer,
               "this list is incomplete; run twinlog check on that machine");
}

/* False if there is no pool, or if one is suspended. */
static bool
pools_answer (void)
{
  AUTO (globfree) glob_t files = {0};
  bool answer =
      glob (host_path ("/proc/spl/kstat/zfs/*/state"), 0, NULL, &files) == 0;
  char state[32];

  for (size_t i = 0; i < files.gl_pathc && answer; i++)
    answer = host_line (files.gl_pathv[i], state, sizeof state) &&
             strcmp (state, "SUSPENDED") != 0;
  return answer;
}

/* The pools whose log is the volume's device, or that of a plain nbd-client. */
static json_t *
logging_pools (const struct tl_node_config *config, int plain_device)
{
  json_t *pools = json_array ();
  const char *last = NULL;
  AUTO (listing_clear) struct listing listing = {};
  char pattern[160];

  snprintf (pattern, sizeof pattern,
            "*/@(twinlog-%s?(-part+([0-9]))|nbd%d?(p+([0-9])))", config->volume,
            plain_device);
  listing_with_guids (LISTING_LIMIT, &listing);
  for (unsigned i = 0; i < listing.n; i++)
    if (listing.leaves[i].class == VDEV_LOG && listing.leaves[i].pool != last &&
        fnmatch (pattern, listing.leaves[i].path, FNM_EXTMATCH) == 0) {
      last = listing.leaves[i].pool;
      json_array_append_new (pools, json_string (last));
    }
  return pools;
}

void
acks_warn (const struct tl_node_config *config, json_t *warnings)
{
  json_auto_t *node = status_of (config->control, config->volume, NULL),
              *lines = NULL;
  struct volume_status is = volume_status_of (node);
  char line[LINE];

  lines = find_here (config, is.facts.role == TL_PRIMARY && pools_answer ()
                                 ? logging_pools (config, is.plain_device)
                                 : json_array ());
  for (size_t i = 0; i < json_array_size (lines); i++)
    json_array_append_new (
        warnings,
        json_sprintf ("%s (see twinlog-services(7))",
                      sentence (NULL, require_text (lines, i), line)));
}
