#include "machine/inspect/filter.h"

#include <string.h>

#define NESTING 64u /* more than the kernel's limit */

/* What a chain may do with the packet, apart from dropping it. */
#define ACCEPTS 1u
#define RETURNS 2u

void
filter_add (json_t *chains, const char *chain, enum tl_fact matches,
            enum filter_action action, const char *target)
{
  if (matches == TL_NO || action == FILTER_CONTINUE)
    return;
  if (!json_object_get (chains, chain))
    json_object_set_new_nocheck (chains, chain, json_array ());
  json_array_append_new (json_object_get (chains, chain),
                         json_pack ("[b, i, o]", matches == TL_YES, action,
                                    json_string_nocheck (target ?: "")));
}

/* The result replaces the chain's rules, so each chain is walked only once. */
/* NOLINTBEGIN(misc-no-recursion): it ends after LEVELS calls. */
static unsigned
walk (json_t *chains, const char *chain, unsigned levels)
{
  json_auto_t *rules = json_incref (json_object_get (chains, chain));
  bool goes_on = true;
  unsigned may = 0;

  if (json_is_integer (rules) || levels == 0)
    return levels ? (unsigned)json_integer_value (rules) : ACCEPTS;
  for (size_t i = 0; goes_on && i < json_array_size (rules); i++) {
    const json_t *rule = json_array_get (rules, i);
    json_int_t action = json_integer_value (json_array_get (rule, 1));
    const char *target = json_string_value (json_array_get (rule, 2));
    unsigned does = action == FILTER_ACCEPT   ? ACCEPTS
                    : action == FILTER_RETURN ? RETURNS
                    : action == FILTER_DROP ? 0
                                            : walk (chains, target, levels - 1);

    goes_on = json_is_false (json_array_get (rule, 0)) ||
              (action == FILTER_JUMP && does & RETURNS);
    may |= action == FILTER_JUMP ? does & ACCEPTS : does;
  }
  may |= goes_on ? RETURNS : 0;
  json_object_set_new_nocheck (chains, chain, json_integer (may));
  return may;
}
/* NOLINTEND(misc-no-recursion) */

bool
filter_blocks (json_t *chains, const char *chain, bool drops_by_default)
{
  unsigned may = walk (chains, chain, NESTING);

  return may == 0 || (may == RETURNS && drops_by_default);
}

bool
filter_is_interface (const char *pattern, char wildcard,
                     const struct filter_packet *packet)
{
  size_t length = strlen (pattern);

  return length > 0 && pattern[length - 1] == wildcard
             ? strncmp (pattern, packet->interface, length - 1) == 0
             : strcmp (pattern, packet->interface) == 0;
}
