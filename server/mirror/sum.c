/* XXH3-64 of a large input, as doc/xxhash_spec.md of xxHash specifies it, with
 * AVX2.  Other inputs and other CPUs are left to the library.
 *
 * Each stripe adds a product to a lane, and its own word to the neighbouring
 * lane.  Additions commute, so the words are added up separately and change
 * lanes once for each block.  With that, and with a block unrolled, it takes a
 * third fewer instructions than the library.
 */
#include "mirror/sum.h"

#include "core/frame.h"

#include <xxhash.h>

#if defined __x86_64__ && XXH_VERSION_NUMBER >= 801

#define XXH_STATIC_LINKING_ONLY
#include <immintrin.h>
#include <stdbool.h>
#include <string.h>
#include <xxhash.h>

#define AVX2 __attribute__ ((target ("avx2")))

/* Bytes. */
#define STRIPE 64u
#define BLOCK 1024u

/* Places in the secret. */
#define SCRAMBLE 128
#define LAST_STRIPE 121
#define MERGE 11

#define PRIME32_1 0x9e3779b1
#define PRIME64_1 0x9e3779b185ebca87
#define PRIME_MX1 0x165667919e3779f9

static const uint64_t first_lanes[8] = {
    0xc2b2ae3d,         PRIME64_1,  0xc2b2ae3d27d4eb4f, 0x165667b19e3779f9,
    0x85ebca77c2b2ae63, 0x85ebca77, 0x27d4eb2f165667c5, PRIME32_1};

static unsigned char secret[XXH3_SECRET_DEFAULT_SIZE];
static __m256i keys[BLOCK / STRIPE + 4]; /* from each 8th byte of it, aligned */
static bool has_avx2, has_avx512;

__attribute__ ((constructor)) static void
init (void)
{
  __builtin_cpu_init ();
  has_avx2 = __builtin_cpu_supports ("avx2");
  has_avx512 = __builtin_cpu_supports ("avx512f");
  XXH3_generateSecret_fromSeed (secret, 0);
  for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
    memcpy (&keys[i], secret + 8 * i, sizeof *keys);
}

/* Four of the lanes. */
struct half {
  __m256i lanes;
  __m256i words; /* not added to them yet */
};

AVX2 static inline __m256i
load (const void *at)
{
  return _mm256_loadu_si256 (at);
}

AVX2 static inline void
add (struct half *half, const unsigned char *at, const void *key)
{
  __m256i words = load (at), keyed;

  /* Without the two barriers, the compiler loads twice and reorders the sums
   * until it runs out of registers.
   */
  __asm__("" : "+x"(words));
  keyed = words ^ load (key);
  half->lanes = _mm256_add_epi64 (
      half->lanes,
      _mm256_mul_epu32 (keyed, _mm256_shuffle_epi32 (keyed, 0x31)));
  half->words = _mm256_add_epi64 (half->words, words);
  __asm__("" : "+x"(half->lanes), "+x"(half->words) : : "memory");
}

AVX2 static inline __m256i
total (struct half half)
{
  return _mm256_add_epi64 (half.lanes, _mm256_shuffle_epi32 (half.words, 0x4e));
}

AVX2 static inline struct half
scramble (struct half half, const void *key)
{
  __m256i prime = _mm256_set1_epi64x (PRIME32_1), x = total (half), high;

  x ^= _mm256_srli_epi64 (x, 47) ^ load (key);
  high = _mm256_mul_epu32 (_mm256_srli_epi64 (x, 32), prime);
  return (struct half){.lanes =
                           _mm256_add_epi64 (_mm256_mul_epu32 (x, prime),
                                             _mm256_slli_epi64 (high, 32))};
}

/* The last block is treated differently, even if it is whole: it is left. */
AVX2 static void
add_blocks (struct tl_sum *sum, const unsigned char *payload, size_t length)
{
  const uint64_t *lanes = sum->done ? sum->lanes : first_lanes;
  struct half low = {.lanes = load (lanes)}, high = {.lanes = load (lanes + 4)};
  size_t done = sum->done;

  for (; done + BLOCK < length; done += BLOCK) {
#pragma GCC unroll 16
    for (size_t i = 0; i < BLOCK / STRIPE; i++) {
      add (&low, payload + done + i * STRIPE, &keys[i]);
      add (&high, payload + done + i * STRIPE + 32, &keys[i + 4]);
    }
    low = scramble (low, secret + SCRAMBLE);
    high = scramble (high, secret + SCRAMBLE + 32);
  }
  _mm256_storeu_si256 ((void *)sum->lanes, low.lanes);
  _mm256_storeu_si256 ((void *)(sum->lanes + 4), high.lanes);
  sum->done = done;
}

AVX2 static uint64_t
finish (struct tl_sum *sum, const unsigned char *payload, size_t length)
{
  struct half low = {.lanes = load (sum->lanes)};
  struct half high = {.lanes = load (sum->lanes + 4)};
  uint64_t result = length * PRIME64_1, lanes[8];

  for (size_t i = 0, at = sum->done; at + STRIPE < length; i++, at += STRIPE) {
    add (&low, payload + at, &keys[i]);
    add (&high, payload + at + 32, &keys[i + 4]);
  }
  add (&low, payload + length - STRIPE, secret + LAST_STRIPE);
  add (&high, payload + length - 32, secret + LAST_STRIPE + 32);
  _mm256_storeu_si256 ((void *)lanes, total (low) ^ load (secret + MERGE));
  _mm256_storeu_si256 ((void *)(lanes + 4),
                       total (high) ^ load (secret + MERGE + 32));
  for (unsigned i = 0; i < 8; i += 2) {
    __uint128_t product = (__uint128_t)lanes[i] * lanes[i + 1];

    result += (uint64_t)product ^ (uint64_t)(product >> 64);
  }
  sum->done = 0;
  result = (result ^ result >> 37) * PRIME_MX1;
  return result ^ result >> 32;
}

void
tl_sum_advance (struct tl_sum *sum, const void *payload, size_t length)
{
  if (has_avx2)
    add_blocks (sum, payload, length);
}

uint64_t
tl_sum_end (struct tl_sum *sum, const void *payload, size_t length)
{
  /* The library can use the wider vectors. */
  if (!sum->done && (length <= BLOCK || !has_avx2 || has_avx512))
    return tl_payload_checksum (payload, length);
  add_blocks (sum, payload, length);
  return finish (sum, payload, length);
}

#else

void
tl_sum_advance (struct tl_sum *sum, const void *payload, size_t length)
{
}

uint64_t
tl_sum_end (struct tl_sum *sum, const void *payload, size_t length)
{
  return tl_payload_checksum (payload, length);
}

#endif

uint64_t
tl_sum (const void *payload, size_t length)
{
  struct tl_sum sum = {.done = 0};

  return tl_sum_end (&sum, payload, length);
}
