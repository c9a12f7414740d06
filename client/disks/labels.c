/* zdb prints a label with dump_nvlist of libnvpair: a line "KEY: VALUE" for
 * each pair, four blanks for each level, and strings between single quotes
 * without any escapes.  It prints equal labels once.
 */
#include "disks/labels.h"

#include "lib/allocate.h"

#include <string.h>

#define INDENT 4
#define DEEPEST 8 /* levels of vdevs; ZFS makes at most four */

struct line {
  const char *key, *value; /* neither ends with a NUL */
  size_t key_length, value_length;
  unsigned depth;
};

struct parser {
  const char *at;
  bool malformed;
};

/* A vdev of the tree. */
struct vdev {
  char type[16];
  uint64_t id, parity, log, removing;
  uint32_t children;
};

static const char *
next_line (const char *at)
{
  at = strchrnul (at, '\n');
  return *at ? at + 1 : at;
}

/* Take the next line, if it has at least this DEPTH. */
static bool
take (struct parser *parser, unsigned depth, struct line *line)
{
  size_t blanks = strspn (parser->at, " ");
  const char *end = strchrnul (parser->at, '\n'), *colon;

  if (blanks / INDENT < depth)
    return false;
  line->depth = blanks / INDENT;
  line->key = parser->at + blanks;
  colon = memchr (line->key, ':', end - line->key);
  line->key_length = (colon ? colon : end) - line->key;
  line->value = colon && colon + 2 <= end ? colon + 2 : end;
  line->value_length = end - line->value;
  parser->at = next_line (end);
  return true;
}

/* A KEY that ends with a bracket matches each element of the array. */
static bool
is (const struct line *line, const char *key)
{
  size_t length = strlen (key);

  return (key[length - 1] == '[' ? line->key_length > length
                                 : line->key_length == length) &&
         memcmp (line->key, key, length) == 0;
}

static bool
number (struct parser *parser, const struct line *line, const char *key,
        uint64_t *value)
{
  if (!is (line, key))
    return false;
  *value = 0;
  parser->malformed |= line->value_length == 0;
  for (size_t i = 0; i < line->value_length; i++) {
    unsigned digit = (unsigned char)line->value[i] - '0';

    parser->malformed |= digit > 9 || *value > (UINT64_MAX - digit) / 10;
    *value = *value * 10 + digit;
  }
  return true;
}

/* False also if VALUE is too small, which then has the beginning. */
static bool
string (const struct line *line, const char *key, char *value, size_t size)
{
  size_t length = line->value_length;

  if (!is (line, key) || length < 2 || line->value[0] != '\'' ||
      line->value[length - 1] != '\'')
    return false;
  length = length - 2 < size ? length - 2 : size - 1;
  for (size_t i = 0; i < length; i++) {
    value[i] = line->value[i + 1];
    if ((unsigned char)value[i] < ' ' || value[i] == '\x7f')
      value[i] = '?';
  }
  value[length] = '\0';
  return length == line->value_length - 2;
}

static bool
is_volume (const char *path)
{
  const char *base = strrchr (path, '/');

  return base && (strncmp (base, "/twinlog-", strlen ("/twinlog-")) == 0 ||
                  strncmp (path, "/dev/nbd", strlen ("/dev/nbd")) == 0 ||
                  strncmp (path, "/dev/ublkb", strlen ("/dev/ublkb")) == 0);
}

/* The vdev whose pairs have DEPTH.  Its leaves are part of CHILD, unless it is
 * the top-level vdev.  A distributed spare of dRAID is a leaf that no device
 * has, so its child never counts as fenced.
 */
static struct vdev
parse_vdev (struct parser *parser, unsigned depth, /* NOLINT(*-no-recursion) */
            uint32_t child, struct label *label)
{
  char path[DISK_PATH_SIZE] = "";
  struct vdev vdev = {.children = 0};
  struct line line;
  uint64_t guid = 0;

  parser->malformed |= depth > DEEPEST;
  while (!parser->malformed && take (parser, depth, &line)) {
    if (line.depth != depth)
      continue;
    if (is (&line, "children[")) {
      parse_vdev (parser, depth + 1, depth == 2 ? vdev.children : child, label);
      vdev.children++;
    }
    string (&line, "type", vdev.type, sizeof vdev.type);
    string (&line, "path", path, sizeof path);
    number (parser, &line, "guid", &guid);
    number (parser, &line, "id", &vdev.id);
    number (parser, &line, "nparity", &vdev.parity);
    number (parser, &line, "is_log", &vdev.log);
    number (parser, &line, "removing", &vdev.removing);
  }
  if (vdev.children == 0 && guid != 0) {
    *APPEND (label->leaves, label->n_leaves) =
        (struct label_leaf){guid, child, is_volume (path)};
    if (guid == label->guid)
      memcpy (label->path, path, sizeof path);
  }
  return vdev;
}

/* A label does not name the allocation class.  A pool needs a special or dedup
 * vdev like any other.
 */
static uint32_t
needed (const struct vdev *top)
{
  if (top->log || top->removing)
    return 0;
  if (strcmp (top->type, "disk") == 0 || strcmp (top->type, "file") == 0)
    return top->children == 0;
  if (strcmp (top->type, "mirror") == 0 || strcmp (top->type, "spare") == 0 ||
      strcmp (top->type, "replacing") == 0)
    return top->children;
  if ((strcmp (top->type, "raidz") == 0 || strcmp (top->type, "draid") == 0) &&
      top->parity > 0 && top->parity < top->children)
    return top->parity + 1;
  return 0;
}

static void
parse_tree (struct parser *parser, struct label *label)
{
  struct vdev top = parse_vdev (parser, 2, 0, label);

  parser->malformed |= top.id > UINT32_MAX;
  label->vdev = (uint32_t)top.id;
  label->needed = needed (&top);
  label->log |= top.log != 0;
}

static void
parse_one (struct parser *parser, struct label *label)
{
  bool state = false, txg = false, name = false, tree = false;
  struct line line;
  uint64_t value;

  *label = (struct label){0};
  while (!parser->malformed && take (parser, 1, &line)) {
    if (line.depth != 1)
      continue;
    if (is (&line, "vdev_tree")) {
      parser->malformed |= tree;
      tree = true;
      parse_tree (parser, label);
    }
    state |= number (parser, &line, "state", &label->state);
    txg |= number (parser, &line, "txg", &label->txg);
    name |= string (&line, "name", label->name, sizeof label->name);
    string (&line, "hostname", label->hostname, sizeof label->hostname);
    string (&line, "path", label->path, sizeof label->path);
    number (parser, &line, "pool_guid", &label->pool_guid);
    number (parser, &line, "hostid", &label->hostid);
    number (parser, &line, "guid", &label->guid);
    number (parser, &line, "vdev_children", &label->vdevs);
    if (number (parser, &line, "is_log", &value))
      label->log |= value != 0;
    if (number (parser, &line, "hole_array[", &value))
      *APPEND (label->holes, label->n_holes) = value;
  }
  if (label_is_auxiliary (label))
    parser->malformed |= label->guid == 0;
  else
    parser->malformed |= !state || !txg || !name || label->pool_guid == 0;
  if (label->log)
    label->needed = 0;
}

/* The labels at the end of a device that has grown or shrunk may be from
 * anything.  Since OpenZFS 2.2, zdb marks a label with a wrong checksum.
 */
static bool
is_better (const struct label *label, bool marked, const struct label *best,
           bool best_marked)
{
  if (marked != best_marked)
    return best_marked;
  return label->pool_guid == best->pool_guid && label->guid == best->guid &&
         (label->txg > best->txg ||
          (label->txg == best->txg && label->state == LABEL_ACTIVE));
}

enum label_parsed
label_parse (const char *text, struct label *label)
{
  enum label_parsed result = LABEL_NONE;
  bool expected = true, marked = false, best_marked = false;
  struct parser parser = {text, false};
  struct label next;

  while (*parser.at) {
    const char *at = parser.at;

    if (expected && strspn (at, " ") >= INDENT) {
      parser.malformed = expected = false;
      parse_one (&parser, &next);
      if (parser.malformed) {
        label_clear (&next);
        result = result == LABEL_FOUND ? result : LABEL_MALFORMED;
      } else if (result != LABEL_FOUND ||
                 is_better (&next, marked, label, best_marked)) {
        if (result == LABEL_FOUND)
          label_clear (label);
        *label = next;
        best_marked = marked;
        result = LABEL_FOUND;
      } else
        label_clear (&next);
      continue;
    }
    /* The header of a cache has indented lines as well. */
    parser.at = next_line (at);
    if (strncmp (at, "LABEL ", strlen ("LABEL ")) == 0) {
      expected = true;
      marked = memchr (at, '(', parser.at - at) != NULL;
    }
  }
  return result;
}

void
label_clear (struct label *label)
{
  free (label->leaves);
  free (label->holes);
  *label = (struct label){0};
}

bool
label_is_auxiliary (const struct label *label)
{
  return label->state == LABEL_SPARE || label->state == LABEL_CACHE;
}

void
label_describe (const struct label *label, struct labelled *pool)
{
  *pool = (struct labelled){
      .guid = label->pool_guid, .txg = label->txg, .hostid = label->hostid};
  memcpy (pool->name, label->name, sizeof pool->name);
  memcpy (pool->hostname, label->hostname, sizeof pool->hostname);
}

enum tl_label
label_says (const struct label *label)
{
  return label->state == LABEL_EXPORTED ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
}
