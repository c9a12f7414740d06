/* What libFuzzer calls.  With `--seeds FOLDER` a target writes its seeds there,
 * and ends.
 */
#include "fuzz.h"

#include "core/invariants.h"

#include <fcntl.h>
#include <ftw.h>
#include <jansson.h>
#include <limits.h>
#include <stdarg.h>
#include <unistd.h>

static char scratch[PATH_MAX / 2]; /* empty: not made yet */
static const char *seeds;          /* the folder */
static FILE *seed;                 /* that is being written, or NULL */

void
fuzz_fail (const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  fputs ("violation: ", stderr);
  vfprintf (stderr, format, arguments);
  fputs ("\n", stderr);
  va_end (arguments);
  abort ();
}

void
fuzz_one_line (const char *text)
{
  if (!text[0])
    fuzz_fail ("a refusal gives no reason");
  for (const char *at = text; *at; at++)
    if (((unsigned char)*at < ' ' && *at != '\t') || *at == 127)
      fuzz_fail ("a message has the character %d behind «%.*s»", *at,
                 (int)(at - text), text);
}

/* ---- Inputs ---- */

struct tl_reader
fuzz_part (struct tl_reader *in, size_t length)
{
  struct tl_reader part = {.at = in->at,
                           .left = length < in->left ? length : in->left};

  in->at += part.left;
  in->left -= part.left;
  return part;
}

void
fuzz_copy (struct tl_reader *in, void *bytes, size_t length)
{
  struct tl_reader part = fuzz_part (in, length);

  memset (bytes, 0, length);
  memcpy (bytes, part.at, part.left);
}

void
fuzz_repeat (struct tl_reader pattern, unsigned char *bytes, size_t length)
{
  size_t done = pattern.left;

  fuzz_copy (&pattern, bytes, length);
  for (; done > 0 && done < length; done *= 2)
    memcpy (bytes + done, bytes, length - done < done ? length - done : done);
}

static int
remove_one (const char *path, const struct stat *st, int type, struct FTW *ftw)
{
  return remove (path);
}

static void
remove_scratch (void)
{
  nftw (scratch, remove_one, 4, FTW_DEPTH | FTW_PHYS);
}

const char *
fuzz_path (const char *name)
{
  static char path[PATH_MAX];

  if (!scratch[0]) {
    const char *base = getenv ("TMPDIR");

    snprintf (scratch, sizeof scratch, "%s/twinlog-fuzz-XXXXXX",
              base ? base : "/tmp");
    HOLDS (mkdtemp (scratch));
    atexit (remove_scratch);
  }
  snprintf (path, sizeof path, "%s/%s", scratch, name);
  return path;
}

const char *
fuzz_file (const char *name, const void *bytes, size_t length)
{
  const char *path = fuzz_path (name);
  int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

  HOLDS (fd != -1 && write (fd, bytes, length) == (ssize_t)length);
  HOLDS (ftruncate (fd, (off_t)length) == 0);
  close (fd);
  return path;
}

/* ---- Seeds ---- */

void
seed_bytes (const void *bytes, size_t length)
{
  static unsigned n;
  char path[PATH_MAX];

  if (!seed) {
    snprintf (path, sizeof path, "%s/%03u", seeds, n++);
    seed = fopen (path, "we");
  }
  HOLDS (seed && fwrite (bytes, 1, length, seed) == length);
}

void
seed_number (uint64_t value, unsigned bytes)
{
  unsigned char number[8], *at = number;

  tl_put (&at, value, bytes);
  seed_bytes (number, bytes);
}

void
seed_text (const char *text)
{
  seed_bytes (text, strlen (text));
}

void
seed_end (void)
{
  HOLDS (fclose (seed) == 0);
  seed = NULL;
}

struct tl_view
seed_view (uint64_t number)
{
  struct tl_view view = {0};

  for (uint64_t i = 1; i <= number; i++)
    tl_view_next (&view, &view, 4 + i, "b", i % 2 ? "a" : NULL);
  return view;
}

/* ---- libFuzzer ---- */

static void
invariant_broken (const struct tl_core *core, const char *invariant)
{
  fuzz_fail ("invariant %s", invariant);
}

int
LLVMFuzzerInitialize (int *argc, char ***argv)
{
  tl_invariants_enable (invariant_broken);
  json_object_seed (1);
  if (*argc == 3 && strcmp ((*argv)[1], "--seeds") == 0) {
    seeds = (*argv)[2];
    fuzz_seeds ();
    exit (EXIT_SUCCESS);
  }
  return 0;
}

int
LLVMFuzzerTestOneInput (const uint8_t *bytes, size_t length)
{
  struct tl_reader in = {.at = bytes, .left = length};

  fuzz_one (&in);
  return 0;
}

/* The clock of a node stands still. */
uint64_t
__wrap_tl_now (void)
{
  return 1000000;
}
