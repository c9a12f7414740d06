/* The layout is that of print_status_config in OpenZFS: a tab, two blanks for
 * each level, the name, at least two blanks, the state, and remarks.  JSON
 * exists only since 2.3.
 */
#include "machine/zfs/listing.h"

#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <string.h>

#define TOP 2 /* the blanks before a top-level vdev */

struct parser {
  struct listing *listing;
  struct listed_leaf next;
  size_t depth;    /* of the line before; 0: it was no vdev */
  unsigned parity; /* of the top-level vdev */
  bool prose;      /* text about the pool, or its damaged files */
};

static bool
begins (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

/* A mirror fails with its last child, which is known only at its end. */
static void
count_needed (struct listing *listing)
{
  const struct listed_leaf *last = NULL;

  for (unsigned i = listing->n; i-- > 0;) {
    struct listed_leaf *leaf = &listing->leaves[i];

    if (!last || last->vdev != leaf->vdev)
      last = leaf;
    if (leaf->needed == 0 && leaf->class <= VDEV_LOG)
      leaf->needed = last->child + 1;
  }
}

/* Each vdev counts as a leaf until its first child comes. */
static void
add_vdev (struct parser *p, size_t depth, const char *name, const char *rest)
{
  struct listed_leaf *leaf = &p->next;
  bool first_child = p->depth != 0 && depth > p->depth;
  const char *was = strstr (rest, "  was /");

  p->listing->n -= first_child;
  if (depth <= TOP) {
    leaf->vdev++;
    leaf->child = 0;
    p->parity = begins (name, "raidz") || begins (name, "draid")
                    ? (unsigned)strtoul (name + strlen ("raidz"), NULL, 10)
                    : 0;
  } else if (depth == TOP + 2 && !first_child)
    leaf->child++;
  leaf->needed = p->parity && leaf->class == VDEV_DATA ? p->parity + 1 : 0;
  leaf->path = was ? was + strlen ("  was ") : name;
  leaf->guid = strtoull (name, NULL, 10);
  leaf->open = begins (rest, "ONLINE") || begins (rest, "DEGRADED") ||
               begins (rest, "AVAIL") || begins (rest, "INUSE");
  leaf->offline = begins (rest, "OFFLINE");
  leaf->faulted = begins (rest, "FAULTED");
  leaf->resilvering = !was && strstr (rest, "resilver");
  *APPEND (p->listing->leaves, p->listing->n) = *leaf;
  p->depth = depth;
}

/* The pool's own line has a state; the heading of a class has none. */
static void
begin_class (struct parser *p, const char *name, const char *rest)
{
  p->depth = 0;
  p->next.class = rest[0]                   ? VDEV_DATA
                  : begins (name, "logs")   ? VDEV_LOG
                  : begins (name, "cache")  ? VDEV_CACHE
                  : begins (name, "spares") ? VDEV_SPARE
                                            : VDEV_DATA;
}

static void
parse_line (struct parser *p, char *line)
{
  char *name = line + strspn (line, " \t"), *rest;
  size_t depth = strspn (line + (line[0] == '\t'), " ");

  if (line[0] != '\t' && begins (name, "pool: ")) {
    p->next.pool = name + strlen ("pool: ");
    *APPEND (p->listing->pools, p->listing->n_pools) = p->next.pool;
    p->prose = false;
    begin_class (p, "", "");
  } else if (line[0] != '\t' && name[0] != '/' && strchr (name, ':'))
    p->prose = strcmp (name, "config:") != 0;
  else if (p->next.pool && !p->prose && name[0]) {
    rest = strstr (name, "  ") ?: strchr (name, '\0');
    if (*rest)
      *rest++ = '\0';
    rest += strspn (rest, " \t");
    if (depth == 0 && name[0] != '/')
      begin_class (p, name, rest);
    else
      add_vdev (p, depth, name, rest);
  }
}

void
listing_parse (char *text, struct listing *listing)
{
  struct parser parser = {.listing = listing};

  *listing = (struct listing){.text = text};
  for (char *line; (line = strsep (&text, "\n"));)
    parse_line (&parser, line);
  count_needed (listing);
}

static bool
ask (const char *flag, int64_t limit, struct listing *listing)
{
  struct run run = {.argv = (const char *[]){"zpool", "status", flag, NULL},
                    .limit = limit,
                    .patient = true,
                    .stderr_apart = true};
  bool told = run_one (&run) == 0;

  listing_parse (allocated (strdup (told ? run.output : "")), listing);
  run_clear (&run);
  return told;
}

bool
listing_read (int64_t limit, struct listing *listing)
{
  return ask ("-LP", limit, listing);
}

static bool
is_alike (const struct listing *one, const struct listing *other)
{
  for (unsigned i = 0; i < one->n && i < other->n; i++) {
    const struct listed_leaf *leaf = &one->leaves[i], *twin = &other->leaves[i];

    if (strcmp (leaf->pool, twin->pool) != 0 || leaf->class != twin->class ||
        leaf->vdev != twin->vdev)
      return false;
  }
  return one->n == other->n;
}

bool
listing_take_guids (struct listing *listing, const struct listing *guids)
{
  bool alike = is_alike (listing, guids);

  for (unsigned i = 0; alike && i < listing->n; i++)
    listing->leaves[i].guid = guids->leaves[i].guid;
  return alike;
}

/* The pools may have changed between the two commands. */
bool
listing_with_guids (int64_t limit, struct listing *listing)
{
  AUTO (listing_clear) struct listing guids = {0};
  bool told = ask ("-P", limit, listing) && ask ("-g", limit, &guids) &&
              listing_take_guids (listing, &guids);

  if (!told)
    listing_clear (listing);
  return told;
}

bool
listing_update (int64_t limit, struct listing *listing)
{
  AUTO (listing_clear) struct listing now = {};
  bool same = ask ("-g", limit, &now) && is_alike (listing, &now);

  for (unsigned i = 0; same && i < listing->n; i++) {
    struct listed_leaf *leaf = &listing->leaves[i], fresh = now.leaves[i];

    same = fresh.guid == leaf->guid;
    fresh.pool = leaf->pool;
    fresh.path = leaf->path;
    *leaf = fresh;
  }
  return same;
}
