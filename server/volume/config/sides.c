/* One file for both machines: a line KEY@NODE applies only on that node.
 *
 * The node's name is never derived from the host name or an address.  The first
 * can change, and the second may be down or on the other machine.
 */
#include "config/table.h"
#include "config/typed.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

static unsigned
first_line (const struct tl_side *side)
{
  unsigned first = UINT_MAX;

  for (unsigned k = 0; k < TL_KEYS; k++)
    if (side->given[k].text && side->given[k].line < first)
      first = side->given[k].line;
  return first;
}

struct tl_given *
tl_side_line (struct tl_parameters *p, const char *where, enum tl_key key,
              const char *node, char *error, size_t error_size)
{
  const char *name = tl_parameter_table[key].key;

  node += strspn (node, " \t");
  if (!tl_name_valid (node)) {
    tl_refuse (error, error_size,
               "%s%s@: expected the name of a node after the @", where, name);
    return NULL;
  }
  if (tl_parameter_table[key].common) {
    tl_refuse (error, error_size,
               "%s%s@%s: %s= cannot be given for one node; remove %s", where,
               name, node, name,
               key == TL_KEY_NODE ? "the line" : "the @ and the name");
    return NULL;
  }
  for (struct tl_side *side = p->sides; side < p->sides + 2; side++)
    if (!side->node[0] || strcmp (side->node, node) == 0) {
      snprintf (side->node, sizeof side->node, "%s", node);
      return &side->given[key];
    }
  tl_refuse (error, error_size,
             "%s%s@%s: the file has the nodes %s and %s already, in lines %u "
             "and %u; correct the wrong name",
             where, name, node, p->sides[0].node, p->sides[1].node,
             first_line (&p->sides[0]), first_line (&p->sides[1]));
  return NULL;
}

int
tl_node_file_read (char node[TL_NAME_SIZE], char *error, size_t error_size)
{
  char path[PATH_MAX], why[TL_WHY], *text;
  size_t length;
  bool valid;
  int fd;

  node[0] = '\0';
  snprintf (path, sizeof path, "%s" TL_NODE_FILE,
            getenv ("TWINLOG_SYSROOT") ?: "");
  fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_SETTINGS, why);
  if (fd == -1 && errno == ENOENT)
    return 1;
  if (fd == -1)
    return tl_refuse (error, error_size,
                      "cannot read %s: %s; it should be root's, with mode 644",
                      path, why);
  text = tl_file_load (fd, &length);
  if (!text)
    return tl_refuse (error, error_size, "cannot read %s: %m", path);
  valid = length == strlen (text) &&
          !tl_typed_clean (text, false, true, why, sizeof why) &&
          tl_name_valid (text);
  if (valid)
    snprintf (node, TL_NAME_SIZE, "%s", text);
  free (text);
  return valid
             ? 0
             : tl_refuse (error, error_size,
                          "%s: expected one line with this machine's node name",
                          path);
}

static int
check_form (const struct tl_parameters *p, char *error, size_t error_size)
{
  for (const struct tl_side *side = p->sides; side < p->sides + 2; side++)
    if (!side->given[TL_KEY_LISTEN].text)
      return tl_refuse (error, error_size,
                        "%s: listen@%s is missing; a file with lines KEY@NODE "
                        "needs listen@ for both nodes",
                        p->path, side->node[0] ? side->node : "PEER");
  if (p->file[TL_KEY_NODE].text)
    return tl_refuse (error, error_size,
                      "%s:%u: node= would give both machines one name; remove "
                      "the line, and write the name into " TL_NODE_FILE,
                      p->path, p->file[TL_KEY_NODE].line);
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (tl_parameter_table[k].own && p->file[k].text)
      return tl_refuse (error, error_size,
                        "%s:%u: %s= cannot be the same on both machines; "
                        "remove the line, or write %s@NODE",
                        p->path, p->file[k].line, tl_parameter_table[k].key,
                        tl_parameter_table[k].key);
  return 0;
}

/* A power command names the other machine.  If that machine ran it too, the
 * command could succeed there while its peer still had the pool.
 */
static int
check_power (struct tl_parameters *p, char *error, size_t error_size)
{
  const char *takeover = p->file[TL_KEY_TAKEOVER].text;
  const char *notify = p->file[TL_KEY_NOTIFY].text;
  const char *one = p->sides[0].node, *two = p->sides[1].node;
  enum tl_key key;
  char space[256];

  if (takeover && !tl_parse_takeover (p, takeover, space, sizeof space) &&
      p->config.fence_command)
    key = TL_KEY_TAKEOVER;
  else if (notify && fnmatch ("*--fence[ \t=]*", notify, 0) == 0)
    key = TL_KEY_NOTIFY;
  else
    return 0;
  return tl_refuse (error, error_size,
                    "%s:%u: with one power command for both, a machine could "
                    "power itself off; write %s@%s= to power off %s, and "
                    "%s@%s= to power off %s",
                    p->path, p->file[key].line, tl_parameter_table[key].key,
                    one, two, tl_parameter_table[key].key, two, one);
}

/* The index of this node's side, or -1.  The helpers see no command line, so
 * that must agree with the machine's file.
 */
static int
find_side (const struct tl_parameters *p, char *error, size_t error_size)
{
  const char *word = p->command[TL_KEY_NODE].text;
  char node[TL_NAME_SIZE];

  if (tl_node_file_read (node, error, error_size) == -1)
    return -1;
  if (word && node[0] && strcmp (word, node) != 0)
    return tl_refuse (
        error, error_size,
        "node=%s: this machine is %s, according to " TL_NODE_FILE
        "; run this on the other machine, or correct that file if it is a copy",
        word, node);
  if (!word && !node[0])
    return tl_refuse (error, error_size,
                      "%s is for both %s and %s; write this machine's name "
                      "into " TL_NODE_FILE,
                      p->path, p->sides[0].node, p->sides[1].node);
  for (int i = 0; i < 2; i++)
    if (strcmp (p->sides[i].node, word ?: node) == 0)
      return i;
  return tl_refuse (
      error, error_size,
      "%s is for the nodes %s and %s, but %s says %s; correct the name",
      p->path, p->sides[0].node, p->sides[1].node,
      node[0] ? TL_NODE_FILE : "node=", word ?: node);
}

int
tl_side_apply (struct tl_parameters *p, enum tl_key key,
               const struct tl_given *given, char *error, size_t error_size)
{
  char space[256];
  const char *bad;

  if (tl_given_copy (&p->file[key], given) == -1)
    return tl_refuse (error, error_size, "out of memory");
  bad = tl_parse_value (p, key, p->file[key].text, space, sizeof space);
  return bad ? tl_refuse (error, error_size, "%s:%u: %s=%s: %s", p->path,
                          given->line, tl_parameter_table[key].key, given->text,
                          bad)
             : 0;
}

int
tl_side_select (struct tl_parameters *p, const struct tl_side *sides, int side,
                char *error, size_t error_size)
{
  struct tl_side own = sides[side], other = sides[1 - side];

  p->side = side;
  p->selected = true;
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (own.given[k].text &&
        tl_side_apply (p, k, &own.given[k], error, error_size) == -1)
      return -1;
  if (!p->file[TL_KEY_PEER].text &&
      tl_side_apply (p, TL_KEY_PEER, &other.given[TL_KEY_LISTEN], error,
                     error_size) == -1)
    return tl_refuse (error + strlen (error), error_size - strlen (error),
                      " (listen@%s is the default of peer@%s)", other.node,
                      own.node);
  if (!p->file[TL_KEY_TLS_PEER].text &&
      (tl_effective (p, TL_KEY_TLS_PSK)->text ||
       tl_effective (p, TL_KEY_TLS_CERTIFICATES)->text) &&
      tl_side_apply (p, TL_KEY_TLS_PEER, &(struct tl_given){.text = other.node},
                     error, error_size) == -1)
    return -1;
  return tl_side_apply (p, TL_KEY_NODE, &(struct tl_given){.text = own.node},
                        error, error_size);
}

int
tl_parameters_select (struct tl_parameters *p, char *error, size_t error_size)
{
  int side;

  if (!p->sides[0].node[0] || p->selected)
    return 0;
  if (check_form (p, error, error_size) == -1 ||
      check_power (p, error, error_size) == -1)
    return -1;
  side = find_side (p, error, error_size);
  if (side == -1)
    return -1;
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (tl_given_copy (&p->plain[k], &p->file[k]) == -1)
      return tl_refuse (error, error_size, "out of memory");
  return tl_side_select (p, p->sides, side, error, error_size);
}
