/* What the takeover reads from disks and their programs.  The first byte of an
 * input chooses: the ZFS labels of several devices, one after the other;
 * or an answer about reservations.
 */
#include "fuzz.h"

#include "machine/disks/answers.h"
#include "machine/disks/labels.h"
#include "label_pack.h"

enum kind { BYTES, ANSWER, KINDS };

#define DEVICES 8

static void
check_pool (const struct labelled *pool, const struct sighting *seen,
            unsigned n)
{
  bool exported = false;

  for (unsigned i = 0; i < pool->n; i++) {
    HOLDS (pool->leaves[i].found == (pool->disks[i].path[0] != '\0'));
    HOLDS (pool->guid != 0 || pool->leaves[i].needed == 0);
    for (unsigned j = 0; j < i; j++)
      HOLDS (pool->disks[i].guid != pool->disks[j].guid);
  }
  for (const char *at = pool->name; *at; at++)
    HOLDS ((unsigned char)*at >= ' ');
  if (pool->label != TL_LABEL_EXPORTED)
    return;
  /* One of its own disks says so, and no label that is as new disagrees. */
  for (const struct sighting *at = seen; at < seen + n; at++)
    if (at->label.pool_guid == pool->guid && at->label.txg >= pool->txg) {
      exported |= at->label.state == LABEL_EXPORTED && !at->label.log;
      HOLDS (at->label.state != LABEL_ACTIVE || at->label.log);
    }
  HOLDS (exported);
}

static void
try_labels (struct tl_reader in)
{
  static struct sighting seen[DEVICES];
  struct scan scan;
  unsigned n = 0;
  size_t length;

  while (n < DEVICES &&
         (length = label_decode (in.at, in.left, &seen[n].label))) {
    HOLDS (length <= in.left);
    HOLDS (!seen[n].label.log || seen[n].label.needed == 0);
    seen[n++].disk = (struct disk){.path = "disk"};
    in.at += length;
    in.left -= length;
  }
  labels_assemble (seen, n, &scan);
  for (unsigned i = 0; i < scan.n; i++)
    check_pool (&scan.pools[i], seen, n);
  scan_clear (&scan);
  while (n > 0)
    label_clear (&seen[--n].label);
}

static bool
same (struct tl_keys_facts a, struct tl_keys_facts b)
{
  return a.holder == b.holder && a.own == b.own && a.peer == b.peer &&
         a.stranger == b.stranger;
}

/* A refused answer changes nothing; the two machines read it as mirror images.
 */
static void
try_answer (const char *text, const struct tl_reader *in)
{
  static answer_parser *const parsers[] = {answer_scsi_keys,
                                           answer_scsi_holder};
  static const struct reservation_keys keys[] = {{0xa, 0xb}, {0xb, 0xa}};
  const struct tl_keys_facts before = {TL_HOLDER_STRANGER, true, true, true};
  uint32_t generation;
  bool capable;

  for (size_t i = 0; i < COUNT (parsers) + 2; i++) {
    struct tl_keys_facts facts[] = {before, before};

    for (int side = 0; side < 2; side++)
      if (i < COUNT (parsers) ? !parsers[i](in->at, in->left, keys[side],
                                            &facts[side], &generation)
                              : !answer_nvme_report (in->at, in->left, i % 2,
                                                     keys[side], &facts[side]))
        HOLDS (same (facts[side], before));
    HOLDS (facts[0].own == facts[1].peer &&
           facts[0].stranger == facts[1].stranger);
    HOLDS ((facts[0].holder == TL_HOLDER_SELF) ==
           (facts[1].holder == TL_HOLDER_PEER));
  }
  answer_scsi_capable (in->at, in->left, &capable);
  for (int wide = 0; wide < 2; wide++) {
    answer_scsi_cache (in->at, in->left, wide, &capable);
    answer_nvme_key_of (in->at, in->left, wide, (char[16]){0});
  }
  answer_mpath_key_file (text, "35");
}

void
fuzz_one (struct tl_reader *in)
{
  enum kind kind = tl_get (in, 1) % KINDS;
  char *text = calloc (1, in->left + 1);

  HOLDS (text);
  memcpy (text, in->at, in->left);
  if (kind == BYTES)
    try_labels (*in);
  else
    try_answer (text, in);
  free (text);
}

static void
seed_label (const char *name)
{
  char path[4096], text[4096] = "", bytes[8192];
  FILE *file;

  snprintf (path, sizeof path, LABELS "/%s", name);
  HOLDS ((file = fopen (path, "r")) != NULL);
  HOLDS (fread (text, 1, sizeof text - 1, file) > 0);
  seed_bytes (bytes, label_pack (text, bytes, sizeof bytes));
  fclose (file);
}

void
fuzz_seeds (void)
{
  static const char *const labels[] = {"raidz2.txt", "draid.txt",
                                       "log.txt",    "spare.txt",
                                       "cache.txt",  "removed.txt"};
  static const unsigned char answers[][24] = {
      {[3] = 5, [7] = 16, [15] = 0xb, [21] = 5}, {0, 8, 0, 0x80, 0xea, 1}};
  static const unsigned char report[128] = {[4] = 3,    [5] = 1,  [26] = 1,
                                            [40] = 0xa, [66] = 1, [72] = 0xb};

  for (size_t i = 0; i < COUNT (labels); i++) {
    seed_number (BYTES, 1);
    seed_label (labels[i]);
    seed_label ("special.txt");
    seed_end ();
  }
  seed_number (ANSWER, 1);
  seed_text ("defaults {\n\treservation_key \"file\"\n}\n\twwid 35\n");
  seed_end ();
  for (size_t i = 0; i <= COUNT (answers); i++) {
    seed_number (ANSWER, 1);
    if (i < COUNT (answers))
      seed_bytes (answers[i], sizeof answers[i]);
    else
      seed_bytes (report, sizeof report);
    seed_end ();
  }
}
