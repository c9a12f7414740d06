/* ["host", NAME, ANSWER] for each host name and netgroup in the exports of the
 * pools.  ANSWER has its sorted addresses or members.  It is empty if there are
 * none, and null if they are unknown.
 */
#include "machine/inspect/require.h"
#include "lib/clock.h"
#include "serve/exports.h"

#include "lib/fields.h"

#include <fnmatch.h>
#include <xxhash.h>

#define LIMIT 6000 /* milliseconds for a name; no lookup starts later */
#define AT_ONCE 16
#define SHOWN 100 /* bytes of an answer */

static int
compare (const void *a, const void *b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

/* A line for a host begins with an address.  A netgroup has (HOST,USER,DOMAIN)
 * for each member.
 */
static json_t *
answer_of (char *output, bool group)
{
  AUTO_FREE char *text = allocate (strlen (output) + SHOWN, 1);
  char *end = text;
  AUTO_FREE char **words = NULL;
  unsigned n = 0;

  if (group)
    strsep (&output, "(");
  for (char *word; (word = strsep (&output, group ? "(" : "\n"));) {
    word[strcspn (word, " \t,")] = '\0';
    if (word[0])
      *APPEND (words, n) = word;
  }
  if (words)
    qsort (words, n, sizeof *words, compare);
  for (unsigned i = 0; i < n; i++)
    if (i == 0 || strcmp (words[i], words[i - 1]) != 0)
      end = stpcpy (stpcpy (end, i ? " " : ""), words[i]);
  if (end - text > SHOWN)
    snprintf (text, SHOWN, REQUIRE_HASHED "%08x", XXH32 (text, end - text, 0));
  return tl_json_string (text);
}

/* getent exits with 2 for a name that it does not find. */
static void
look_up (const char **names, unsigned n, json_t *answers)
{
  const char *argv[AT_ONCE][5] = {0};
  struct run runs[AT_ONCE];

  for (unsigned i = 0; i < n; i++) {
    argv[i][0] = "getent";
    argv[i][1] = names[i][0] == '@' ? "netgroup" : "ahosts";
    argv[i][2] = names[i] + (names[i][0] == '@');
    argv[i][3] = "--no-addrconfig";
    runs[i] =
        (struct run){.argv = argv[i], .limit = LIMIT, .stderr_apart = true};
  }
  run_all (runs, n);
  for (unsigned i = 0; i < n; i++) {
    if (runs[i].status == 0 || runs[i].status == 2)
      json_object_set_new (answers, names[i],
                           answer_of (runs[i].output, names[i][0] == '@'));
    run_clear (&runs[i]);
  }
}

/* Update the values of ANSWERS, as far as the time allows. */
static void
resolve (json_t *answers)
{
  int64_t end = clock_milliseconds () + LIMIT;
  size_t left = json_object_size (answers);
  const char *names[AT_ONCE], *name;
  unsigned n = 0;
  json_t *answer;

  json_object_foreach (answers, name, answer) {
    names[n++] = name;
    if (--left > 0 && n < AT_ONCE)
      continue;
    if (clock_milliseconds () < end)
      look_up (names, n, answers);
    n = 0;
  }
}

/* A changed list makes the verdict unknown for a moment, so a slow name server
 * leaves the last answer in place.
 */
static void
add_name (const struct requiring *r, json_t *answers, const char *client)
{
  const struct cached_answer *last;

  if (json_object_get (answers, client) || !exports_is_name (client))
    return;
  last = answers_find (&r->m->cache, client);
  json_object_set_new (answers, client,
                       last ? tl_json_string (last->text) : json_null ());
}

void
require_hosts (const struct requiring *r)
{
  json_auto_t *answers = json_object (), *of_zfs = json_object ();
  json_t *clients, *value;
  const char *directory, *name;
  const json_t *export;

  FOR_REQUIRED (r->list, "export", export)
    add_name (r, answers, require_text (export, 2));
  exports_read (host_path (ZFS_EXPORTS), of_zfs);
  json_object_foreach (of_zfs, directory, clients)
    json_object_foreach (clients, name, value)
      if (exports_is_name (name) && require_is_on_pools (r, directory))
        add_name (r, answers, name);
  resolve (answers);
  json_object_foreach (answers, name, value) {
    json_array_append_new (r->list,
                           json_pack ("[s, s, O]", "host", name, value));
    if (json_is_string (value)) {
      struct cached_answer *answer = answers_add (&r->into->cache, name);

      snprintf (answer->text, sizeof answer->text, "%s",
                json_string_value (value));
    }
  }
}

bool
require_is_unresolved (const struct requiring *r, const char *client)
{
  const struct cached_answer *answer = answers_find (&r->into->cache, client);

  return exports_is_name (client) && (!answer || !answer->text[0]);
}

static const char *
shown (const json_t *answer)
{
  if (!json_is_string (answer))
    return "no answer in time";
  return json_string_length (answer) ? json_string_value (answer) : "not found";
}

/* Debian gives a machine's own name such an address. */
static bool
is_loopback (const json_t *answer)
{
  return fnmatch ("@(127.*|::1)", shown (answer), FNM_EXTMATCH) == 0;
}

void
require_check_hosts (const struct requiring *r)
{
  json_auto_t *answers = json_object ();
  const json_t *item;

  FOR_REQUIRED (r->list, "host", item)
    if (exports_is_name (require_text (item, 1)))
      json_object_set_new (answers, require_text (item, 1), json_null ());
  resolve (answers);
  FOR_REQUIRED (r->list, "host", item) {
    const json_t *ours = json_object_get (answers, require_text (item, 1));
    const json_t *theirs = json_array_get (item, 2);

    if (ours && !is_loopback (ours) && !is_loopback (theirs) &&
        (json_is_null (ours) || !json_equal (ours, theirs)))
      inspect_also (r->into, TL_FINDING_HOST_DIFFERS,
                    "%s (%s; on the serving machine %s)",
                    require_text (item, 1), shown (ours), shown (theirs));
  }
}
