/* The parameters as the node takes them. */
#include "config/table.h"

#include <inttypes.h>
#include <stdio.h>

static const char *
on_or_off (bool on)
{
  return on ? "on" : "off";
}

static const char *
print (char text[TL_TAKEN_TEXT], uint64_t number)
{
  snprintf (text, TL_TAKEN_TEXT, "%" PRIu64, number);
  return text;
}

/* Seconds, whatever the locale. */
const char *
tl_print_seconds (char text[TL_TAKEN_TEXT], uint64_t time)
{
  int length = snprintf (text, TL_TAKEN_TEXT, "%" PRIu64 ".%06" PRIu64,
                         time / 1000000, time % 1000000);

  while (text[length - 1] == '0')
    text[--length] = '\0';
  if (text[length - 1] == '.')
    text[length - 1] = '\0';
  return text;
}

const char *
tl_show_nbd (const struct tl_parameters *p, char text[TL_TAKEN_TEXT])
{
  return p->config.nbd ?: "off";
}

const char *
tl_show_spool_failure (const struct tl_parameters *p, char text[TL_TAKEN_TEXT])
{
  return tl_spool_failure_word (&p->config);
}

const char *
tl_show_flush (const struct tl_parameters *p, char text[TL_TAKEN_TEXT])
{
  return tl_parameter_table[TL_KEY_FLUSH].words[p->flush];
}

const char *
tl_show_cpu_latency (const struct tl_parameters *p, char text[TL_TAKEN_TEXT])
{
  return p->config.limits_latency
             ? print (text, (uint64_t)p->config.cpu_latency)
             : "off";
}

const char *
tl_show_takeover (const struct tl_parameters *p, char text[TL_TAKEN_TEXT])
{
  return p->config.fence_command
             ?: on_or_off (p->config.fence == TL_FENCE_RESERVATION);
}

const char *
tl_parameters_taken (const struct tl_parameters *p, enum tl_key key,
                     const char **name, bool *standard,
                     char text[TL_TAKEN_TEXT])
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  const struct tl_given *given = tl_effective (p, key);
  const void *field = (const char *)&p->config + row->field.offset;

  *name = row->key;
  *standard = !given->text || given->standard;
  if ((row->shown == TL_IF_GIVEN && !given->text) ||
      (row->shown == TL_IF_SPOOL && !p->config.spool) ||
      (row->shown == TL_IF_TAKEOVER && p->config.fence == TL_FENCE_OFF))
    return NULL;
  if (row->show)
    return row->show (p, text);
  switch (row->type) {
  case TL_TYPE_SWITCH:
    return on_or_off (*(const bool *)field);
  case TL_TYPE_WORD:
    return row
        ->words[row->field.size == sizeof (bool) ? *(const bool *)field
                                                 : *(const unsigned *)field];
  case TL_TYPE_NUMBER:
    return print (text, *(const uint64_t *)field);
  case TL_TYPE_SECONDS:
    return tl_print_seconds (text, *(const uint64_t *)field);
  default:
    return *(const char *const *)field;
  }
}
