/* The parameters, their meaning and their contradictions. */
#include "typed.h"
#include "values.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEADLINE_DEFAULT "5"    /* seconds */
#define SPOOL_LAG_DEFAULT "1"   /* seconds */
#define BUSY_POLL_DEFAULT "200" /* microseconds */

/* ---- Taking values ---- */

static int __attribute__ ((format (printf, 3, 4)))
fail (char *error, size_t error_size, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (error, error_size, format, arguments);
  va_end (arguments);
  return -1;
}

static bool
printable (const char *text)
{
  for (; *text; text++)
    if (((unsigned char)*text < ' ' && *text != '\t') || *text == 127)
      return false;
  return true;
}

/* The place of KEY in the table, TL_KEYS: there is none. */
static unsigned
find (const char *key)
{
  unsigned k = 0;

  while (k < TL_KEYS && tl_typed_compare (key, tl_parameter_table[k].key) != 0)
    k++;
  return k;
}

/* WHERE: the line of the file, or empty for the command line. */
static int
refuse_key (const char *where, const char *key, char *error, size_t error_size)
{
  char known[512] = "", space[160];
  const char *odd = tl_typed_odd (key, space, sizeof space);
  size_t used = 0;

  if (!printable (key))
    return fail (error, error_size, "%sa key holds a control character", where);
  if (odd)
    return fail (error, error_size, "%s%s: %s", where, key, odd);
  for (const char *c = key; *c; c++)
    if ((unsigned char)*c > '~') /* a dash of a web page, say */
      return fail (error, error_size,
                   "%s%s: there is a character that is not ASCII; type the "
                   "parameter anew",
                   where, key);
  for (unsigned i = 0; i < TL_KEYS; i++)
    used += (size_t)snprintf (known + used, sizeof known - used, "%s%s",
                              i ? ", " : "", tl_parameter_table[i].key);
  return fail (error, error_size, "%sunknown parameter \"%s\"; there are %s%s",
               where, key, known, where[0] ? "" : ", config");
}

/* What TYPED means, to be freed; NULL where it means nothing. */
static char *
clean (const char *where, const struct tl_parameter *parameter,
       const char *typed, char *error, size_t error_size)
{
  char *value = strdup (typed), space[256];
  const char *bad;

  if (!value) {
    fail (error, error_size, "out of memory");
    return NULL;
  }
  bad = tl_typed_clean (value, parameter->command, where[0] != '\0', space,
                        sizeof space);
  if (!printable (value))
    fail (error, error_size, "%s%s=: the value holds a control character",
          where, parameter->key);
  else if (bad)
    fail (error, error_size, "%s%s=%s: %s", where, parameter->key, value, bad);
  else if (!value[0])
    fail (error, error_size, "%s%s=: the value is empty", where,
          parameter->key);
  else
    return value;
  free (value);
  return NULL;
}

/* Is there a file at the path as TYPED?  Then it is meant, whatever of the path
 * would not count otherwise: an earlier release may have made it.
 */
static bool
is_there (enum tl_key key, const char *typed)
{
  return (key == TL_KEY_STATE || key == TL_KEY_STORE) && typed[0] == '/' &&
         access (typed, F_OK) == 0;
}

/* TEXT, which may be NULL, with VALUE behind it.  Both are freed. */
static char *
add_value (char *text, char *value)
{
  char *both;

  if (!text)
    return value;
  if (asprintf (&both, "%s,%s", text, value) == -1)
    both = NULL;
  free (text);
  free (value);
  return both;
}

/* LINE 0: the command line. */
static int
take (struct tl_parameters *p, const char *typed_key, const char *typed,
      unsigned line, char *error, size_t error_size)
{
  char where[300] = "", before[32] = "before as", space[256], *value;
  unsigned k = find (typed_key);
  struct tl_given *given;
  const char *bad, *key;

  if (line)
    snprintf (where, sizeof where, "%.256s:%u: ", p->path, line);
  if (k == TL_KEYS)
    return refuse_key (where, typed_key, error, error_size);
  key = tl_parameter_table[k].key;
  value = is_there (k, typed)
              ? strdup (typed)
              : clean (where, &tl_parameter_table[k], typed, error, error_size);
  if (!value)
    return -1;

  given = line ? &p->file[k] : &p->command[k];
  if (given->text && strcmp (given->text, value) == 0) {
    free (value);
    return 0;
  }
  if (given->text && !tl_parameter_table[k].several) {
    if (line)
      snprintf (before, sizeof before, "line %u says", given->line);
    fail (error, error_size, "%s%s=%s: given twice, %s %s=%s", where, key,
          value, before, key, given->text);
    free (value);
    return -1;
  }
  given->text = add_value (given->text, value);
  if (!given->text)
    return fail (error, error_size, "out of memory");
  given->line = line;
  bad = tl_parameter_table[k].parse (p, given->text, space, sizeof space);
  return bad ? fail (error, error_size, "%s%s=%s: %s", where, key, given->text,
                     bad)
             : 0;
}

static int
take_from_file (void *opaque, const char *key, const char *value, unsigned line,
                char *error, size_t error_size)
{
  return take (opaque, key, value, line, error, error_size);
}

void
tl_parameters_init (struct tl_parameters *p, const struct tl_host *host)
{
  *p = (struct tl_parameters){.host = *host};
}

int
tl_parameters_set (struct tl_parameters *p, const char *key, const char *value,
                   char *error, size_t error_size)
{
  static const struct tl_parameter config = {.key = "config"};
  char space[256], *cleaned, *path = NULL;
  const char *bad;
  int r = -1;

  if (tl_typed_compare (key, config.key) != 0)
    return take (p, key, value, 0, error, error_size);

  cleaned = clean ("", &config, value, error, error_size);
  if (!cleaned)
    return -1;
  bad = tl_typed_path (cleaned, &path, space, sizeof space);
  if (bad)
    fail (error, error_size, "config=%s: %s", cleaned, bad);
  else if (!p->path) {
    p->config.file = p->path = path;
    path = NULL;
    r = tl_ini_read (p->path, take_from_file, p, error, error_size);
  } else if (strcmp (p->path, path) == 0)
    r = 0;
  else
    fail (error, error_size, "config=%s: given twice, before as %s", path,
          p->path);
  free (cleaned);
  free (path);
  return r;
}

int
tl_parameters_again (struct tl_parameters *p,
                     const struct tl_parameters *started, char *error,
                     size_t error_size)
{
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (started->command[k].text && !started->command[k].standard) {
      p->command[k].text = strdup (started->command[k].text);
      if (!p->command[k].text)
        return fail (error, error_size, "out of memory");
    }
  if (started->path) {
    p->path = p->host.absolute_path (started->path);
    if (!p->path)
      return fail (error, error_size,
                   "config=%s: the path cannot be made absolute",
                   started->path);
    if (tl_ini_read (p->path, take_from_file, p, error, error_size) == -1)
      return -1;
  }
  return tl_parameters_check (p, error, error_size);
}

/* ---- All of them together ---- */

static const struct tl_given *
effective (const struct tl_parameters *p, enum tl_key key)
{
  return p->command[key].text ? &p->command[key] : &p->file[key];
}

/* KEY=VALUE, with where it stands if that is the file. */
static const char *
show (const struct tl_parameters *p, enum tl_key key, char *space, size_t size)
{
  const struct tl_given *given = effective (p, key);

  if (given->line)
    snprintf (space, size, "%s=%s (%s:%u)", tl_parameter_table[key].key,
              given->text, p->path, given->line);
  else
    snprintf (space, size, "%s=%s", tl_parameter_table[key].key, given->text);
  return space;
}

static int
fill_default (struct tl_parameters *p, enum tl_key key, const char *format,
              const char *argument, char *error, size_t error_size)
{
  char text[256], space[256];
  const char *bad;

  if (effective (p, key)->text)
    return 0;
  snprintf (text, sizeof text, format, argument);
  p->command[key] = (struct tl_given){.text = strdup (text), .standard = true};
  if (!p->command[key].text)
    return fail (error, error_size, "out of memory");
  bad = tl_parameter_table[key].parse (p, p->command[key].text, space,
                                       sizeof space);
  if (bad)
    return fail (error, error_size, "%s=%s: %s", tl_parameter_table[key].key,
                 text, bad);
  return 0;
}

/* Has another parameter this PATH? */
static bool
is_taken (const struct tl_parameters *p, const char *path)
{
  return strcmp (path, p->config.control) == 0 ||
         strcmp (path, p->config.state) == 0 ||
         (p->config.store && strcmp (path, p->config.store) == 0) ||
         (p->config.spool && strcmp (path, p->config.spool) == 0);
}

static int
check_files (const struct tl_parameters *p, char *error, size_t error_size)
{
  static const enum tl_key paths[] = {TL_KEY_CONTROL, TL_KEY_NBD, TL_KEY_STATE,
                                      TL_KEY_STORE, TL_KEY_SPOOL};
  const char *const values[] = {p->config.control, p->config.nbd,
                                p->config.state, p->config.store,
                                p->config.spool};
  const unsigned n = sizeof paths / sizeof paths[0];
  char one[512], two[512];

  for (unsigned i = 0; i < n; i++)
    for (unsigned j = i + 1; j < n; j++)
      if (values[i] && values[j] && strcmp (values[i], values[j]) == 0)
        return fail (error, error_size,
                     "%s and %s are one file; each needs its own",
                     show (p, paths[i], one, sizeof one),
                     show (p, paths[j], two, sizeof two));
  return 0;
}

static int
check_contradictions (const struct tl_parameters *p, char *error,
                      size_t error_size)
{
  char one[512], two[512];

  if (p->config.policy == TL_POLICY_ARBITER && !p->config.arbiter)
    return fail (error, error_size, "%s needs an arbiter; give arbiter=COMMAND",
                 show (p, TL_KEY_POLICY, one, sizeof one));
  if (p->config.policy == TL_POLICY_CONTINUE && p->config.arbiter)
    return fail (error, error_size,
                 "%s contradicts %s: a node that goes on unasked makes an "
                 "arbiter useless; leave one of them out",
                 show (p, TL_KEY_POLICY, one, sizeof one),
                 show (p, TL_KEY_ARBITER, two, sizeof two));
  if (p->config.auto_promote && !p->config.arbiter)
    return fail (error, error_size, "%s needs an arbiter; give arbiter=COMMAND",
                 show (p, TL_KEY_AUTO_PROMOTE, one, sizeof one));
  if (strcmp (p->config.listen, p->config.peer) == 0)
    return fail (error, error_size,
                 "%s is this node's own address, %s; give that of the other "
                 "node",
                 show (p, TL_KEY_PEER, one, sizeof one),
                 show (p, TL_KEY_LISTEN, two, sizeof two));
  if (check_files (p, error, error_size) == -1)
    return -1;
  if (p->config.store && p->config.spool)
    return fail (error, error_size,
                 "%s contradicts %s: what the one keeps and what the other "
                 "restores would be two different pasts; leave one of them out",
                 show (p, TL_KEY_SPOOL, one, sizeof one),
                 show (p, TL_KEY_STORE, two, sizeof two));
  if (!p->config.spool && effective (p, TL_KEY_SPOOL_LAG)->text)
    return fail (error, error_size, "%s needs a spool; give spool=PATH",
                 show (p, TL_KEY_SPOOL_LAG, one, sizeof one));
  return 0;
}

static int
check_tls (struct tl_parameters *p, char *error, size_t error_size)
{
  const struct tl_tls_config *tls = &p->config.tls;
  bool keys = tls->psk || tls->certificates;
  char one[512], two[512];

  if (fill_default (p, TL_KEY_TLS, "%s", keys ? "require" : "off", error,
                    error_size) == -1 ||
      fill_default (p, TL_KEY_TLS_KERNEL, "%s", "on", error, error_size) == -1)
    return -1;
  if (tls->psk && tls->certificates)
    return fail (error, error_size, "%s contradicts %s; leave one of them out",
                 show (p, TL_KEY_TLS_PSK, one, sizeof one),
                 show (p, TL_KEY_TLS_CERTIFICATES, two, sizeof two));
  if (!keys && (tls->mode != TL_TLS_OFF || tls->peer))
    return fail (
        error, error_size,
        "%s needs keys; give tls-psk=FILE or tls-certificates=DIR",
        show (p, tls->peer ? TL_KEY_TLS_PEER : TL_KEY_TLS, one, sizeof one));
  if (tls->certificates && !tls->peer)
    return fail (error, error_size,
                 "%s needs the name of the other node; give tls-peer=NODE",
                 show (p, TL_KEY_TLS_CERTIFICATES, one, sizeof one));
  if (tls->peer && strcasecmp (tls->peer, p->config.node) == 0)
    return fail (error, error_size,
                 "%s is this node's own name; give that of the other node",
                 show (p, TL_KEY_TLS_PEER, one, sizeof one));
  return 0;
}

int
tl_parameters_check (struct tl_parameters *p, char *error, size_t error_size)
{
  char space[256];

  for (unsigned k = 0; k < TL_KEYS; k++)
    if (tl_parameter_table[k].required && !effective (p, k)->text)
      return fail (error, error_size,
                   "%s= is missing; size, name, node, listen and peer must be "
                   "given",
                   tl_parameter_table[k].key);

  /* Values were parsed as they came; those that count are parsed last. */
  for (unsigned k = 0; k < TL_KEYS; k++) {
    const char *text = effective (p, k)->text;

    if (text && tl_parameter_table[k].parse (p, text, space, sizeof space))
      return fail (error, error_size, "%s=%s: cannot be used",
                   tl_parameter_table[k].key, text);
  }
  if (fill_default (p, TL_KEY_CONTROL, "/run/twinlog/%s.ctl", p->config.volume,
                    error, error_size) == -1 ||
      fill_default (p, TL_KEY_NBD, "/run/twinlog/%s.nbd", p->config.volume,
                    error, error_size) == -1 ||
      fill_default (p, TL_KEY_STATE, "/var/lib/twinlog/%s.state",
                    p->config.volume, error, error_size) == -1 ||
      fill_default (p, TL_KEY_LOCK, "%s", "on", error, error_size) == -1 ||
      fill_default (p, TL_KEY_FLUSH, "%s", "auto", error, error_size) == -1 ||
      fill_default (p, TL_KEY_POLICY, "%s",
                    p->config.arbiter ? "arbiter" : "error", error,
                    error_size) == -1 ||
      fill_default (p, TL_KEY_DEADLINE, "%s", DEADLINE_DEFAULT, error,
                    error_size) == -1 ||
      (p->config.spool &&
       fill_default (p, TL_KEY_SPOOL_LAG, "%s", SPOOL_LAG_DEFAULT, error,
                     error_size) == -1) ||
      fill_default (p, TL_KEY_BUSY_POLL, "%s", BUSY_POLL_DEFAULT, error,
                    error_size) == -1)
    return -1;
  p->config.nbd_standard = p->command[TL_KEY_NBD].standard;
  if (p->config.nbd_standard && is_taken (p, p->config.nbd))
    p->config.nbd = NULL;
  if (check_tls (p, error, error_size) == -1)
    return -1;
  return check_contradictions (p, error, error_size);
}

void
tl_parameters_clear (struct tl_parameters *p)
{
  for (unsigned k = 0; k < TL_KEYS; k++) {
    free (p->command[k].text);
    free (p->file[k].text);
    free (p->paths[k]);
  }
  free (p->path);
  *p = (struct tl_parameters){.host = p->host};
}
