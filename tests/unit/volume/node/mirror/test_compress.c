#include "node/mirror/compress.h"
#include "node/mirror/features.h"

#include "unit.h"

#define SIZE (UINT64_C (1) << 30) /* of the volume */
#define LENGTH 65536u

static struct tl_compress *compress;
static unsigned char payload[TL_PAYLOAD_MAX], header[TL_FRAME_SIZE];
static uint64_t state;
static uint64_t took;

/* Content of which one byte in PART is random. */
static void
fill (unsigned part)
{
  for (size_t i = 0; i < sizeof payload; i++)
    payload[i] = i % part ? 0 : (unsigned char)unit_random (&state);
}

static void
begin (void)
{
  compress = tl_compress_new ();
  ck_assert_ptr_nonnull (compress);
}

static struct tl_frame
frame_of (uint8_t type, uint32_t length)
{
  return (struct tl_frame){.type = type,
                           .session = 1,
                           .view = 2,
                           .sequence = 3,
                           .offset = 8192,
                           .length = length,
                           .payload = length,
                           .checksum = tl_payload_checksum (payload, length)};
}

/* Try to compress a frame of TYPE; NULL: it stays as it is. */
static const unsigned char *
try_frame (uint8_t type, uint32_t *length)
{
  struct tl_frame frame = frame_of (type, *length);

  tl_frame_encode (&frame, header);
  if (!tl_compress_may (header))
    return NULL;
  return tl_compress (compress, header, length, payload, &took);
}

/* Compress a frame that shrinks. */
static const unsigned char *
compressed (uint32_t *length)
{
  const unsigned char *bytes;

  fill (8);
  begin ();
  *length = LENGTH;
  bytes = try_frame (TL_WRITE, length);
  ck_assert_ptr_nonnull (bytes);
  return bytes;
}

/* The header again, after a change of it, with its own checksum. */
static void
sign (void)
{
  uint64_t sum = tl_payload_checksum (header, 56);

  for (unsigned i = 0; i < 8; i++)
    header[56 + i] = (unsigned char)(sum >> (56 - 8 * i));
}

START_TEST (round_trip)
{
  static const uint8_t types[] = {TL_WRITE, TL_SYNC_CHUNK};
  static const uint32_t lengths[] = {4096, 4100, 65536, 131072, 1 << 20};

  fill (8);
  for (unsigned t = 0; t < 2; t++)
    for (unsigned i = 0; i < 5; i++) {
      uint32_t length = lengths[i], travels;
      const unsigned char *bytes;
      struct tl_frame frame;

      begin ();
      bytes = try_frame (types[t], &length);
      ck_assert_ptr_nonnull (bytes);
      ck_assert_uint_lt (length, lengths[i] / 2);
      ck_assert (tl_compress_holds (compress, bytes));
      ck_assert_uint_eq (tl_compress_room (compress, false),
                         TL_PAYLOAD_MAX - length);

      ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
      ck_assert_uint_eq (travels, length);
      ck_assert_uint_eq (frame.checksum, tl_payload_checksum (bytes, travels));
      ck_assert_uint_eq (frame.type, types[t]);
      ck_assert_uint_eq (frame.flags, 0);
      ck_assert_uint_eq (frame.sequence, 3);
      ck_assert_uint_eq (frame.offset, 8192);
      ck_assert_uint_eq (frame.length, lengths[i]);
      ck_assert_uint_eq (frame.payload, lengths[i]);
      tl_expand_begin (compress);
      ck_assert (tl_expand_room (compress, &frame));
      bytes = tl_expand (compress, &frame, bytes, travels);
      ck_assert_ptr_nonnull (bytes);
      ck_assert_mem_eq (bytes, payload, lengths[i]);
      tl_compress_free (compress);
    }
}
END_TEST

/* To a node without compression the frame is one of a wrong length. */
START_TEST (not_a_plain_frame)
{
  struct tl_frame frame;
  uint32_t length;

  compressed (&length);
  ck_assert_str_eq (tl_frame_decode (&frame, header, SIZE),
                    "payload of wrong length");
}
END_TEST

START_TEST (plain_frames_pass)
{
  struct tl_frame in = frame_of (TL_WRITE, 4096), out;
  uint32_t travels;

  tl_frame_encode (&in, header);
  ck_assert_ptr_null (tl_expand_decode (&out, &travels, header, SIZE));
  ck_assert_uint_eq (travels, 4096);
  ck_assert_uint_eq (out.payload, 4096);
  ck_assert_uint_eq (out.checksum, in.checksum);
}
END_TEST

/* Frames without data of the volume, and compressed ones. */
START_TEST (others_are_not_tried)
{
  static const uint8_t types[] = {TL_HELLO, TL_ZERO, TL_VERIFY, TL_ACK};
  uint32_t length;

  compressed (&length);
  ck_assert (!tl_compress_may (header));
  for (unsigned i = 0; i < sizeof types; i++) {
    length = LENGTH;
    ck_assert_ptr_null (try_frame (types[i], &length));
  }
}
END_TEST

START_TEST (does_not_shrink)
{
  uint32_t length = LENGTH;

  fill (1);
  begin ();
  ck_assert_ptr_null (try_frame (TL_WRITE, &length));
  ck_assert_uint_eq (length, LENGTH);
  ck_assert_uint_eq (header[5], 0);
  ck_assert_uint_eq (tl_compress_room (compress, false), TL_PAYLOAD_MAX);
}
END_TEST

START_TEST (a_full_buffer_is_not_overrun)
{
  unsigned n = 0;
  uint32_t length;

  fill (8);
  begin ();
  while (length = 131072, try_frame (TL_WRITE, &length))
    n++;
  ck_assert_uint_ge (n, 8);
  ck_assert_uint_lt (tl_compress_room (compress, false), 131072);
  tl_compress_room (compress, true);
  length = LENGTH;
  try_frame (TL_WRITE, &length);
  ck_assert_uint_lt (length, LENGTH);
}
END_TEST

START_TEST (padding_is_added_to_what_was_compressed)
{
  static const unsigned char zeroes[4096];
  uint32_t length, travels;
  const unsigned char *bytes = compressed (&length);
  struct tl_frame frame;

  /* Leave other bytes where the padding will be. */
  ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
  for (int i = 0; i < 2; i++)
    ck_assert_ptr_nonnull (tl_expand (compress, &frame, bytes, travels));

  frame = frame_of (TL_WRITE, length = LENGTH);
  frame.flags = TL_PADDED;
  frame.length += sizeof zeroes;
  tl_frame_encode (&frame, header);
  bytes = tl_compress (compress, header, &length, payload, &took);
  ck_assert_ptr_nonnull (bytes);
  ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
  tl_expand_begin (compress);
  bytes = tl_expand (compress, &frame, bytes, travels);
  ck_assert_uint_eq (frame.payload, LENGTH + sizeof zeroes);
  ck_assert_mem_eq (bytes, payload, LENGTH);
  ck_assert_mem_eq (bytes + LENGTH, zeroes, sizeof zeroes);
}
END_TEST

START_TEST (expanded_payloads_stay_beside_each_other)
{
  struct tl_frame frame;
  uint32_t length, travels;
  const unsigned char *bytes = compressed (&length), *first, *second;

  ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
  tl_expand_begin (compress);
  first = tl_expand (compress, &frame, bytes, travels);
  second = tl_expand (compress, &frame, bytes, travels);
  ck_assert_mem_eq (first, payload, LENGTH);
  ck_assert_mem_eq (second, payload, LENGTH);
  ck_assert_ptr_eq (second, first + LENGTH);
  for (unsigned i = 2; i < TL_PAYLOAD_MAX / LENGTH; i++) {
    ck_assert (tl_expand_room (compress, &frame));
    ck_assert_ptr_nonnull (tl_expand (compress, &frame, bytes, travels));
  }
  ck_assert (!tl_expand_room (compress, &frame));
  tl_expand_begin (compress);
  ck_assert (tl_expand_room (compress, &frame));
}
END_TEST

/* Bytes 44 to 47 of the header, and those of the range, 40 to 43. */
START_TEST (wrong_lengths)
{
  static const struct {
    uint32_t length, travels;
    const char *error;
  } wrong[] = {
      {LENGTH, 0, "compressed payload of wrong length"},
      {LENGTH, LENGTH, "compressed payload of wrong length"},
      {LENGTH, UINT32_MAX, "compressed payload of wrong length"},
      {0, 100, "checksum without a payload"},
      {TL_PAYLOAD_MAX + 1, 100, "payload too large"},
      {UINT32_MAX, 100, "range beyond the end of the volume"},
  };
  struct tl_frame frame;
  uint32_t length, travels;

  compressed (&length);
  for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
    for (unsigned k = 0; k < 4; k++) {
      header[40 + k] = (unsigned char)(wrong[i].length >> (24 - 8 * k));
      header[44 + k] = (unsigned char)(wrong[i].travels >> (24 - 8 * k));
    }
    sign ();
    ck_assert_str_eq (tl_expand_decode (&frame, &travels, header, SIZE),
                      wrong[i].error);
  }
}
END_TEST

/* With flag 1 a chunk is zeroes and has no payload. */
START_TEST (zeroes_are_not_compressed)
{
  struct tl_frame frame;
  uint32_t length, travels;

  compressed (&length);
  header[4] = TL_SYNC_CHUNK;
  header[5] |= TL_ZEROES;
  sign ();
  ck_assert_str_eq (tl_expand_decode (&frame, &travels, header, SIZE),
                    "payload where none belongs");
}
END_TEST

START_TEST (every_flipped_bit_of_the_header_is_refused)
{
  struct tl_frame frame;
  uint32_t length, travels;

  compressed (&length);
  for (unsigned bit = 0; bit < TL_FRAME_SIZE * 8; bit++) {
    header[bit / 8] ^= (unsigned char)(1 << bit % 8);
    ck_assert_msg (tl_expand_decode (&frame, &travels, header, SIZE) != NULL,
                   "bit %u", bit);
    header[bit / 8] ^= (unsigned char)(1 << bit % 8);
  }
  ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
}
END_TEST

/* Whatever the payload is, nothing is written beyond what the header says. */
START_TEST (damaged_payloads)
{
  struct tl_frame frame;
  uint32_t length, travels;
  const unsigned char *bytes = compressed (&length), *expanded;
  unsigned char *copy = malloc (length);
  unsigned refused = 0;

  ck_assert_ptr_null (tl_expand_decode (&frame, &travels, header, SIZE));
  for (unsigned round = 0; round < 20000; round++) {
    uint32_t most = length;

    memcpy (copy, bytes, length);
    if (round % 4 == 0)
      most = (uint32_t)(unit_random (&state) % length) + 1;
    for (unsigned k = 0; k <= round % 7; k++)
      copy[unit_random (&state) % most] = (unsigned char)unit_random (&state);
    if (round % 11 == 0)
      for (unsigned k = 0; k < most; k++)
        copy[k] = (unsigned char)unit_random (&state);
    /* Of one length too many or too few, too. */
    frame.payload = LENGTH - 1 + (uint32_t)(unit_random (&state) % 3);
    tl_expand_begin (compress);
    expanded = tl_expand (compress, &frame, copy, most);
    refused += expanded == NULL;
  }
  ck_assert_uint_ge (refused, 10000);
  free (copy);
}
END_TEST

START_TEST (the_offer)
{
  struct tl_hello hello = {.version_min = TL_PROTOCOL,
                           .version_max = TL_PROTOCOL,
                           .volume = "slog0",
                           .node = "a",
                           .size = SIZE,
                           .incarnation = 7};
  unsigned char plain[TL_SMALL_MAX], bytes[TL_SMALL_MAX];
  struct tl_frame frame = {.type = TL_HELLO};
  struct tl_hello out;

  frame.payload = (uint32_t)tl_hello_encode (&hello, plain);
  ck_assert_uint_eq (tl_features_offered (plain, frame.payload), 0);
  ck_assert_ptr_eq (tl_features_offer (&frame, plain, bytes, TL_FEATURE_LZ4),
                    bytes);
  ck_assert_uint_eq (frame.checksum,
                     tl_payload_checksum (bytes, frame.payload));
  ck_assert (tl_features_offered (bytes, frame.payload));
  ck_assert (!tl_features_offered (bytes, frame.payload - 1));
  ck_assert_int_eq (tl_hello_decode (&out, bytes, frame.payload), 0);
  ck_assert_uint_eq (out.features, TL_FEATURE_LZ4);
  ck_assert_str_eq (out.volume, "slog0");
  ck_assert_uint_eq (out.incarnation, 7);
}
END_TEST

UNIT_MAIN ("compress", round_trip, not_a_plain_frame, plain_frames_pass,
           others_are_not_tried, does_not_shrink, a_full_buffer_is_not_overrun,
           expanded_payloads_stay_beside_each_other, wrong_lengths,
           zeroes_are_not_compressed,
           every_flipped_bit_of_the_header_is_refused, damaged_payloads,
           padding_is_added_to_what_was_compressed, the_offer)
