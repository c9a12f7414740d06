/* What is there where a spool shall be.  Whatever it is, it is only read here,
 * and nothing but a spool, or zeroes, is ever written to.
 */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* So many zeroes at its beginning: nothing is there. */
#define BLANK (1u << 20)

_Static_assert (BLANK <= TL_SPOOL_RUN, "it is read at once");

static enum tl_spool_content
refuse (const struct tl_spool *spool, const char *why, char *error,
        size_t error_size)
{
  snprintf (error, error_size,
            "%s: cannot be the spool: %s; name another file or partition, or "
            "remove what is there if nobody needs it",
            spool->path, why);
  return TL_HOLDS_OTHER;
}

static enum tl_spool_content
damaged (const struct tl_spool *spool, const char *why, char *error,
         size_t error_size)
{
  snprintf (error, error_size,
            "%s: the spool is damaged: %s; " TL_SPOOL_REWRITTEN, spool->path,
            why);
  return TL_HOLDS_DAMAGE;
}

/* Is the superblock that of this node's volume?  If not, WHY. */
static bool
is_ours (const struct tl_spool_super *super,
         const struct tl_spool_config *config, char *why, size_t why_size)
{
  if (strcmp (super->volume, config->volume) != 0 ||
      strcmp (super->node, config->node) != 0 || super->size != config->size) {
    snprintf (why, why_size,
              "it belongs to node %s and volume %s, of %" PRIu64
              " bytes, not to node %s and volume %s, of %" PRIu64 " bytes",
              super->node, super->volume, super->size, config->node,
              config->volume, config->size);
    return false;
  }
  snprintf (why, why_size,
            "it belongs to another volume that is also named %s (the state "
            "file has a different UUID)",
            super->volume);
  return tl_uuid_zero (&super->uuid) || tl_uuid_zero (&config->uuid) ||
         tl_uuid_equal (&super->uuid, &config->uuid) ||
         (config->known != 0 && super->id == config->known);
}

/* Take over the newer one of the two superblocks. */
static enum tl_spool_content
choose (struct tl_spool *spool, const struct tl_spool_config *config,
        char *error, size_t error_size)
{
  unsigned n[TL_SPOOL_GOOD + 1] = {0}; /* superblocks of each kind */
  enum tl_spool_found found[2];
  struct tl_spool_super super[2];
  char why[512];

  for (unsigned i = 0; i < 2; i++) {
    found[i] =
        tl_spool_decode_super (&super[i], spool->buffer[0] + i * TL_BLOCK);
    n[found[i]]++;
  }
  if (n[TL_SPOOL_NEWER] > 0)
    return refuse (spool, "a newer release has written it", error, error_size);
  if (n[TL_SPOOL_GOOD] == 0)
    return n[TL_SPOOL_BROKEN] == 0 || n[TL_SPOOL_FOREIGN] > 0
               ? refuse (spool, "it holds something else", error, error_size)
               : damaged (spool, "neither superblock is valid", error,
                          error_size);
  spool->slot = found[0] != TL_SPOOL_GOOD ||
                (found[1] == TL_SPOOL_GOOD && super[1].epoch > super[0].epoch);
  spool->super = super[spool->slot];
  if (!is_ours (&spool->super, config, why, sizeof why))
    return refuse (spool, why, error, error_size);
  /* A bad sector looks like the label of a new owner. */
  if (n[TL_SPOOL_FOREIGN] > 0) {
    tl_spool_fail_with (spool,
                        "the spool is damaged: other data has overwritten a "
                        "superblock; if nobody needs that data, blank it",
                        error, error_size);
    return TL_HOLDS_UNKNOWN;
  }
  if (spool->size < tl_spool_space (config->size))
    return damaged (spool, "its end is missing", error, error_size);
  return TL_HOLDS_SPOOL;
}

enum tl_spool_content
tl_spool_find (struct tl_spool *spool, const struct tl_spool_config *config,
               char *error, size_t error_size)
{
  const unsigned char *bytes = spool->buffer[0];
  size_t length = spool->size < BLANK ? spool->size : BLANK;

  memset (spool->buffer[0], 0, BLANK);
  if (tl_disk_read (&spool->disk, 0, length, spool->buffer[0]) == -1) {
    tl_spool_fail (spool, "read", error, error_size);
    return TL_HOLDS_UNKNOWN;
  }
  if (bytes[0] == 0 && memcmp (bytes, bytes + 1, BLANK - 1) == 0)
    return TL_HOLDS_NOTHING;
  return choose (spool, config, error, error_size);
}
