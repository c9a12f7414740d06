/* The volume's configuration: the existing file, or a proposal. */
#include "setup/setup.h"
#include "size/size.h"

#include "file/file.h"
#include "config/addresses.h"

#include <fcntl.h>

#define LEAST_MIB 128
#define MOST_MIB 8192

/* ---- The volume ---- */

static void
match_pool (void *opaque, const char *file, const char *volume)
{
  struct setup_job *job = opaque;

  if (lines_pool (file) != job->guid || !tl_name_valid (volume))
    return;
  if (job->volume[0])
    GIVE_UP (TL_FAILED,
             "the volumes %s and %s are both for %s; add name=VOLUME",
             job->volume, volume, job->pool);
  snprintf (job->volume, sizeof job->volume, "%s", volume);
}

static bool
is_unused (const char *volume)
{
  AUTO (volume_list_clear) struct volume_list list = {};

  volume_list (&list, volume);
  if (list.doubt[0])
    GIVE_UP (TL_FAILED, "%s", list.doubt);
  return list.n == 0 && !setup_exists (volume_file (NULL, volume)) &&
         !setup_exists (host_path ("/var/lib/twinlog/%s.state", volume));
}

static void
choose_volume (struct setup_job *job)
{
  static const char *const suffixes[] = {".conf", ".undo", ".pending"};

  for (size_t i = 0; i < 3 && !job->volume[0]; i++)
    volume_each_file (host_path (TL_CONFIG_DIRECTORY), "", suffixes[i],
                      match_pool, job);
  for (unsigned n = 0; !job->volume[0]; n++) {
    snprintf (job->volume, sizeof job->volume, "slog%u", n);
    if (!is_unused (job->volume))
      job->volume[0] = '\0';
  }
  snprintf (job->file, sizeof job->file, "%s", volume_file (NULL, job->volume));
  snprintf (job->node_unit, sizeof job->node_unit, "twinlog@%s", job->volume);
  snprintf (job->pools_unit, sizeof job->pools_unit, "twinlog-pools@%s",
            job->volume);
  job->facts.file = setup_exists (job->file);
}

/* ---- The proposal ---- */

/* No more than ZFS can fill, and about an eighth of the RAM at most. */
static void
propose_size (struct setup_job *job)
{
  uint64_t mib = MOST_MIB, enough;
  struct size_zfs zfs;
  char text[32];

  size_read_zfs (host_root (), job->pool, &zfs);
  if (zfs.memory == 0)
    GIVE_UP (TL_FAILED, "cannot read the size of the RAM; add size=SIZE");
  enough = size_never_full (&zfs);
  while (mib > LEAST_MIB && (mib << 20 > zfs.memory / 7 || mib << 19 >= enough))
    mib /= 2;
  snprintf (text, sizeof text, mib < 1024 ? "%" PRIu64 "M" : "%" PRIu64 "G",
            mib < 1024 ? mib : mib / 1024);
  lines_add (&job->lines, "size", NULL, text);
}

static void
propose (struct setup_job *job)
{
  struct setup_lines *lines = &job->lines;
  bool linked = lines_find (&job->wanted, TL_KEY_LISTEN) ||
                lines_find (lines, TL_KEY_LISTEN);

  for (unsigned i = 0; i < job->wanted.n; i++)
    lines_add (lines, job->wanted.at[i].key, NULL, job->wanted.at[i].value);
  if (job->facts.imported != TL_YES) {
    if (linked)
      return; /* the other machine has proposed all lines */
    GIVE_UP (TL_FAILED,
             "%s is not imported here; run this first where the pool is "
             "imported, and then here the command that it prints (for an "
             "existing file, add name=VOLUME)",
             job->pool);
  }
  if (job->facts.logged == TL_YES)
    setup_refuse (job, TL_SETUP_FILE_LOST);
  if (!linked && !job->peer)
    GIVE_UP (TL_USAGE, "give the other machine's name and its address on the "
                       "replication link, such as --peer beta=10.0.0.2 (for an "
                       "existing file, add name=VOLUME)");
  if (!linked)
    setup_propose_link (job);
  if (!lines_find (lines, TL_KEY_NAME))
    lines_add (lines, "name", NULL, job->volume);
  if (!lines_find (lines, TL_KEY_SIZE))
    propose_size (job);
  if (!lines_find (lines, TL_KEY_ARBITER) &&
      !lines_find (lines, TL_KEY_ARBITER_DISKS))
    setup_propose_arbiter (job);
  if (!lines_find (lines, TL_KEY_TAKEOVER))
    lines_add (lines, "takeover", NULL, "on");
  if (!lines_find (lines, TL_KEY_HANG))
    lines_add (lines, "on-hang", NULL, "move");
  if (job->nfs && !lines_find (lines, TL_KEY_SERVE_NFS))
    lines_add (lines, "serve-nfs", NULL, SETUP_NFS_STATE);
}

/* ---- The parameters ---- */

static const struct tl_host host = {.absolute_path = tl_path_absolute,
                                    .check_address = tl_address_check,
                                    .check_link = tl_link_check};

/* Give P the LINES, without those whose key is in EXCEPT, which may be NULL. */
static void
feed (struct tl_parameters *p, const struct setup_lines *lines,
      const struct setup_lines *except)
{
  char error[SETUP_LINE];

  for (unsigned i = 0; i < lines->n; i++) {
    const struct setup_line *line = &lines->at[i];
    bool left_out = false;

    for (unsigned k = 0; except && k < except->n; k++)
      left_out |= tl_parameters_key (line->key) ==
                      tl_parameters_key (except->at[k].key) &&
                  !tl_text_differs (strchr (line->key, '@'),
                                    strchr (except->at[k].key, '@'));
    if (!left_out && tl_parameters_line (p, "proposal", line->key, line->value,
                                         i + 2, error, sizeof error) == -1)
      GIVE_UP (TL_USAGE, "%s", error);
  }
}

static void
complete (struct setup_job *job, struct tl_parameters *p)
{
  int status = job->facts.file ? TL_FAILED : TL_USAGE;
  char error[SETUP_LINE];

  if (p->sides[1].node[0] && !job->name[0])
    setup_name_by_address (job, p->sides);
  if ((p->sides[1].node[0] &&
       tl_parameters_set (p, "node", job->name, error, sizeof error) == -1) ||
      tl_parameters_check (p, error, sizeof error) == -1)
    GIVE_UP (status, "%s", error);
  for (unsigned which = 0; which < TL_MISTAKES; which++)
    if (tl_parameters_mistake (p, which, error, sizeof error))
      GIVE_UP (status, "%s", error);
}

static void
refuse_difference (const struct setup_job *job, const char *what)
{
  GIVE_UP (TL_REFUSED,
           "%s differs from this command in %s, and is never overwritten; "
           "change the command, or edit the file and reload the node",
           job->file, what);
}

/* The line KEY@NODE of the other node, or NULL. */
static const char *
peers_line (const struct tl_parameters *p, enum tl_key key)
{
  return lines_of_peer (p, p->config.node)->given[key].text;
}

static void
compare_lines (struct setup_job *job)
{
  static struct tl_parameters asked;
  char one[TL_TAKEN_TEXT], two[TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  tl_parameters_init (&asked, &host);
  feed (&asked, &job->lines, &job->wanted);
  feed (&asked, &job->wanted, NULL);
  complete (job, &asked);
  for (enum tl_key key = 0; key < TL_KEYS; key++)
    if (tl_text_differs (
            tl_parameters_taken (&job->parameters, key, &name, &standard, one),
            tl_parameters_taken (&asked, key, &name, &standard, two)) ||
        tl_text_differs (peers_line (&job->parameters, key),
                         peers_line (&asked, key)))
      refuse_difference (job, name);
  tl_parameters_clear (&asked);
}

static bool
has_peer (const struct tl_parameters *p, struct setup_peer peer)
{
  const char *name =
      p->sides[strcmp (p->sides[0].node, p->config.node) == 0].node;
  unsigned port = tl_address_port (&peer.address);
  struct tl_addresses all = {0};
  char error[SETUP_LINE];
  int i;

  tl_addresses_parse (p->config.peer, &all, error, sizeof error);
  i = tl_addresses_find (&all, &peer.address);
  return i != -1 && (!port || port == tl_address_port (&all.at[i])) &&
         (!peer.name[0] || !name[0] || strcmp (peer.name, name) == 0);
}

static void
take_file (struct setup_job *job)
{
  char error[SETUP_LINE];
  int fd = tl_file_open (job->file, O_PATH, TL_FILE_COMMANDS, error);
  uint64_t pool;

  if (fd == -1)
    GIVE_UP (TL_FAILED, "%s: %s", job->file, error);
  close (fd);
  pool = lines_pool (job->file);
  if (pool && pool != job->guid && job->facts.logged != TL_YES)
    GIVE_UP (TL_REFUSED,
             "%s is for another pool, according to its first line; give "
             "another name=",
             job->file);
  tl_parameters_init (&job->parameters, &host);
  if (tl_parameters_set (&job->parameters, "config", job->file, error,
                         sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);
  lines_read (&job->lines, job->file);
  complete (job, &job->parameters);
  setup_look_at_state (job);
}

/* In what does the command differ from the parameters?  NULL: in nothing. */
static const char *
compare_options (const struct setup_job *job)
{
  const struct tl_parameters *p = &job->parameters;

  if (strcmp (p->config.volume, job->volume) != 0)
    return "name";
  if (job->node && strcmp (job->node, p->config.node) != 0)
    return "--node";
  if (job->peer && !has_peer (p, setup_parse_peer (job->peer)))
    return "--peer";
  return job->nfs && !p->config.serve_nfs ? "--nfs" : NULL;
}

static void
take_proposal (struct setup_job *job)
{
  tl_parameters_init (&job->parameters, &host);
  propose (job);
  setup_propose_watch (job);
  setup_propose_latency (job);
  printf ("Proposal for %s:\n", job->file);
  lines_print (job, "  ", stdout);
  feed (&job->parameters, &job->lines, NULL);
  complete (job, &job->parameters);
  setup_explain_latency (job);
  putchar ('\n');
}

static bool
is_replaced (const struct setup_job *job, const char *name)
{
  enum tl_key key = tl_parameters_key (name);

  if (key == TL_KEY_LISTEN)
    return job->peer || lines_find (&job->wanted, key);
  for (unsigned i = 0; i < job->wanted.n; i++)
    if (strcmp (job->wanted.at[i].key, name) == 0)
      return true;
  return false;
}

/* The arbiter disks may have their headers by now, so they must stay. */
static void
correct (struct setup_job *job)
{
  static struct setup_lines old;
  static struct tl_parameters before;

  old = job->lines;
  before = job->parameters;
  job->lines = (struct setup_lines){0};
  for (unsigned i = 0; i < old.n; i++)
    if (!is_replaced (job, old.at[i].key) &&
        !setup_watch_is_stale (job, &old, &old.at[i]))
      lines_add (&job->lines, old.at[i].key, NULL, old.at[i].value);
  job->corrects = true;
  job->facts.file = false;
  take_proposal (job);
  if (job->facts.imported == TL_YES && before.config.arbiter_disks &&
      tl_text_differs (before.config.arbiter_disks,
                       job->parameters.config.arbiter_disks))
    GIVE_UP (TL_REFUSED,
             "%s has other arbiter disks; free them with twinlog setup %s "
             "--undo, and run this again",
             job->file, SHELL_WORD (job->pool));
}

static bool
has_same_lines (const struct setup_job *job)
{
  unsigned found = 0;

  for (unsigned i = 0; i < job->lines.n; i++) {
    const struct setup_line *line = &job->lines.at[i];
    bool named = false, same = false;

    for (unsigned k = 0; k < job->wanted.n; k++)
      if (strcmp (job->wanted.at[k].key, line->key) == 0) {
        named = true;
        same |= strcmp (job->wanted.at[k].value, line->value) == 0;
      }
    if (named && !same)
      return false;
    found += same;
  }
  return found == job->wanted.n;
}

void
setup_read_file (struct setup_job *job)
{
  char error[SETUP_LINE];

  if (tl_node_file_read (job->name, error, sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);
  job->facts.named = job->name[0];
  if (job->node)
    snprintf (job->name, sizeof job->name, "%s", job->node);
  choose_volume (job);
  if (job->facts.file)
    take_file (job);
}

void
setup_configure (struct setup_job *job)
{
  if (job->address)
    setup_want_address (job);
  setup_read_file (job);
  if (!job->facts.file)
    take_proposal (job);
  else if (tl_setup_may_correct (&job->facts) &&
           (compare_options (job) || !has_same_lines (job)))
    correct (job);
  else
    compare_lines (job);
  job->facts.named |= !job->parameters.sides[0].node[0];
  if (compare_options (job))
    refuse_difference (job, compare_options (job));
}
