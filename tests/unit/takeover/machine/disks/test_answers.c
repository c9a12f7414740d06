/* server/takeover/machine/disks/answers.c */
#include "machine/disks/answers.h"
#include "unit.h"

static const struct reservation_keys a = {0xa, 0xb}, b = {0xb, 0xc},
                                     c = {0xc, 0xd};

static void
expect_facts (struct tl_keys_facts facts, enum tl_holder holder,
              const char *keys)
{
  char found[4];

  snprintf (found, sizeof found, "%s%s%s", facts.own ? "o" : "",
            facts.peer ? "p" : "", facts.stranger ? "s" : "");
  ck_assert_int_eq (facts.holder, holder);
  ck_assert_str_eq (found, keys);
}

/* An answer that is cut short is no answer. */
static void
expect (answer_parser *parse, const unsigned char data[64],
        struct reservation_keys keys, enum tl_holder holder,
        const char *registered)
{
  struct tl_keys_facts facts = {TL_HOLDER_NONE};
  uint32_t generation;

  for (size_t length = 0; length <= 64; length++)
    ck_assert_int_eq (parse (data, length, keys, &facts, &generation),
                      length >= 8U + data[7]);
  ck_assert_uint_eq (generation, 5);
  expect_facts (facts, holder, registered);
}

START_TEST (scsi)
{
  const unsigned char nothing[64] = {[3] = 5};
  const unsigned char keys[64] = {
      [3] = 5, [7] = 24, [15] = 0xb, [23] = 0xa, [31] = 0xa};
  unsigned char holder[64] = {[3] = 5, [7] = 16, [15] = 0xb, [21] = 5};
  bool capable;

  expect (answer_scsi_keys, nothing, a, TL_HOLDER_NONE, "");
  expect (answer_scsi_keys, keys, a, TL_HOLDER_NONE, "op");
  expect (answer_scsi_keys, keys, b, TL_HOLDER_NONE, "os");
  expect (answer_scsi_holder, nothing, a, TL_HOLDER_NONE, "");
  expect (answer_scsi_holder, holder, a, TL_HOLDER_PEER, "");
  expect (answer_scsi_holder, holder, b, TL_HOLDER_SELF, "");
  expect (answer_scsi_holder, holder, c, TL_HOLDER_STRANGER, "");
  holder[21] = 0x01;
  expect (answer_scsi_holder, holder, b, TL_HOLDER_STRANGER, "");
  holder[21] = 0x25;
  expect (answer_scsi_holder, holder, b, TL_HOLDER_STRANGER, "");

  ck_assert (answer_scsi_capable ("\0\10\0\x80\xea\1\0", 8, &capable));
  ck_assert (capable);
  ck_assert (answer_scsi_capable ("\0\10\0\x80\xca\1\0", 8, &capable));
  ck_assert (!capable);
  ck_assert (answer_scsi_capable ("\0\10\0\0\0\0\0", 8, &capable));
  ck_assert (capable);
  ck_assert (!answer_scsi_capable ("\0\10\0\0\0\0", 7, &capable));
  ck_assert (!answer_scsi_capable (nothing, 8, &capable));
}
END_TEST

START_TEST (cache)
{
  unsigned char six[15] = {[3] = 8, [12] = 0x88, [14] = 4};
  unsigned char ten[11] = {[8] = 8, [10] = 1};
  bool cached = false;

  ck_assert (answer_scsi_cache (six, sizeof six, false, &cached));
  ck_assert (cached);
  ck_assert (answer_scsi_cache (ten, sizeof ten, true, &cached));
  ck_assert (!cached);
  ck_assert (!answer_scsi_cache (six, sizeof six - 1, false, &cached));
  ck_assert (!answer_scsi_cache (ten, sizeof ten, false, &cached));
}
END_TEST

#define DEFAULTS(key) "defaults {\n\treservation_key " key "\n}\n"
#define MAP(wwid, key)                                                         \
  "multipaths {\n\tmultipath {\n\t\twwid \"" wwid "\"\n"                       \
  "\t\treservation_key " key "\n\t}\n}\n"

START_TEST (key_file)
{
  static const struct {
    const char *text;
    bool kept;
  } cases[] = {
      {DEFAULTS ("\"file\""), true},
      {DEFAULTS ("file") MAP ("35", "file"), true},
      {DEFAULTS ("file") MAP ("351", "0xa"), true},
      {DEFAULTS ("file") MAP ("35", "0xa"), false},
      {DEFAULTS ("0xa") MAP ("35", "file"), false},
      {"defaults {\n}\n" MAP ("36", "file"), false},
      {"", false},
  };

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
    ck_assert_msg (answer_mpath_key_file (cases[i].text, "35") == cases[i].kept,
                   "%s", cases[i].text);
}
END_TEST

START_TEST (nvme)
{
  for (int extended = 0; extended < 2; extended++) {
    unsigned char data[4096] = {0}, id[16] = {'b'};
    size_t size = extended ? 64 : 24, key = extended ? 8 : 16;
    struct tl_keys_facts facts;

    ck_assert (!answer_nvme_report (data, 0, extended, a, &facts));
    ck_assert (answer_nvme_report (data, sizeof data, extended, a, &facts));
    expect_facts (facts, TL_HOLDER_NONE, "");
    data[5] = 2;
    data[size + key] = 0xa;
    data[2 * size + key] = 0xb;
    data[2 * size + (extended ? 16 : 8)] = 'b';
    ck_assert_uint_eq (answer_nvme_key_of (data, 3 * size, extended, id), 0xb);
    ck_assert_uint_eq (answer_nvme_key_of (data, 3 * size - 1, extended, id),
                       0);
    data[4] = 3; /* a type without a holder */
    ck_assert (!answer_nvme_report (data, sizeof data, extended, a, &facts));
    data[2 * size + 2] = 1;
    ck_assert (!answer_nvme_report (data, 3 * size - 1, extended, a, &facts));
    ck_assert (answer_nvme_report (data, sizeof data, extended, a, &facts));
    expect_facts (facts, TL_HOLDER_PEER, "op");
    data[4] = 5; /* in NVMe: all registrants */
    ck_assert (answer_nvme_report (data, sizeof data, extended, b, &facts));
    expect_facts (facts, TL_HOLDER_STRANGER, "os");
  }
}
END_TEST

UNIT_MAIN ("answers", scsi, cache, key_file, nvme)
