/* A file for both machines, as the other node will read it.  Only the text is
 * judged: that machine has its own files, users, groups and interfaces.
 */
#include "config/serve_address.h"
#include "config/table.h"
#include "lib/cleanup.h"

#include <stdio.h>
#include <string.h>

#define LINE 1024

static bool
is_on_command_line (const struct tl_parameters *p, enum tl_key key)
{
  return p->command[key].text && !p->command[key].standard;
}

static const struct tl_given *
other_line (const struct tl_parameters *p, enum tl_key key)
{
  const struct tl_given *given = &p->sides[1 - p->side].given[key];

  return given->text ? given : &p->plain[key];
}

static void
begin (struct tl_parameters *other, const struct tl_parameters *p)
{
  tl_parameters_init (other,
                      &(struct tl_host){.absolute_path = strdup,
                                        .check_link = p->host.check_link});
  other->foreign = true;
  other->path = p->path ? strdup (p->path) : NULL;
}

/* ---- One line ---- */

bool
tl_is_invalid_anywhere (const struct tl_parameters *p, enum tl_key key,
                        const char *text)
{
  AUTO (tl_parameters_clear) struct tl_parameters other = {};
  char space[256];

  begin (&other, p);
  return tl_parse_value (&other, key, text, space, sizeof space) != NULL;
}

/* -1 if the other node would not start, 1 if it would warn, otherwise 0. */
static int
judge_line (const struct tl_parameters *p, enum tl_key key, char cause[LINE])
{
  const struct tl_given *given = other_line (p, key);
  AUTO (tl_parameters_clear) struct tl_parameters other = {};

  if (!given->text || given->line == tl_effective (p, key)->line)
    return 0;
  begin (&other, p);
  return tl_side_apply (&other, key, given, cause, LINE)
             ?: tl_value_mistake (&other, key, cause, LINE);
}

/* ---- Both nodes ---- */

/* The file's line KEY@NODE for one of the keys from FIRST to LAST causes a
 * difference.  False if there is none, or if the command line may be the cause.
 */
static bool
blame (const struct tl_parameters *p, enum tl_key first, enum tl_key last,
       const char *difference, char cause[LINE])
{
  for (enum tl_key key = first; key <= last; key++)
    if (is_on_command_line (p, key))
      return false;
  for (enum tl_key key = first; key <= last; key++)
    for (int i = 0; i < 2; i++) {
      const struct tl_side *side = &p->sides[i], *other = &p->sides[1 - i];
      const char *name = tl_parameter_table[key].key;

      if (side->given[key].text) {
        snprintf (cause, LINE,
                  "%s:%u: %s@%s: %s; correct the line, or %s %s@%s= to match",
                  p->path, side->given[key].line, name, side->node, difference,
                  other->given[key].text ? "change" : "add", name, other->node);
        return true;
      }
    }
  return false;
}

static bool
tls_fits (const struct tl_tls_config *a, const struct tl_tls_config *b)
{
  return a->mode == b->mode &&
         (a->mode == TL_TLS_OFF || (a->own == b->own && !a->psk == !b->psk));
}

static bool
expects_stranger (const struct tl_parameters *p, const char *peer,
                  char cause[LINE])
{
  char line[LINE / 2];

  if (!tl_effective (p, TL_KEY_TLS_PEER)->line ||
      strcmp (p->config.tls.peer, peer) == 0)
    return false;
  snprintf (cause, LINE, "%s: the peer of %s is %s; remove the line",
            tl_cite (p, TL_KEY_TLS_PEER, line, sizeof line), p->config.node,
            peer);
  return true;
}

/* Would the nodes never connect, or never be ready for a takeover? */
static bool
conflict (const struct tl_parameters *p, const struct tl_parameters *other,
          char cause[LINE])
{
  const struct tl_node_config *a = &p->config, *b = &other->config;

  return (!a->arbiter != !b->arbiter &&
          blame (p, TL_KEY_ARBITER, TL_KEY_ARBITER_DISKS,
                 "only one node has an arbiter", cause)) ||
         (a->arbiter_disks && b->arbiter_disks &&
          !strchr (a->arbiter_disks, ' ') != !strchr (b->arbiter_disks, ' ') &&
          blame (p, TL_KEY_ARBITER_DISKS, TL_KEY_ARBITER_DISKS,
                 "one node has three arbiter disks, and its peer has one",
                 cause)) ||
         (a->fence != b->fence &&
          blame (p, TL_KEY_TAKEOVER, TL_KEY_TAKEOVER,
                 "both nodes need the same kind of takeover", cause)) ||
         (!serve_lists_alike (a->serve_address ?: "", b->serve_address ?: "") &&
          blame (p, TL_KEY_SERVE_ADDRESS, TL_KEY_SERVE_ADDRESS,
                 "the nodes have different floating addresses", cause)) ||
         (!tls_fits (&a->tls, &b->tls) &&
          blame (p, TL_KEY_TLS, TL_KEY_TLS_CERTIFICATES,
                 "one node requires a kind of TLS that its peer does not use",
                 cause)) ||
         expects_stranger (p, b->node, cause) ||
         expects_stranger (other, a->node, cause);
}

/* ---- All lines together ---- */

/* With BORROWS, this node's command line supplies any parameter that the file
 * lacks, and not only the required ones.
 */
static int
read_as_other (struct tl_parameters *other, const struct tl_parameters *p,
               bool borrows, char cause[LINE])
{
  begin (other, p);
  for (enum tl_key key = 0; key < TL_KEYS; key++) {
    const struct tl_parameter *row = &tl_parameter_table[key];
    const struct tl_given *given = &p->plain[key];

    if (!given->text && !row->own && (borrows || row->required) &&
        is_on_command_line (p, key))
      given = &p->command[key];
    if (tl_given_copy (&other->file[key], given) == -1)
      return tl_refuse (cause, LINE, "out of memory");
  }
  return tl_side_select (other, p->sides, 1 - p->side, cause, LINE)
             ?: tl_parameters_check (other, cause, LINE);
}

/* -1 if the other node would not start, 1 for a conflict, otherwise 0. */
static int
judge_together (const struct tl_parameters *p, char cause[LINE])
{
  AUTO (tl_parameters_clear) struct tl_parameters other = {};
  bool starts;

  for (enum tl_key key = 0; key < TL_KEYS; key++)
    if (judge_line (p, key, cause) == -1)
      return 0;
  /* The other node's command line is unknown, but may be like this one's. */
  starts = read_as_other (&other, p, false, cause) == 0;
  if (!starts) {
    tl_parameters_clear (&other);
    starts = read_as_other (&other, p, true, cause) == 0;
  }
  return starts ? conflict (p, &other, cause) : -1;
}

bool
tl_other_mistake (const struct tl_parameters *p, unsigned which, char *text,
                  size_t text_size)
{
  char cause[LINE];
  int r;

  if (!p->selected)
    return false;
  r = which == TL_WHOLE_FILE ? judge_together (p, cause)
                             : judge_line (p, which - TL_OTHER_VALUES, cause);
  if (r == 0)
    return false;
  if (which == TL_WHOLE_FILE && r == 1)
    snprintf (text, text_size, "%s", cause);
  else
    snprintf (text, text_size, "for node %s: %s", p->sides[1 - p->side].node,
              cause);
  return true;
}
