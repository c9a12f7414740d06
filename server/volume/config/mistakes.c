/* Values that parse, but that nobody can mean. */
#include "config/serve_address.h"
#include "config/table.h"

#include <fnmatch.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

const char *
tl_mistaken_link (const struct tl_parameters *p)
{
  bool on;

  if (tl_on_or_off (&on, p->config.watch_link) &&
      strcasecmp (p->config.watch_link, "none") != 0)
    return NULL;
  return "the value names a network interface, such as eth0; to watch none, "
         "remove the line";
}

/* What ADDRESS is if it is not a host's, or NULL. */
static const char *
special_address (const struct serve_address *address)
{
  bool v4 = address->ip.any.sa_family == AF_INET;
  const unsigned char *bytes =
      v4 ? (const unsigned char *)&address->ip.v4.sin_addr
         : address->ip.v6.sin6_addr.s6_addr;
  unsigned bits = v4 ? 32 : 128, ones = 0;

  if (address->prefix + 1 >= bits) /* RFC 3021 and RFC 6164 */
    return NULL;
  for (unsigned bit = address->prefix; bit < bits; bit++)
    ones += bytes[bit / 8] >> (7 - bit % 8) & 1;
  if (ones == 0)
    return "the address of a network";
  return v4 && ones == bits - address->prefix ? "a broadcast address" : NULL;
}

const char *
tl_mistaken_address (const struct tl_parameters *p)
{
  static _Thread_local char cause[128];
  struct serve_addresses all;

  serve_list_parse (&all, p->config.serve_address);
  SERVE_FOR (one, &all) {
    const char *kind = special_address (one);

    if (kind) {
      snprintf (cause, sizeof cause,
                "%s is %s; give the address that the clients mount",
                all.n > 1 ? one->text : "this", kind);
      return cause;
    }
  }
  return NULL;
}

/* A name may have blanks, commas and parentheses, but hardly in these ways. */
const char *
tl_mistaken_nfs (const struct tl_parameters *p)
{
  static const char *const patterns[] = {
      "*[ \t,;:]/*", "*[ \t]*[! ][(,]r[ow][,)]*", "*[ \t][*@]*",
      "*[ \t][0-9]*.[0-9]*.[0-9]*.[0-9]*"};

  for (size_t i = 0; i < countof (patterns); i++)
    if (fnmatch (patterns[i], p->config.serve_nfs, 0) == 0)
      return "expected one directory for the server's state, such as "
             "/tank/nfs-state; exports belong in sharenfs or /etc/exports";
  return NULL;
}

/* A path or a command has no keyword, unless its parser knows one. */
static const char *
mistaken_switch (const struct tl_parameter *row, const char *value)
{
  bool path = row->type == TL_TYPE_FILE || row->type == TL_TYPE_DIRECTORY ||
              row->type == TL_TYPE_SOCKET;
  bool on;

  if (row->parse ||
      (tl_on_or_off (&on, value) && strcasecmp (value, "none") != 0))
    return NULL;
  if (path)
    return "the value is a path, not a switch; give the full path, or remove "
           "the line";
  if (row->command && strcmp (value, "true") != 0 &&
      strcmp (value, "false") != 0)
    return "the value is a command, not a switch; to run none, remove the line";
  return NULL;
}

bool
tl_value_mistake (const struct tl_parameters *p, enum tl_key key, char *text,
                  size_t text_size)
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  const char *given = tl_effective (p, key)->text, *cause = NULL;
  char value[512];

  if (tl_value_in_doubt (p, key, text, text_size))
    return true;
  if (given)
    cause = row->mistake ? row->mistake (p) : mistaken_switch (row, given);
  if (cause)
    snprintf (text, text_size, "%s: %s", tl_cite (p, key, value, sizeof value),
              cause);
  return cause != NULL;
}

bool
tl_parameters_mistake (const struct tl_parameters *p, unsigned which,
                       char *text, size_t text_size)
{
  return which < TL_KEYS ? tl_value_mistake (p, which, text, text_size)
                         : tl_other_mistake (p, which, text, text_size);
}

/* Has a line changed that the mistake WHICH may be about?  One mistake in the
 * lines KEY@NODE can hide another, so any of these lines counts.
 */
static bool
was_edited (const struct tl_parameters *a, const struct tl_parameters *b,
            unsigned which)
{
  if (which < TL_KEYS)
    return tl_text_differs (tl_effective (a, which)->text,
                            tl_effective (b, which)->text);
  for (enum tl_key key = 0; key < TL_KEYS; key++)
    for (int i = 0; i < 2; i++)
      if (tl_text_differs (a->sides[a->side ^ i].given[key].text,
                           b->sides[b->side ^ i].given[key].text))
        return true;
  return false;
}

bool
tl_parameters_new_mistake (const struct tl_parameters *started,
                           const struct tl_parameters *next, char *text,
                           size_t text_size)
{
  for (unsigned which = 0; which < TL_MISTAKES; which++)
    if (tl_parameters_mistake (next, which, text, text_size) &&
        (!tl_parameters_mistake (started, which, NULL, 0) ||
         was_edited (started, next, which)))
      return true;
  return false;
}
