/* Where the probe finds a ZFS label. */
#include "node/fs_probe.h"

#include "unit.h"

#define KIB 1024u

static unsigned char volume[4 * MIB];

#define PUT(offset, text) memcpy (volume + (offset), text, sizeof (text) - 1)

static void
read_volume (void *unused, uint64_t offset, size_t length, void *bytes)
{
  ck_assert_uint_le (offset + length, sizeof volume);
  memcpy (bytes, volume + offset, length);
}

static bool
has_zfs (void)
{
  return tl_fs_has_zfs (read_volume, NULL, sizeof volume);
}

static void
only_label_at (unsigned start)
{
  memset (volume, 0, sizeof volume);
  PUT (start + 16 * KIB, "\1\1");
  PUT (start + 128 * KIB - 40, "\x11\x7a\x0c\xb1\x7a\xda\x10\x02");
}

/* An MBR, or a link of an extended partition, with one entry of 512 sectors. */
static void
table_at (unsigned start, unsigned char type, unsigned char first)
{
  PUT (start + 510, "\x55\xaa");
  volume[start + 450] = type;
  volume[start + 454] = first;
  volume[start + 459] = 2;
}

START_TEST (without_a_table)
{
  only_label_at (0);
  ck_assert (has_zfs ());
  volume[128 * KIB - 40] = 0;
  ck_assert (!has_zfs ());
  only_label_at (3 * MIB);
  ck_assert (has_zfs ());
  only_label_at (MIB + 512);
  ck_assert (!has_zfs ());
}
END_TEST

START_TEST (in_an_mbr)
{
  for (unsigned sector = 512; sector <= 4 * KIB; sector *= 8) {
    only_label_at (63 * sector);
    table_at (0, 0x83, 63);
    ck_assert (has_zfs ());
    table_at (0, 0x05, 60);
    ck_assert (!has_zfs ());
    table_at (60 * sector, 0x83, 3);
    ck_assert (has_zfs ());
  }
  only_label_at (MIB);
  table_at (0, 0x83, 63);
  ck_assert (!has_zfs ());
}
END_TEST

START_TEST (in_a_gpt)
{
  only_label_at (MIB);
  table_at (0, 0xee, 1);
  PUT (512, "EFI PART");
  PUT (512 + 72, "\2\0\0\0\0\0\0\0\x80\0\0\0\x80");
  PUT (1024 + 128 + 32, "\0\x08\0\0\0\0\0\0\0\x10");
  ck_assert (!has_zfs ()); /* the entry has no type */
  volume[1024 + 128] = 1;
  ck_assert (has_zfs ());
}
END_TEST

UNIT_MAIN ("fs_probe", without_a_table, in_an_mbr, in_a_gpt)
