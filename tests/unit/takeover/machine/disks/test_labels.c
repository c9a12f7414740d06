/* labels.c, label_bytes.c and leaves.c of server/takeover/machine/disks.  The
 * files in the folder "labels" are from `zdb -l` of OpenZFS 2.1.  raidz2.bytes
 * is the label of raidz2.txt, without the zeroes before its checksum.
 */
#include "machine/disks/labels.h"
#include "label_pack.h"
#include "unit.h"

#define TANK UINT64_C (1145202007889747180)

static char text[LABEL_BYTES];

static size_t
load (const char *name)
{
  char path[PATH_MAX];
  size_t length;
  FILE *file;

  snprintf (path, sizeof path, LABELS "/%s", name);
  ck_assert_ptr_nonnull (file = fopen (path, "r"));
  memset (text, 0, sizeof text);
  length = fread (text, 1, sizeof text - 1, file);
  fclose (file);
  return length;
}

/* Replace the first OLD in the text. */
static void
edit (const char *old, const char *new)
{
  char *at = strstr (text, old);

  ck_assert_ptr_nonnull (at);
  memmove (at + strlen (new), at + strlen (old),
           strlen (at + strlen (old)) + 1);
  while (*new)
    *at++ = *new++;
}

static bool
decodes (struct label *label)
{
  static unsigned char packed[LABEL_BYTES];
  size_t length = label_pack (text, packed, sizeof packed);

  return label_decode (packed, sizeof packed, label) == length;
}

/* The label in NAME, or with NULL in the text; valid until the next call. */
static const struct label *
parsed (const char *name)
{
  static struct label label;

  if (name)
    load (name);
  label_clear (&label);
  ck_assert (decodes (&label));
  return &label;
}

/* CHILDREN has a digit for each leaf. */
static void
expect_vdev (const struct label *label, unsigned vdev, unsigned needed,
             const char *children)
{
  ck_assert_uint_eq (label->vdev, vdev);
  ck_assert_uint_eq (label->needed, needed);
  ck_assert_uint_eq (label->n_leaves, strlen (children));
  for (unsigned i = 0; i < label->n_leaves; i++)
    ck_assert_uint_eq (label->leaves[i].child, children[i] - '0');
}

static void
expect_raidz2 (const struct label *label)
{
  ck_assert_str_eq (label->name, "tank two");
  ck_assert_str_eq (label->hostname, "a");
  ck_assert_str_eq (label->path, "/tmp/v/r0");
  ck_assert (label->pool_guid == TANK && label->txg == 23 &&
             label->hostid == 1 && label->state == LABEL_ACTIVE && !label->log);
  ck_assert (label->vdevs == 4 && label->n_holes == 1 && label->holes[0] == 1);
  expect_vdev (label, 0, 3, "01233");
  ck_assert (label->leaves[0].guid == label->guid);
  ck_assert (label->leaves[4].guid == UINT64_C (18144483569914025261));
}

START_TEST (kinds)
{
  expect_raidz2 (parsed ("raidz2.txt"));
  expect_vdev (parsed ("draid.txt"), 0, 2, "01223");
  expect_vdev (parsed ("special.txt"), 3, 2, "01");
  edit ("'mirror'", "'replacing'");
  expect_vdev (parsed (NULL), 3, 2, "01");
  edit ("'replacing'", "'unheard of'");
  expect_vdev (parsed (NULL), 3, 0, "01");
  expect_vdev (parsed ("log.txt"), 2, 0, "01");
  ck_assert (parsed (NULL)->log && !parsed (NULL)->leaves[1].volume);
  edit ("/tmp/v/l1", "/dev/disk/by-id/twinlog-slog0-part1");
  ck_assert (parsed (NULL)->leaves[1].volume);
  ck_assert (parsed ("removed.txt")->txg == 0);
  edit ("    is_log: 1\n", "");
  edit ("is_log: 1", "is_log: 0");
  expect_vdev (parsed (NULL), 1, 0, "0");
  edit ("removing: 1", "removing: 0");
  expect_vdev (parsed (NULL), 1, 1, "0");
  ck_assert (parsed ("spare.txt")->state == LABEL_SPARE);
  ck_assert (parsed ("cache.txt")->state == LABEL_CACHE);
}
END_TEST

START_TEST (states_of_leaves)
{
  static const char *const states[] = {"offline: 1",  "faulted: 1",
                                       "removed: 1",  "not_present: 1",
                                       "degraded: 1", "offline: 0"};

  for (unsigned i = 0; i < 5; i++)
    ck_assert (parsed ("draid.txt")->leaves[i].distributed == (i == 3));
  for (int i = 0; i < UNIT_COUNT (states); i++) {
    load ("draid.txt");
    edit ("path: '/tmp/v/d2'", states[i]);
    for (unsigned k = 0; k < 5; k++)
      ck_assert (parsed (NULL)->leaves[k].offline == (k == 2 && i < 4));
  }
}
END_TEST

/* Four children have 96 MiB in metaslabs of 16.  Labels and boot area take 4.5.
 */
START_TEST (least_sizes)
{
  static const struct {
    const char *old, *new;
    double mebibytes;
  } steps[] = {{"asize: 100663296", "asize: 117440511", 32 + 32 + 4.5},
               {"'draid'", "'raidz'", 24 + 4.5},
               {"shift: 24", "shift: 19", 28 + 4.5}, /* 27.875, rounded up */
               {"'raidz'", "'mirror'", 111.5 + 4.5},
               {"'mirror'", "'unheard of'", 0},
               {"        children[0]", "end", 111.5 + 4.5}, /* one disk */
               {"shift: 19", "shift: 64", 0}};

  load ("draid.txt");
  for (int i = 0; i < UNIT_COUNT (steps); i++) {
    edit (steps[i].old, steps[i].new);
    ck_assert_uint_eq (parsed (NULL)->least_size,
                       (uint64_t)(steps[i].mebibytes * (1 << 20)));
  }
}
END_TEST

START_TEST (differing)
{
  struct label first = {.txg = 5}, later = {.txg = 5, .state = LABEL_EXPORTED};

  ck_assert (!label_supersedes (&later, &first));
  ck_assert (label_supersedes (&first, &later));
  later.txg = 6;
  ck_assert (label_supersedes (&later, &first));
  ck_assert (!label_supersedes (&first, &later));
  later.pool_guid = TANK;
  ck_assert (!label_supersedes (&later, &first));
}
END_TEST

START_TEST (malformed)
{
  static const char *const edits[][2] = {{"state: 0", "stat: 0"},
                                         {"state: 0", "state:"},
                                         {"txg: 23", "txg: '23'"},
                                         {"name: 'tank two'", "name: tank"},
                                         {"pool_guid", "guid"},
                                         {"id: 0", "id: 4294967296"},
                                         {"features_for_read", "vdev_tree"}};
  struct label label;

  for (int i = 0; i < UNIT_COUNT (edits); i++) {
    load ("raidz2.txt");
    edit (edits[i][0], edits[i][1]);
    ck_assert_msg (!decodes (&label), "%d", i);
  }
}
END_TEST

START_TEST (bytes)
{
  static unsigned char label[LABEL_BYTES];
  size_t length = load ("raidz2.bytes") - LABEL_CHECKSUM;
  struct label decoded;

  memcpy (label, text, length);
  memcpy (label + LABEL_BYTES - LABEL_CHECKSUM, text + length, LABEL_CHECKSUM);
  ck_assert (label_begins (label) && label_is_intact (label, LABEL_SKIP));
  ck_assert (!label_is_intact (label, LABEL_SIZE + LABEL_SKIP));
  ck_assert_uint_ge (label_decode (label, sizeof label, &decoded), length);
  expect_raidz2 (&decoded);
  label_clear (&decoded);
  for (size_t cut = 0; cut < length; cut++)
    ck_assert_uint_eq (label_decode (label, cut, &decoded), 0);
  label[LABEL_BYTES / 2] = 1;
  ck_assert (!label_is_intact (label, LABEL_SKIP));
}
END_TEST

START_TEST (made)
{
  static const struct {
    const char *name;
    uint64_t value;
  } pairs[] = {{"state", 0},
               {"pool_guid", UINT64_MAX},
               {"top_guid", 7},
               {"guid", 7},
               {"ashift", 9}};
  static unsigned char label[LABEL_BYTES];
  struct tl_reader in = {label + 4, sizeof label - 4, false};
  struct nv_pair pair;

  ck_assert (label_make (label, UINT64_MAX, 7));
  ck_assert (label_begins (label) && label_is_intact (label, LABEL_SKIP));
  nv_begin (&in);
  for (unsigned i = 0; i < UNIT_COUNT (pairs); i++) {
    ck_assert (nv_next (&in, &pair) && pair.type == NV_NUMBER);
    ck_assert_uint_eq (pair.name.left, strlen (pairs[i].name));
    ck_assert_mem_eq (pair.name.at, pairs[i].name, pair.name.left);
    ck_assert_uint_eq (tl_get (&pair.value, 8), pairs[i].value);
  }
  ck_assert (!nv_next (&in, &pair) && !in.failed);
}
END_TEST

/* ---- Pools ---- */

static struct sighting seen[8];
static struct label_leaf members[8][4];
static unsigned n_seen;

/* Disk NAME has a label of the mirror VDEV, whose disks are the letters of
 * MIRROR.  A letter is also a GUID.
 */
static struct label *
see (char name, uint64_t txg, int state, uint32_t vdev, const char *mirror)
{
  unsigned n = strlen (mirror);

  for (unsigned i = 0; i < n; i++)
    members[n_seen][i] = (struct label_leaf){
        .guid = mirror[i], .child = i, .volume = mirror[i] == 'V'};
  seen[n_seen] = (struct sighting){{.state = state,
                                    .txg = txg,
                                    .pool_guid = txg ? TANK : 0,
                                    .guid = name,
                                    .vdev = vdev,
                                    .needed = n,
                                    .leaves = members[n_seen],
                                    .n_leaves = n},
                                   {.path = {name, (char)('0' + n_seen)}},
                                   100};
  return &seen[n_seen++].label;
}

/* For each pool its label, then each leaf's name and sighting, or "-". */
static void
expect_pools (const char *expected)
{
  FILE *out = fmemopen (text, sizeof text, "w");
  struct scan scan;

  text[0] = '\0';
  labels_assemble (seen, n_seen, &scan);
  for (struct labelled *p = scan.pools; p < scan.pools + scan.n; p++) {
    fputs (p->guid == 0                    ? "rest"
           : p->label == TL_LABEL_EXPORTED ? "exported"
           : p->label == TL_LABEL_ACTIVE   ? "active"
                                           : "unknown",
           out);
    for (unsigned i = 0; i < p->n; i++)
      fprintf (out, " %c%s", (char)p->disks[i].guid,
               p->leaves[i].found ? p->disks[i].path + 1 : "-");
    fputs (";", out);
  }
  fclose (out);
  scan_clear (&scan);
  ck_assert_str_eq (text, expected);
}

START_TEST (stale_disks)
{
  see ('a', 10, LABEL_EXPORTED, 0, "ab");
  expect_pools ("exported a0 b-;");
  see ('b', 20, LABEL_ACTIVE, 0, "bc"); /* c has replaced a */
  expect_pools ("active b1 c-;");
  see ('c', 15, LABEL_EXPORTED, 0, "abc"); /* and was away since */
  expect_pools ("active b1 c2;");
  see ('b', 12, LABEL_EXPORTED, 0, "ab"); /* an old copy of b */
  see ('b', 20, LABEL_ACTIVE, 0, "bc");   /* another path */
  expect_pools ("active b1 c2;");
  see ('c', 0, LABEL_ACTIVE, 0, "c")->pool_guid = TANK;
  expect_pools ("active b1 c2;");
  see ('c', 30, LABEL_DESTROYED, 0, "bc");
  expect_pools ("");
}
END_TEST

START_TEST (vdevs_of_different_age)
{
  struct label *newest = see ('a', 20, LABEL_ACTIVE, 0, "a");

  see ('b', 10, LABEL_ACTIVE, 1, "b");
  see ('c', 10, LABEL_ACTIVE, 2, "c");
  newest->vdevs = 3;
  expect_pools ("active a0 b1 c2;");
  newest->holes = (uint64_t[]){1};
  newest->n_holes = 1;
  expect_pools ("active a0 c2;");
  newest->vdevs = 2;
  expect_pools ("active a0;");
  newest->txg = 5; /* b and c were added while a was away */
  expect_pools ("active a0 b1 c2;");
}
END_TEST

START_TEST (logs)
{
  struct label *log = see ('l', 10, LABEL_EXPORTED, 1, "Vl"), *own;

  log->log = true;
  expect_pools ("unknown l0;");
  own = see ('a', 5, LABEL_ACTIVE, 0, "a");
  expect_pools ("active l0 a1;");
  log->state = LABEL_ACTIVE;
  own->state = LABEL_EXPORTED;
  expect_pools ("active l0 a1;");
  own->txg = 11; /* exported with a dead log */
  expect_pools ("exported l0 a1;");
}
END_TEST

START_TEST (spares_and_caches)
{
  see ('s', 0, LABEL_SPARE, 0, "");
  see ('t', 0, LABEL_SPARE, 0, "");
  see ('c', 0, LABEL_CACHE, 0, "");
  see ('c', 0, LABEL_CACHE, 0, "");
  expect_pools ("rest s0 t1 c2;");
  see ('a', 10, LABEL_ACTIVE, 0, "as");
  expect_pools ("active a4 s0;rest t1 c2;");
}
END_TEST

START_TEST (flags_of_the_newest_label)
{
  struct label *newest;
  struct scan scan;

  see ('a', 10, LABEL_ACTIVE, 0, "abc")->leaves[0].offline = true;
  newest = see ('b', 20, LABEL_ACTIVE, 0, "abc");
  newest->least_size = ++seen[1].size;
  newest->log = newest->leaves[1].offline = newest->leaves[2].distributed =
      true;
  labels_assemble (seen, n_seen, &scan);
  for (unsigned i = 0; i < 3; i++) {
    const struct tl_leaf *leaf = &scan.pools->leaves[i];

    ck_assert (leaf->log && leaf->too_small == (i == 0));
    ck_assert (leaf->offline == (i == 1) && leaf->distributed == (i == 2));
  }
  scan_clear (&scan);
}
END_TEST

UNIT_MAIN ("labels", kinds, states_of_leaves, least_sizes,
           flags_of_the_newest_label, differing, malformed, bytes, made,
           stale_disks, vdevs_of_different_age, logs, spares_and_caches)
