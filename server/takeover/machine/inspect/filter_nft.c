/* The rules of nftables, and so of firewalld, in libnftables-json(5). */
#include "machine/inspect/filter.h"

#include "lib/fields.h"

#include <stdio.h>
#include <string.h>

#define NAME 600 /* a family, a table and a chain */

static bool
is_among (const char *word, const char *const *list)
{
  while (*list && strcmp (word, *list) != 0)
    list++;
  return *list;
}

#define AMONG(word, ...) is_among (word, (const char *[]){__VA_ARGS__, NULL})

/* ---- Matches ---- */

/* A field of the packet, as a WORD or a NUMBER; neither if it is not known. */
struct field {
  const char *word;
  json_int_t number;
  bool is_interface;
  bool absent; /* it is in a header that the packet lacks */
};

static struct field
field_of (const json_t *left, const struct filter_packet *packet)
{
  const json_t *payload = json_object_get (left, "payload");
  const char *header = text_in (payload, "protocol"),
             *name = text_in (payload, "field"),
             *meta = text_in (json_object_get (left, "meta"), "key"),
             *ct = text_in (json_object_get (left, "ct"), "key");

  if (AMONG (header, packet->v6 ? "ip" : "ip6", "udp", "udplite", "icmp",
             "icmpv6", "igmp", "sctp", "dccp", "esp", "ah"))
    return (struct field){.absent = true};
  if (AMONG (header, "tcp", "th") && AMONG (name, "dport"))
    return (struct field){.number = packet->port};
  if (AMONG (meta, "l4proto") || AMONG (name, "protocol", "nexthdr"))
    return (struct field){.word = "tcp", .number = 6};
  if (AMONG (meta, "iif", "iifname"))
    return (struct field){.word = packet->interface, .is_interface = true};
  if (AMONG (meta, "nfproto"))
    return (struct field){.word = packet->v6 ? "ipv6" : "ipv4"};
  if (AMONG (ct, "state"))
    return (struct field){.word = "new"};
  return (struct field){.word = AMONG (ct, "status") ? "not dnat" : NULL};
}

/* A rule in the table raw can make any connection untracked. */
static enum tl_fact
equals (struct field is, const json_t *value,
        const struct filter_packet *packet)
{
  const json_t *range = json_object_get (value, "range"),
               *low = range ? json_array_get (range, 0) : value,
               *high = range ? json_array_get (range, 1) : value;
  const char *word = json_string_value (value);

  if (is.number && json_is_integer (low) && json_is_integer (high))
    return tl_fact_of (json_integer_value (low) <= is.number &&
                       is.number <= json_integer_value (high));
  if (!is.word || !word || word[0] == '@')
    return TL_UNKNOWN;
  if (is.is_interface)
    return tl_fact_of (filter_is_interface (word, '*', packet));
  if (AMONG (is.word, "not dnat"))
    return AMONG (word, "dnat") ? TL_NO : TL_UNKNOWN;
  return AMONG (word, "untracked") ? TL_UNKNOWN
                                   : tl_fact_of (AMONG (word, is.word));
}

/* VALUES is one value, a set, or a list of flags. */
static enum tl_fact
is_in (struct field is, const json_t *values,
       const struct filter_packet *packet)
{
  enum tl_fact in_none = TL_YES;
  const json_t *value;
  size_t i;

  values = json_object_get (values, "set") ?: values;
  if (!json_is_array (values))
    return equals (is, values, packet);
  json_array_foreach (values, i, value)
    in_none = filter_and (in_none, filter_not (equals (is, value, packet)));
  return filter_not (in_none);
}

static enum tl_fact
match (const json_t *test, const struct filter_packet *packet)
{
  struct field is = field_of (json_object_get (test, "left"), packet);
  enum tl_fact in = is_in (is, json_object_get (test, "right"), packet);
  const char *op = command_word (test, "op");

  if (is.absent)
    return TL_NO;
  if (AMONG (op, "!="))
    return filter_not (in);
  return AMONG (op, "==", "in") ? in : TL_UNKNOWN;
}

/* ---- Rules ---- */

struct reading {
  const struct filter_packet *packet;
  json_t *chains;
  const json_t *rule;
};

/* OBJECT is a table, a chain or a rule. */
static const char *
name_in (const json_t *object, const char *table, const char *chain,
         char name[NAME])
{
  snprintf (name, NAME, "%s %s %s", command_word (object, "family"),
            command_word (object, table), chain);
  return name;
}

static const char *
kind_of (json_t *statement)
{
  return json_object_iter_key (json_object_iter (statement)) ?: "";
}

static void
add_verdict (const struct reading *r, enum tl_fact matches, json_t *verdict)
{
  const char *kind = kind_of (verdict),
             *to = command_word (json_object_get (verdict, kind), "target");
  enum filter_action action = FILTER_ACCEPT;
  char chain[NAME], target[NAME];

  if (AMONG (kind, "counter", "log", "continue"))
    action = FILTER_CONTINUE;
  else if (AMONG (kind, "drop", "reject"))
    action = FILTER_DROP;
  else if (AMONG (kind, "return"))
    action = FILTER_RETURN;
  else if (AMONG (kind, "jump", "goto"))
    action = AMONG (kind, "jump") ? FILTER_JUMP : FILTER_GOTO;
  filter_add (
      r->chains,
      name_in (r->rule, "table", command_word (r->rule, "chain"), chain),
      matches, action, name_in (r->rule, "table", to, target));
}

static void
add_map (const struct reading *r, enum tl_fact matches, const json_t *map)
{
  struct field is = field_of (json_object_get (map, "key"), r->packet);
  const json_t *pairs = json_object_get (json_object_get (map, "data"), "set"),
               *pair;
  size_t i;

  if (is.absent)
    return;
  if (!json_is_array (pairs)) /* a named map */
    add_verdict (r, matches, NULL);
  json_array_foreach (pairs, i, pair)
    add_verdict (
        r,
        filter_and (matches, equals (is, json_array_get (pair, 0), r->packet)),
        json_array_get (pair, 1));
}

static void
add_rule (const struct reading *r)
{
  enum tl_fact matches = TL_YES;
  json_t *statement;
  size_t i;

  json_array_foreach (json_object_get (r->rule, "expr"), i, statement) {
    const char *kind = kind_of (statement);
    const json_t *body = json_object_get (statement, kind);

    if (AMONG (kind, "match"))
      matches = filter_and (matches, match (body, r->packet));
    else if (AMONG (kind, "limit"))
      matches = filter_and (matches, TL_UNKNOWN);
    else if (AMONG (kind, "vmap"))
      add_map (r, matches, body);
    else
      add_verdict (r, matches, statement);
  }
}

/* Some releases of nft garble the flag "dormant". */
static bool
is_awake (const json_t *table)
{
  const json_t *flags = json_object_get (table, "flags"), *flag;
  size_t i;

  json_array_foreach (flags, i, flag)
    if (!AMONG (json_string_value (flag) ?: "", "owner", "persist"))
      return false;
  return !flags || json_is_array (flags) ||
         AMONG (json_string_value (flags) ?: "", "owner", "persist");
}

bool
filter_nft_blocks (const char *text, const struct filter_packet *packet)
{
  json_auto_t *all = json_loads (text, 0, NULL), *awake = json_object ();
  const json_t *items = json_object_get (all, "nftables"), *item;
  struct reading r = {.packet = packet, .chains = json_object ()};
  bool blocks = false;
  char name[NAME];
  size_t i;

  json_array_foreach (items, i, item) {
    const json_t *table = json_object_get (item, "table");

    if (table && is_awake (table))
      json_object_set_new_nocheck (awake, name_in (table, "name", "", name),
                                   json_true ());
    r.rule = json_object_get (item, "rule");
    add_rule (&r);
  }
  json_array_foreach (items, i, item) {
    const json_t *chain = json_object_get (item, "chain");

    if (status_says (chain, "hook", "input") &&
        AMONG (command_word (chain, "family"), "inet",
               packet->v6 ? "ip6" : "ip") &&
        json_object_get (awake, name_in (chain, "table", "", name)))
      blocks |= filter_blocks (
          r.chains,
          name_in (chain, "table", command_word (chain, "name"), name),
          status_says (chain, "policy", "drop"));
  }
  json_decref (r.chains);
  return blocks;
}
