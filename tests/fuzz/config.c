/* The configuration: the input is the file of config=, and then the words of a
 * command line, one a line.  What is taken is within the limits of the manual,
 * and means the same when it is given again as `twinlog check` shows it.
 * Nothing that it names is opened, run or dialled.
 */
#include "fuzz.h"

#include "config/addresses.h"
#include "node/node.h"
#include "config/parameters.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>

static char error[1024];

/* ---- The same machine everywhere: no files, one user, one interface ---- */

int
__wrap_access (const char *path, int mode)
{
  errno = ENOENT;
  return -1;
}

struct passwd *
__wrap_getpwnam (const char *name)
{
  static struct passwd user = {.pw_dir = "/home/u"};

  return strcmp (name, "u") == 0 ? &user : NULL;
}

struct group *
__wrap_getgrnam (const char *name)
{
  static struct group group = {.gr_gid = 7};

  return strcmp (name, "u") == 0 ? &group : NULL;
}

unsigned
__wrap_if_nametoindex (const char *name)
{
  return strcmp (name, "lo") == 0;
}

static char *
absolute_path (const char *path)
{
  char *absolute;

  HOLDS (asprintf (&absolute, "%s%s", *path == '/' ? "" : "/cwd/", path) > 0);
  return absolute;
}

static int
check_address (const char *text, char *why, size_t why_size)
{
  struct tl_addresses first, second;
  char again[TL_ADDRESSES_TEXT];

  if (tl_address_check (text, why, why_size) == -1)
    return -1;
  HOLDS (tl_addresses_parse (text, &first, why, why_size) == 0);
  tl_addresses_format (&first, again);
  HOLDS (tl_addresses_parse (again, &second, why, why_size) == 0);
  HOLDS (first.n > 0 && first.n == second.n);
  HOLDS (memcmp (first.at, second.at, first.n * sizeof first.at[0]) == 0);
  return 0;
}

static const struct tl_host host = {absolute_path, check_address,
                                    tl_link_check};

/* ---- Properties ---- */

static void
check_limits (const struct tl_node_config *c)
{
  HOLDS (c->size > 0 && c->size <= INT64_MAX && c->size % TL_BLOCK == 0);
  HOLDS (tl_name_valid (c->volume) && tl_name_valid (c->node));
  HOLDS (c->deadline >= 200000 && c->deadline <= 300000000);
  HOLDS (c->spool_lag <= 60000000 && c->busy_poll <= 10000);
  HOLDS (c->cpu_latency >= 0 && c->cpu_latency <= 1000);
  HOLDS (c->state[0] == '/' && c->control[0] == '/');
  HOLDS (strlen (c->control) < 108 && (!c->nbd || strlen (c->nbd) < 108));
  HOLDS (c->arbiter || (c->policy != TL_POLICY_ARBITER && !c->auto_promote));
  HOLDS (!c->store || !c->spool);
}

/* Give AGAIN what P has taken.  False: some of it would need quotes. */
static bool
give_again (const struct tl_parameters *p, struct tl_parameters *again)
{
  char text[TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  for (unsigned k = 0; k < TL_KEYS; k++) {
    const char *value = tl_parameters_taken (p, k, &name, &standard, text);

    if (!value || standard)
      continue;
    fuzz_one_line (value);
    if (strpbrk (value, "\"'\\#"))
      return false;
    if (tl_parameters_set (again, name, value, error, sizeof error) == -1)
      fuzz_fail ("not taken again: %s", error);
  }
  if (tl_parameters_check (again, error, sizeof error) == -1)
    fuzz_fail ("not taken again: %s", error);
  return true;
}

static void
compare (const struct tl_parameters *p, const struct tl_parameters *q)
{
  char texts[2][TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  for (unsigned k = 0; k < TL_KEYS; k++) {
    const char *a = tl_parameters_taken (p, k, &name, &standard, texts[0]);
    const char *b = tl_parameters_taken (q, k, &name, &standard, texts[1]);

    HOLDS (a && b ? strcmp (a, b) == 0 : a == b);
  }
  HOLDS (p->config.deadline == q->config.deadline);
  HOLDS (p->config.spool_lag == q->config.spool_lag);
}

/* P was given everything, with the result R. */
static void
judge (struct tl_parameters *p, int r)
{
  struct tl_parameters again;

  tl_parameters_init (&again, &host);
  if (r == -1 || tl_parameters_check (p, error, sizeof error) == -1) {
    fuzz_one_line (error);
  } else {
    check_limits (&p->config);
    for (unsigned which = 0; which < TL_MISTAKES; which++)
      if (tl_parameters_mistake (p, which, error, sizeof error))
        fuzz_one_line (error);
    if (give_again (p, &again))
      compare (p, &again);
  }
  tl_parameters_clear (&again);
  tl_parameters_clear (p);
}

static int
give_words (struct tl_parameters *p, const struct tl_reader *in)
{
  char *text = calloc (1, in->left + 1), *rest = text;
  int r = 0;

  HOLDS (text);
  memcpy (text, in->at, in->left);
  while (rest && r == 0) {
    char *value = strsep (&rest, "\n"), *key = strsep (&value, "=");

    if (value && strcasecmp (key, "config") != 0)
      r = tl_parameters_set (p, key, value, error, sizeof error);
  }
  free (text);
  return r;
}

void
fuzz_one (struct tl_reader *in)
{
  const char *path = fuzz_file ("conf", in->at, in->left);
  struct tl_parameters p;

  setenv ("HOME", "/home/u", 1);
  tl_parameters_init (&p, &host);
  judge (&p, tl_parameters_set (&p, "config", path, error, sizeof error));
  HOLDS (tl_parameters_set (&p, "node", "a", error, sizeof error) == 0);
  judge (&p, tl_parameters_set (&p, "config", path, error, sizeof error));
  judge (&p, give_words (&p, in));
}

/* ---- Seeds ---- */

#define REQUIRED "size=8G\nname=v\nnode=a\nlisten=127.0.0.1:1\npeer=[::1]:2\n"

/* Each parameter that there is, with its default or else with a path. */
static void
seed_each (void)
{
  const char *path = fuzz_file ("conf", REQUIRED, strlen (REQUIRED)), *name;
  char text[TL_TAKEN_TEXT];
  struct tl_parameters p;
  bool standard;

  tl_parameters_init (&p, &host);
  HOLDS (tl_parameters_set (&p, "config", path, error, sizeof error) == 0);
  HOLDS (tl_parameters_check (&p, error, sizeof error) == 0);
  for (unsigned k = 0; k < TL_KEYS; k++) {
    const char *value = tl_parameters_taken (&p, k, &name, &standard, text);

    seed_text (REQUIRED);
    seed_text (name);
    seed_text ("=");
    seed_text (value ? value : "~u/file");
    seed_end ();
  }
  tl_parameters_clear (&p);
}

void
fuzz_seeds (void)
{
  static const char *const typed[] = {
      "[node]\r\n; a comment\r\nspool : 'a b' # why\r\nSpool_Lag = 0.25 s\r\n",
      "arbiter=\"run \\\"a\\\" 'b'\"\nauto-promote=yes\nresync-rate=1 MiB\n",
      "peer=[fe80::1%lo]:3, [::ffff:127.0.0.2]:4\ncpu-latency=10us\n",
      "tls=require\ntls-certificates=/pki/\ntls-peer=b\nstatus-group=u\n",
      "on-partner-loss=continue\nstore=\u201cfile\u00a0\n"};

  seed_each ();
  for (size_t i = 0; i < COUNT (typed); i++) {
    seed_text (REQUIRED);
    seed_text (typed[i]);
    seed_end ();
  }
  seed_text ("size=8G\nname=v\nlisten@a=[::1]:1\nlisten@b=[::1]:2\n"
             "peer@b=[fe80::1%x]:1,[::1]:1\nspool@b=~x/y\ntls-psk@b=/k\n");
  seed_end ();
  seed_number (0xfeff, 2); /* UTF-16 */
  for (const char *at = REQUIRED; *at; at++)
    seed_number ((unsigned char)*at, 2);
  seed_end ();
}
