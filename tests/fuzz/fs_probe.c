/* The content of a volume, as the warning of XFS and ext4 reads it.  An input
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
  HOLDS (tl_fs_probe (read_volume, &volume, volume.size) < 2 * TL_FS_EXT4);
}

#define PIECE(offset, text)                                                    \
  (seed_number (offset, 4), seed_number (sizeof (text) - 1, 1),                \
   seed_bytes (text, sizeof (text) - 1))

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
  seed_mbr (0x83); /* with an XFS log that has wrapped */
  PIECE (512, "\0\0\0\2");
  PIECE (1024, "\xfe\xed\xba\xbe\0\0\0\2\0\0\0\2\0\0\0\0\0\0\0\2");
  PIECE (1324, "\0\0\0\1");
  seed_end ();
  seed_mbr (0x05); /* whose chain is a loop */
  PIECE (512 + 450, "\5");
  PIECE (512 + 510, "\x55\xaa");
  seed_end ();
  seed_mbr (0xee); /* and a GPT with an ext4 journal */
  PIECE (512, "EFI PART");
  PIECE (512 + 72, "\2\0\0\0\0\0\0\0\x80\0\0\0\x80");
  PIECE (1024, "\1");
  PIECE (1024 + 32, "\0\x08\0\0\0\0\0\0\0\x80");
  PIECE (0x100438, "\x53\xef");
  PIECE (0x10044c, "\1");
  PIECE (0x100460, "\x08");
  seed_end ();
  seed_number (4096, 3); /* a whole XFS, and a ZFS label */
  PIECE (0x100000, "XFSB\0\0\x10\0");
  PIECE (0x100037, "\1");
  PIECE (0x100078, "\x0c");
  PIECE (16384, "\1\1");
  seed_end ();
}
