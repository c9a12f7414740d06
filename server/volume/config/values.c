/* The values of the parameters, each by itself. */
#include "config/typed.h"
#include "config/table.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

#define RATE_MIN 65536
#define BUSY_POLL_MAX 10000
#define CPU_LATENCY_MAX 1000

const char *
tl_parse_size (struct tl_parameters *p, const char *text, char *space,
               size_t space_size)
{
  const char *bad = tl_typed_size (&p->config.size, text);

  if (bad)
    return bad;
  if (p->config.size == 0)
    return "the size must not be 0";
  if (p->config.size % TL_BLOCK) {
    snprintf (space, space_size, "the size must be a multiple of %u bytes",
              (unsigned)TL_BLOCK);
    return space;
  }
  return NULL;
}

const char *
tl_parse_resync_rate (struct tl_parameters *p, const char *text, char *space,
                      size_t space_size)
{
  const char *bad = tl_typed_size (&p->config.resync_rate, text);

  if (bad)
    return bad;
  if (p->config.resync_rate != 0 && p->config.resync_rate < RATE_MIN)
    return "expected at least 64K bytes a second, or 0 for no limit";
  return NULL;
}

static const char *
name (const char **field, const char *text)
{
  if (!tl_name_valid (text))
    return "expected 1 to 63 letters, digits, '.', '_' or '-', not beginning "
           "with '.' or '-'";
  *field = text;
  return NULL;
}

/* Relative paths are made absolute before nbdkit changes its directory. */
static const char *
path (struct tl_parameters *p, enum tl_key key, const char **field,
      const char *text, char *space, size_t space_size)
{
  const char *bad;
  char *typed, relative[PATH_MAX];

  /* Only the other machine knows its users. */
  if (p->foreign && text[0] == '~' && text[1]) {
    snprintf (relative, sizeof relative, "./%s", text);
    text = relative;
  }
  bad = tl_parameter_table[key].type == TL_TYPE_DIRECTORY
            ? tl_typed_directory (text, &typed, space, space_size)
            : tl_typed_path (text, &typed, space, space_size);
  if (bad)
    return bad;
  free (p->paths[key]);
  *field = p->paths[key] = p->host.absolute_path (typed);
  free (typed);
  if (!*field)
    return "the path cannot be made absolute";
  return NULL;
}

static const char *
socket_path (struct tl_parameters *p, enum tl_key key, const char **field,
             const char *text, char *space, size_t space_size)
{
  const size_t limit = sizeof ((struct sockaddr_un *)0)->sun_path;
  const char *bad = path (p, key, field, text, space, space_size);

  if (bad)
    return bad;
  if (strlen (*field) >= limit) {
    snprintf (space, space_size,
              "the absolute path of a socket has at most %zu bytes", limit - 1);
    return space;
  }
  return NULL;
}

const char *
tl_parse_status_group (struct tl_parameters *p, const char *text, char *space,
                       size_t space_size)
{
  p->config.status_group = text;
  return p->foreign ? NULL : tl_typed_group (text, &p->config.status_gid);
}

/* Which of the N words TEXT is; N: none. */
static unsigned
choose (const char *text, const char *const words[], unsigned n)
{
  unsigned i = 0;

  while (i < n && tl_typed_compare (text, words[i]) != 0)
    i++;
  return i;
}

const char *
tl_on_or_off (bool *field, const char *text)
{
  static const char *const words[] = {"off",   "on",   "no", "yes",
                                      "false", "true", "0",  "1"};
  unsigned i = choose (text, words, 8);

  *field = i % 2;
  return i < 8 ? NULL : "expected on or off";
}

const char *
tl_parse_nbd (struct tl_parameters *p, const char *text, char *space,
              size_t space_size)
{
  bool on;

  if (tl_on_or_off (&on, text))
    return socket_path (p, TL_KEY_NBD, &p->config.nbd, text, space, space_size);
  p->config.nbd = NULL;
  return on ? "expected off, or the path of the socket" : NULL;
}

const char *
tl_parse_rdma (struct tl_parameters *p, const char *text, char *space,
               size_t space_size)
{
  bool on = tl_typed_compare (text, "auto") == 0;

  p->config.rdma = on;
  /* "on" would promise what a fallback to TCP does not keep. */
  return on || (!tl_on_or_off (&on, text) && !on) ? NULL
                                                  : "expected auto or off";
}

const char *
tl_parse_busy_poll (struct tl_parameters *p, const char *text, char *space,
                    size_t space_size)
{
  return tl_typed_microseconds (&p->config.busy_poll, text, BUSY_POLL_MAX)
             ? NULL
             : "expected microseconds from 0 to 10000";
}

const char *
tl_parse_cpu_latency (struct tl_parameters *p, const char *text, char *space,
                      size_t space_size)
{
  uint64_t limit = 0;

  p->config.limits_latency = tl_typed_compare (text, "off") != 0;
  if (p->config.limits_latency &&
      !tl_typed_microseconds (&limit, text, CPU_LATENCY_MAX))
    return "expected off, or microseconds from 0 to 1000";
  p->config.cpu_latency = (int32_t)limit;
  return NULL;
}

static const char *
word (enum tl_key key, unsigned *index, const char *text, char *space,
      size_t space_size)
{
  const char *const *words = tl_parameter_table[key].words;

  snprintf (space, space_size, "expected %s", words[0]);
  for (*index = 0; tl_typed_compare (text, words[*index]) != 0;) {
    size_t used = strlen (space);

    if (!words[++*index])
      return space;
    snprintf (space + used, space_size - used, "%s%s",
              words[*index + 1] ? ", " : " or ", words[*index]);
  }
  return NULL;
}

const char *
tl_parse_flush (struct tl_parameters *p, const char *text, char *space,
                size_t space_size)
{
  return word (TL_KEY_FLUSH, &p->flush, text, space, space_size);
}

const char *
tl_parse_spool_failure (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size)
{
  unsigned i;
  const char *bad = word (TL_KEY_SPOOL_FAILURE, &i, text, space, space_size);

  p->config.spool_required = i > 0;
  p->config.spool_freezes = i == 2;
  return bad;
}

/* "auto" is another spelling of "always". */
const char *
tl_parse_write_through (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size)
{
  unsigned i = TL_WRITE_THROUGH_ALWAYS;

  if (tl_typed_compare (text, "auto") != 0 &&
      word (TL_KEY_WRITE_THROUGH, &i, text, space, space_size))
    return space;
  p->config.write_through = i;
  return NULL;
}

const char *
tl_parse_value (struct tl_parameters *p, enum tl_key key, const char *text,
                char *space, size_t space_size)
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  void *field = (char *)&p->config + row->field.offset;
  char least[TL_TAKEN_TEXT], most[TL_TAKEN_TEXT];
  unsigned index;

  if (row->parse)
    return row->parse (p, text, space, space_size);
  switch (row->type) {
  case TL_TYPE_SWITCH:
    return tl_on_or_off (field, text);
  case TL_TYPE_WORD:
    if (word (key, &index, text, space, space_size))
      return space;
    if (row->field.size == sizeof (bool))
      *(bool *)field = index;
    else
      *(unsigned *)field = index;
    return NULL;
  case TL_TYPE_SECONDS:
    if (row->most >= 3600 * TL_TYPED_SECOND
            ? tl_typed_option_seconds (field, text, row->least, row->most)
            : tl_typed_seconds (field, text, row->least, row->most))
      return NULL;
    snprintf (space, space_size, "expected seconds from %s to %s",
              tl_print_seconds (least, row->least),
              tl_print_seconds (most, row->most));
    return space;
  case TL_TYPE_NAME:
    return name (field, text);
  case TL_TYPE_FILE:
  case TL_TYPE_DIRECTORY:
    return path (p, key, field, text, space, space_size);
  case TL_TYPE_SOCKET:
    return socket_path (p, key, field, text, space, space_size);
  default:
    if (row->type == TL_TYPE_ADDRESSES && p->host.check_address &&
        p->host.check_address (text, space, space_size) == -1)
      return space;
    if (row->type == TL_TYPE_ADDRESSES && p->foreign && p->host.check_link &&
        p->host.check_link (text, NULL, space, space_size) == -1)
      return space;
    *(const char **)field = text;
    return NULL;
  }
}
