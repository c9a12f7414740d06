/* The text of the configuration file. */
#include "setup/setup.h"
#include "names.h"

#include "config/table.h"

/* The first line: a later run finds the pool's volume by it. */
#define HEAD NAMES_HEAD

const struct tl_side *
lines_of_peer (const struct tl_parameters *p, const char *node)
{
  return &p->sides[strcmp (p->sides[0].node, node) == 0];
}

void
lines_add (struct setup_lines *lines, const char *key, const char *node,
           const char *value)
{
  struct setup_line *line = APPEND (lines->at, lines->n);
  char full[256];

  for (; line > lines->at &&
         tl_parameters_key (line[-1].key) > tl_parameters_key (key);
       line--)
    line[0] = line[-1];
  snprintf (full, sizeof full, "%s%s%s", key, node ? "@" : "", node ?: "");
  line->key = allocated (strdup (full));
  line->value = allocated (strdup (value + strspn (value, " \t")));
}

const char *
lines_find (const struct setup_lines *lines, enum tl_key key)
{
  for (unsigned i = 0; i < lines->n; i++)
    if (tl_parameters_key (lines->at[i].key) == key)
      return lines->at[i].value;
  return NULL;
}

const char *
line_node (const struct setup_line *line)
{
  const char *at = strchr (line->key, '@');

  return at ? at + 1 : NULL;
}

bool
line_is (const struct setup_line *line, enum tl_key key, const char *node)
{
  return tl_parameters_key (line->key) == key &&
         !tl_text_differs (line_node (line), node);
}

const char *
lines_value (const struct setup_lines *lines, enum tl_key key, const char *node)
{
  for (unsigned i = 0; i < lines->n; i++)
    if (line_is (&lines->at[i], key, node))
      return lines->at[i].value;
  return NULL;
}

bool
lines_have_command (const struct setup_lines *lines)
{
  for (unsigned i = 0; i < lines->n; i++) {
    enum tl_key key = tl_parameters_key (lines->at[i].key);
    bool on;

    if (key < TL_KEYS && tl_parameter_table[key].command &&
        tl_on_or_off (&on, lines->at[i].value))
      return true;
  }
  return false;
}

static int
take (void *lines, const char *key, const char *value, unsigned line,
      char *error, size_t error_size)
{
  lines_add (lines, key, NULL, value);
  return 0;
}

void
lines_read (struct setup_lines *lines, const char *file)
{
  char error[SETUP_LINE];

  if (tl_ini_read (file, take, lines, error, sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);
}

uint64_t
lines_pool (const char *file)
{
  char line[128];

  return host_line (file, line, sizeof line) &&
                 strncmp (line, HEAD, strlen (HEAD)) == 0
             ? strtoull (line + strlen (HEAD), NULL, 10)
             : 0;
}

const char *
lines_head (const struct setup_job *job)
{
  static char line[POOL_NAME_SIZE + 128];

  snprintf (line, sizeof line, HEAD "%" PRIu64 " (%s).  See twinlog.conf(5).\n",
            job->guid, job->pool);
  return line;
}

void
lines_print (const struct setup_job *job, const char *indent, FILE *stream)
{
  for (unsigned i = 0; i < job->lines.n; i++)
    fprintf (stream, "%s%s = %s\n", indent, job->lines.at[i].key,
             job->lines.at[i].value);
}

void
setup_print_word (const char *prefix, const char *word)
{
  if (SHELL_WORD (word) != word)
    say_quoted (stdout, prefix, word);
  else
    printf ("%s%s", prefix, word);
}

void
lines_print_command (const struct setup_job *job)
{
  const char *peer = lines_of_peer (&job->parameters, job->name)->node;

  if (peer[0])
    printf ("\nNow run this on %s:\n\n", peer);
  else
    printf ("\nNow write the peer's file, and run this there:\n\n");
  setup_print_word ("  twinlog setup ", job->pool);
  printf (" --guid %" PRIu64, job->guid);
  if (job->search)
    setup_print_word (" --search ", job->search);
  printf (peer[0] ? " --node %s" : " name=%s", peer[0] ? peer : job->volume);
  setup_print_fingerprint (job);
  if (job->hosts)
    setup_print_word (" \\\n    --hosts ", job->hosts);
  for (unsigned i = 0; peer[0] && i < job->lines.n; i++) {
    setup_print_word (i ? " " : " \\\n    ", job->lines.at[i].key);
    setup_print_word ("=", job->lines.at[i].value);
  }
  printf ("\n\n");
}
