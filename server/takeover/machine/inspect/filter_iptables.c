/* The table filter of iptables, and so of ufw, as iptables-save(8) prints it.
 */
#include "machine/inspect/filter.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"

#include <stdlib.h>
#include <string.h>

static bool
is (const char *word, const char *other)
{
  return strcmp (word, other) == 0;
}

/* The next word of a line, or "".  A word in quotes may have blanks. */
static char *
next_word (char **rest)
{
  char *word = *rest + strspn (*rest, " "), *end = word;

  for (bool quoted = false; *end && (quoted || *end != ' '); end++)
    if (*end == '\\' && end[1])
      end++;
    else if (*end == '"')
      quoted = !quoted;
  *rest = end + (*end != '\0');
  *end = '\0';
  return word;
}

/* LIST is such as 111,2000:2100. */
static enum tl_fact
has_port (char *list, unsigned port)
{
  for (char *item, *end; (item = strsep (&list, ","));) {
    unsigned long low = strtoul (item, &end, 10);
    unsigned long high = *end == ':' ? strtoul (end + 1, &end, 10) : low;

    if (*end)
      return TL_UNKNOWN;
    if (low <= port && port <= high)
      return TL_YES;
  }
  return TL_NO;
}

/* A rule in the table raw can make any connection untracked. */
static enum tl_fact
has_state (const char *list)
{
  return strstr (list, "NEW")         ? TL_YES
         : strstr (list, "UNTRACKED") ? TL_UNKNOWN
                                      : TL_NO;
}

static enum tl_fact
match (const char *option, char **rest, const struct filter_packet *packet)
{
  if (is (option, "-p")) {
    const char *protocol = next_word (rest);

    return tl_fact_of (is (protocol, "tcp") || is (protocol, "6"));
  }
  if (is (option, "-i"))
    return tl_fact_of (filter_is_interface (next_word (rest), '+', packet));
  if (is (option, "--dport") || is (option, "--dports"))
    return has_port (next_word (rest), packet->port);
  if (is (option, "--ctstate") || is (option, "--state"))
    return has_state (next_word (rest));
  if (is (option, "--comment"))
    return next_word (rest), TL_YES;
  if (is (option, "-m")) { /* some modules decide without any option */
    const char *module = next_word (rest);

    if (is (module, "tcp") || is (module, "multiport") ||
        is (module, "conntrack") || is (module, "state") ||
        is (module, "comment"))
      return TL_YES;
  }
  return TL_UNKNOWN;
}

/* CHAINS has a key for each chain of the table. */
static enum filter_action
action_of (const json_t *chains, const char *option, const char *target)
{
  if (json_object_get (chains, target))
    return is (option, "-j") ? FILTER_JUMP : FILTER_GOTO;
  if (is (target, "DROP") || is (target, "REJECT"))
    return FILTER_DROP;
  if (is (target, "LOG") || is (target, "NFLOG"))
    return FILTER_CONTINUE;
  return is (target, "RETURN") ? FILTER_RETURN : FILTER_ACCEPT;
}

static void
add_rule (json_t *chains, char *rest, const struct filter_packet *packet)
{
  const char *chain = next_word (&rest), *option;
  enum tl_fact matches = TL_YES;

  while (*(option = next_word (&rest)))
    if (is (option, "-j") || is (option, "-g")) {
      const char *target = next_word (&rest);

      filter_add (chains, chain, matches, action_of (chains, option, target),
                  target);
      return;
    } else if (is (option, "!")) {
      option = next_word (&rest);
      matches =
          filter_and (matches, filter_not (match (option, &rest, packet)));
    } else
      matches = filter_and (matches, match (option, &rest, packet));
}

bool
filter_iptables_blocks (const char *text, const struct filter_packet *packet)
{
  AUTO_FREE char *copy = allocated (strdup (text));
  bool in_filter = false, drops = false, blocks = false;
  json_auto_t *chains = json_object ();

  for (char *lines = copy, *rest; (rest = strsep (&lines, "\n"));) {
    const char *word = next_word (&rest);

    if (word[0] == '*')
      in_filter = is (word, "*filter");
    else if (in_filter && word[0] == ':') {
      json_object_set_new_nocheck (chains, word + 1, json_array ());
      drops |= is (word, ":INPUT") && is (next_word (&rest), "DROP");
    } else if (in_filter && is (word, "-A"))
      add_rule (chains, rest, packet);
    else if (in_filter && is (word, "COMMIT"))
      blocks = filter_blocks (chains, "INPUT", drops);
  }
  return blocks;
}
