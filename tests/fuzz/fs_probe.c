/* The content of a volume, as the search for a ZFS label reads it.  An input
 * is the size in sectors, then pieces: offset, length and bytes.  The rest of
 * the volume is zero.  The probe stays within the volume and its bounds.
 */
#include "fuzz.h"

#include "node/fs_probe.h"

struct volume {
  uint64_t size;
  struct tl_reader pieces;
  unsigned reads;
};

static void
read_volume (void *opaque, uint64_t offset, size_t length, void *bytes)
{
  struct volume *volume = opaque;
  struct tl_reader in = volume->pieces;
  unsigned char *to = bytes;

  HOLDS (offset <= volume->size && length <= volume->size - offset);
  HOLDS (length <= 512 && ++volume->reads <= TL_FS_READS);
  memset (to, 0, length);
  while (in.left > 0) {
    uint64_t at = tl_get (&in, 4);
    struct tl_reader piece = fuzz_part (&in, tl_get (&in, 1));

    for (size_t i = 0; at < offset + length && i < piece.left; i++)
      if (at + i - offset < length)
        to[at + i - offset] = piece.at[i];
  }
}

void
fuzz_one (struct tl_reader *in)
{
  struct volume volume = {.size = tl_get (in, 3) * 512};

  volume.pieces = *in;
  tl_fs_has_zfs (read_volume, &volume, volume.size);
}

#define PIECE(offset, text)                                                    \
  (seed_number (offset, 4), seed_number (sizeof (text) - 1, 1),                \
   seed_bytes (text, sizeof (text) - 1))

static void
seed_label (unsigned start)
{
  PIECE (start + 16384, "\1\1");
  PIECE (start + 131032, "\x11\x7a\x0c\xb1\x7a\xda\x10\x02");
}

/* A volume of 32 MiB whose MBR has one partition of TYPE, from sector 1. */
static void
seed_mbr (unsigned type)
{
  seed_number (65536, 3);
  PIECE (510, "\x55\xaa");
  PIECE (454, "\1\0\0\0\0\x80");
  seed_number (450, 4);
  seed_number (0x100 | type, 2);
}

void
fuzz_seeds (void)
{
  seed_mbr (0x83);
  seed_label (512);
  seed_end ();
  seed_mbr (0x05); /* whose chain is a loop */
  PIECE (512 + 450, "\5");
  PIECE (512 + 510, "\x55\xaa");
  seed_end ();
  seed_mbr (0xee); /* and a GPT */
  PIECE (512, "EFI PART");
  PIECE (512 + 72, "\2\0\0\0\0\0\0\0\x80\0\0\0\x80");
  PIECE (1024, "\1");
  PIECE (1024 + 32, "\0\x08\0\0\0\0\0\0\0\x80");
  seed_label (0x100000);
  seed_end ();
  seed_number (4096, 3); /* no table */
  seed_label (0x100000);
  seed_end ();
}
