/* The payloads of hello, view and bitmap frames; each decoder gets the whole
 * input.  What one takes is within its limits, and is what the encoder writes.
 */
#include "fuzz.h"

#include "core/core.h"
#include "node/mirror/features.h"

#define BLOCKS 100000

static unsigned char again[TL_SMALL_MAX];

/* Is the input what was encoded again?  What stands in a name behind its end is
 * lost, and nothing else.
 */
static void
compare (const struct tl_reader *in, size_t length)
{
  HOLDS (length == in->left);
  for (size_t i = 0; i < length; i++)
    HOLDS (again[i] == in->at[i] || (i > 0 && !again[i] && !again[i - 1]));
}

static void
try_hello (const struct tl_reader *in)
{
  struct tl_frame frame = {.type = TL_HELLO, .payload = (uint32_t)in->left};
  struct tl_hello hello;

  if (tl_hello_decode (&hello, in->at, in->left) == -1 ||
      hello.version_min > TL_PROTOCOL || hello.version_max < TL_PROTOCOL) {
    HOLDS (!tl_features_offered (in->at, in->left));
    return;
  }
  HOLDS (tl_name_valid (hello.volume) && tl_name_valid (hello.node));
  HOLDS (tl_view_valid (&hello.view) && hello.incarnation != 0);
  HOLDS (hello.role <= TL_PRIMARY && hello.data <= TL_COMPLETE);
  HOLDS ((hello.member | hello.arbiter | hello.gone | hello.reads) <= 1);
  HOLDS (hello.n_past <= TL_HISTORY && hello.n_waived <= TL_WAIVED);
  if (hello.version_min != TL_PROTOCOL)
    return; /* no node sends it again */
  compare (in, tl_hello_encode (&hello, again));
  HOLDS (tl_features_offer (&frame, in->at, again, TL_FEATURE_LZ4) == again);
  HOLDS (tl_features_offered (again, frame.payload) ==
         (hello.features | TL_FEATURE_LZ4));
}

static void
try_view (const struct tl_reader *in)
{
  struct tl_uuid uuid;
  struct tl_view view;

  if (tl_view_decode (&uuid, &view, in->at, in->left) == -1)
    return;
  HOLDS (!tl_uuid_zero (&uuid) && view.number != 0 && view.id != 0);
  HOLDS (view.n_members <= TL_MEMBERS && tl_view_has (&view, view.primary));
  compare (in, tl_view_encode (&uuid, &view, again));
}

static void
try_runs (const struct tl_reader *in)
{
  struct tl_run runs[TL_RUNS_MAX];
  unsigned n;

  if (tl_runs_decode (runs, &n, BLOCKS, in->at, in->left) == -1)
    return;
  for (unsigned i = 0; i < n; i++)
    HOLDS (runs[i].count > 0 &&
           (__uint128_t)runs[i].first + runs[i].count <= BLOCKS);
  HOLDS (tl_runs_encode (runs, n, again) == in->left);
  HOLDS (memcmp (again, in->at, in->left) == 0);
}

void
fuzz_one (struct tl_reader *in)
{
  try_hello (in);
  try_view (in);
  try_runs (in);
}

void
fuzz_seeds (void)
{
  struct tl_hello hello = {.version_min = TL_PROTOCOL,
                           .version_max = TL_PROTOCOL,
                           .volume = "v",
                           .node = "b",
                           .uuid = {{1}},
                           .incarnation = 8};
  struct tl_run runs[TL_RUNS_MAX];

  for (unsigned i = 0; i < TL_WAIVED; i++)
    hello.waived[i] = (struct tl_past){i + 1, 9};
  for (unsigned i = 0; i < TL_RUNS_MAX; i++)
    runs[i] = (struct tl_run){BLOCKS - 1 - 2 * i, 1};
  for (unsigned i = 0; i < 10; i++) {
    bool full = i % 2;

    hello.view = seed_view (i);
    hello.n_past = full ? TL_HISTORY : 0;
    hello.n_waived = full ? TL_WAIVED : 0;
    seed_bytes (again, tl_hello_encode (&hello, again));
    seed_end ();
    seed_bytes (again, tl_view_encode (&hello.uuid, &hello.view, again));
    seed_end ();
    seed_bytes (again, tl_runs_encode (runs, i ? i : TL_RUNS_MAX, again));
    seed_end ();
  }
}
