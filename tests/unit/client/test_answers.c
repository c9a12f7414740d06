/* client/disks/answers.c.  The texts are from sg_persist of sg3_utils 1.46
 * and mpathpersist 0.9.4, for a disk of tgt.
 */
#include "disks/answers.h"
#include "unit.h"

#define SG_KEYS                                                                \
  "00 00 00 05 00 00 00 18  00 00 00 00 00 00 00 0b\n"                         \
  "00 00 00 00 00 00 00 0a  00 00 00 00 00 00 00 0a\n"
#define SG_HOLDER(type)                                                        \
  "00 00 00 05 00 00 00 10  00 00 00 00 00 00 00 0b\n"                         \
  "00 00 00 00 00 " type " 00 00\n"
#define SG_NOTHING "00 00 00 05 00 00 00 00\n"
#define MPATH_KEYS                                                             \
  "  PR generation=0x5, \t3 registered reservation keys follow:\n"             \
  "    0xb\n    0xa\n    0xa\n"
#define MPATH_NO_KEYS "  PR generation=0x5, \t0 registered reservation key.\n"
#define MPATH_HOLDER(type)                                                     \
  "  PR generation=0x5, Reservation follows:\n   Key = 0xb\n"                  \
  "  scope = LU_SCOPE, type = Write Exclusive" type "\n"
#define MPATH_NO_HOLDER "  PR generation=0x5, there is NO reservation held \n"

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

/* An answer that is cut short, or has more after it, is no answer. */
static void
expect (answer_parser *parse, const char *text, struct reservation_keys keys,
        enum tl_holder holder, const char *registered)
{
  struct tl_keys_facts facts = {TL_HOLDER_NONE};
  uint32_t generation;
  char other[512];

  for (int cut = 0; cut < (int)strlen (text) - 2; cut++) {
    snprintf (other, sizeof other, "%.*s", cut, text);
    ck_assert_msg (!parse (other, keys, &facts, &generation), "%s", other);
  }
  snprintf (other, sizeof other, "%s0xff\n", text);
  if (parse (other, keys, &facts, &generation))
    ck_assert_int_eq (facts.holder, TL_HOLDER_STRANGER);
  ck_assert (parse (text, keys, &facts, &generation));
  ck_assert_uint_eq (generation, 5);
  expect_facts (facts, holder, registered);
}

START_TEST (sg_persist)
{
  bool capable;

  expect (answer_sg_keys, SG_NOTHING, a, TL_HOLDER_NONE, "");
  expect (answer_sg_keys, SG_KEYS, a, TL_HOLDER_NONE, "op");
  expect (answer_sg_keys, SG_KEYS, b, TL_HOLDER_NONE, "os");
  expect (answer_sg_holder, SG_NOTHING, a, TL_HOLDER_NONE, "");
  expect (answer_sg_holder, SG_HOLDER ("05"), a, TL_HOLDER_PEER, "");
  expect (answer_sg_holder, SG_HOLDER ("05"), b, TL_HOLDER_SELF, "");
  expect (answer_sg_holder, SG_HOLDER ("05"), c, TL_HOLDER_STRANGER, "");
  expect (answer_sg_holder, SG_HOLDER ("01"), b, TL_HOLDER_STRANGER, "");
  expect (answer_sg_holder, SG_HOLDER ("25"), b, TL_HOLDER_STRANGER, "");

  ck_assert (answer_sg_capable (" 00     00 08 00 80 ea 01 00 00\n", &capable));
  ck_assert (capable);
  ck_assert (answer_sg_capable (" 00     00 08 00 80 ca 01 00 00\n", &capable));
  ck_assert (!capable);
  ck_assert (answer_sg_capable (" 00     00 08 00 00 00 00 00 00\n", &capable));
  ck_assert (capable);
  ck_assert (!answer_sg_capable ("", &capable));
}
END_TEST

START_TEST (mpathpersist)
{
  const char *ours = MPATH_HOLDER (", registrants only");

  expect (answer_mpath_keys, MPATH_NO_KEYS, a, TL_HOLDER_NONE, "");
  expect (answer_mpath_keys, MPATH_KEYS, a, TL_HOLDER_NONE, "op");
  expect (answer_mpath_keys, MPATH_KEYS, c, TL_HOLDER_NONE, "s");
  expect (answer_mpath_holder, MPATH_NO_HOLDER, a, TL_HOLDER_NONE, "");
  expect (answer_mpath_holder, ours, a, TL_HOLDER_PEER, "");
  expect (answer_mpath_holder, ours, b, TL_HOLDER_SELF, "");
  expect (answer_mpath_holder, MPATH_HOLDER (""), b, TL_HOLDER_STRANGER, "");

  ck_assert (
      answer_mpath_key_file ("defaults {\n\treservation_key \"file\"\n"));
  ck_assert (!answer_mpath_key_file ("\treservation_key 0xa\n\tfile\n"));
}
END_TEST

START_TEST (nvme)
{
  for (int extended = 0; extended < 2; extended++) {
    unsigned char data[4096] = {0};
    size_t size = extended ? 64 : 24, key = extended ? 8 : 16;
    struct tl_keys_facts facts;

    ck_assert (!answer_nvme_report (data, 0, extended, a, &facts));
    ck_assert (answer_nvme_report (data, sizeof data, extended, a, &facts));
    expect_facts (facts, TL_HOLDER_NONE, "");
    data[5] = 2;
    data[size + key] = 0xa;
    data[2 * size + key] = 0xb;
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

UNIT_MAIN ("answers", sg_persist, mpathpersist, nvme)
