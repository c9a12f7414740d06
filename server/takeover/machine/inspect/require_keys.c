/* ["key", FILE, DATASET, FORMAT, CHECK] for each key file in use.  ZFS tries
 * the file on the serving machine, and the standby's file must have the same
 * CHECK.  FORMAT is raw, hex, or for a passphrase its pbkdf2iters, up to
 * ITERATIONS.
 *
 * CHECK travels in the reports.  It has 16 bits, so it cannot confirm a guess,
 * and for a passphrase it costs as much as a guess against ZFS itself, up to
 * that limit.
 *
 * ["locked", FILE, DATASET, FORMAT, CHECK, WORKS] for each key file of datasets
 * that a takeover would mount, but that are locked.  WORKS: ZFS accepts the
 * serving machine's file for DATASET, the first encryption root that uses it.
 */
#include "machine/inspect/require.h"
#include "lib/clock.h"
#include "machine/inspect/inspect.h"

#include "lib/fields.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define BLOCKS 2           /* of SHA-1, in the key that ZFS derives */
#define KEY_MAX 1024       /* bytes; a passphrase has at most 512 */
#define TRIAL_LIMIT 80000  /* milliseconds */
#define ITERATIONS 2000000 /* a few seconds; the default of ZFS is 350,000 */
#define UNUSABLE (-1)
#define LATER (-2)
#define DENIED (-3)

typedef int question (const char *file, const char *word);

static bool
is_too_slow (const char *format)
{
  return strtoull (format, NULL, 10) > ITERATIONS;
}

/* ZFS takes all of a raw key, and the first line of any other. */
static int
compute_check (const char *file, const char *format)
{
  int fd = open (host_path ("%s", file),
                 O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  unsigned char key[KEY_MAX + 1] = "", check[2];
  ssize_t n = fd == -1 ? -1 : read (fd, key, KEY_MAX);
  bool done;

  if (fd == -1)
    return errno == EACCES ? DENIED : UNUSABLE;
  close (fd);
  if (n > 0 && strcmp (format, "raw") != 0)
    n = (ssize_t)strcspn ((char *)key, "\n");
  for (ssize_t i = 0; i < n && strcmp (format, "hex") == 0; i++)
    key[i] = (unsigned char)tolower (key[i]);
  done = n > 0 &&
         gnutls_pbkdf2 (
             GNUTLS_MAC_SHA1, &(gnutls_datum_t){key, (unsigned)n},
             &(gnutls_datum_t){(unsigned char *)file, (unsigned)strlen (file)},
             BLOCKS * (unsigned)strtoul (format, NULL, 10) ?: 1, check,
             sizeof check) == 0;
  explicit_bzero (key, sizeof key);
  return done ? check[0] << 8 | check[1] : UNUSABLE;
}

static int
try_key (const char *file, const char *dataset)
{
  struct run run = {
      .argv = (const char *[]){"zfs", "load-key", "-n", dataset, NULL},
      .limit = TRIAL_LIMIT};

  (void)file;
  run_one (&run);
  run_clear (&run);
  return run.status == 0 ? 0 : run.status == RUN_HUNG ? LATER : UNUSABLE;
}

/* Both questions are slow on purpose, so an answer lasts until FILE changes.  A
 * pipe or a device must only exist: a read could use its key up.
 */
static int
ask (const struct requiring *r, question *function, const char *file,
     const char *word)
{
  struct answers *cache = &r->into->cache;
  char name[POOL_NAME_SIZE + 128];
  const struct cached_answer *known;
  struct stat st;
  int answer;

  if (stat (host_path ("%s", file), &st) == -1)
    return errno == EACCES ? DENIED : UNUSABLE;
  if (S_ISDIR (st.st_mode))
    return UNUSABLE;
  if (!S_ISREG (st.st_mode))
    return 0;
  snprintf (name, sizeof name, "%d %jx %jd.%ld %s", function == try_key,
            (uintmax_t)XXH64 (file, strlen (file), st.st_ino),
            (intmax_t)st.st_ctim.tv_sec, st.st_ctim.tv_nsec, word);
  known = answers_find (cache, name) ?: answers_find (&r->m->cache, name);
  answer = known                            ? known->number
           : clock_milliseconds () < r->end ? function (file, word)
                                            : LATER;
  if (answer >= 0 && !answers_find (cache, name))
    answers_add (cache, name)->number = answer;
  if (answer == LATER && !r->quiet)
    inspect_found (r->into, TL_FINDING_NOT_INSPECTED, "the key file %s", file);
  return answer;
}

static const char *
limited (const char *format)
{
  static char most[16];

  snprintf (most, sizeof most, "%d", ITERATIONS);
  return is_too_slow (format) ? most : format;
}

void
require_key (const struct requiring *r, const char *dataset, const char *file,
             const char *format)
{
  int check = ask (r, try_key, file, dataset);

  format = limited (format);
  if (check == UNUSABLE || check == DENIED)
    inspect_found (r->into, TL_FINDING_KEY_MISSING,
                   "%s; put its key into %s on both machines", dataset, file);
  if (require_dataset_of (r->m, file)) {
    require_link (r, file);
    return; /* it moves with the pool */
  }
  if (check == 0)
    check = ask (r, compute_check, file, format);
  json_array_append_new (
      r->list, json_pack ("[s, o, o, s, i]", "key", tl_json_string (file),
                          tl_json_string (dataset), format, check));
}

void
require_check_keys (const struct requiring *r, json_t *lacks)
{
  const json_t *key;

  FOR_REQUIRED (r->list, "key", key) {
    const char *file = require_text (key, 1), *dataset = require_text (key, 2);
    json_int_t theirs = json_integer_value (json_array_get (key, 4));
    const char *format = require_text (key, 3);
    int ours;

    if (is_too_slow (format)) {
      inspect_found (r->into, TL_FINDING_PATH_UNCHECKED,
                     "%.200s, for which the peer asks for more than %d "
                     "iterations; upgrade the serving machine",
                     file, ITERATIONS);
      continue;
    }
    ours =
        require_enter (r, file) ? ask (r, compute_check, file, format) : DENIED;
    require_leave (r, file, ours != DENIED);
    if (ours == DENIED)
      continue;
    if (ours == UNUSABLE || (ours >= 0 && theirs >= 0 && ours != theirs))
      json_object_set_new (lacks, file, json_true ());
    if (ours == UNUSABLE && theirs == UNUSABLE)
      inspect_found (r->into, TL_FINDING_KEY_MISSING,
                     "%s; put its key into %s on both machines", dataset, file);
    else if (theirs >= 0 && ours != LATER && ours != theirs)
      inspect_found (r->into, TL_FINDING_KEY_MISSING,
                     "%s, since %s %s; copy that file from the serving machine",
                     dataset, file,
                     ours == UNUSABLE ? "is missing" : "differs");
  }
}

/* A locked dataset may be locked on purpose, so it causes no finding. */
static int
ask_quietly (const struct requiring *r, question *function, const char *file,
             const char *word)
{
  struct requiring quiet = *r;

  quiet.quiet = true;
  return file[0] ? ask (&quiet, function, file, word) : UNUSABLE;
}

const char *
require_locked (const struct requiring *r, const char *dataset,
                const char *file, const char *format, json_t *seen)
{
  int trial;

  if (string_in (seen, file))
    return string_in (seen, file);
  json_object_set_new_nocheck (seen, file, json_string_nocheck (dataset));
  format = limited (format);
  trial = ask_quietly (r, try_key, file, dataset);
  json_array_append_new (
      r->list,
      json_pack ("[s, o, s, s, i, b]", "locked", tl_json_string (file), dataset,
                 format,
                 trial == LATER ? LATER
                                : ask_quietly (r, compute_check, file, format),
                 trial == 0));
  return dataset;
}

/* The standby's file must equal one that works, or differ from one that fails.
 * Only the second is a gain: the serving machine can load a working key itself.
 */
void
require_check_locked (const struct requiring *r, json_t *lacks)
{
  const json_t *key;
  bool all = true;

  FOR_REQUIRED (r->list, "locked", key) {
    const char *file = require_text (key, 1), *format = require_text (key, 3);
    int theirs = require_number (key, 4), ours = UNUSABLE;
    bool works = json_is_true (json_array_get (key, 5)), fits;
    struct stat st;

    if (require_enter (r, file) && !is_too_slow (format) &&
        stat (host_path ("%s", file), &st) == 0 && S_ISREG (st.st_mode))
      ours = ask_quietly (r, compute_check, file, format);
    require_leave (r, file, true);
    fits = ours >= 0 && theirs != LATER && (ours == theirs) == works;
    if (!fits)
      json_object_set_new (lacks, require_text (key, 2), json_true ());
    all = all && fits && !works;
    r->into->is.unlocks = tl_fact_of (all);
  }
}
