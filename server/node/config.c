#include "node/config.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STRINGS (offsetof (struct tl_node_config, size) / sizeof (char *))

int
tl_config_copy (struct tl_node_config *to, const struct tl_node_config *from)
{
  const char **strings = (const char **)to;
  int r = 0;

  *to = *from;
  for (size_t i = 0; i < STRINGS; i++)
    if (strings[i]) {
      strings[i] = strdup (strings[i]);
      if (!strings[i])
        r = -1;
    }
  return r;
}

void
tl_config_clear (struct tl_node_config *config)
{
  const char **strings = (const char **)config;

  for (size_t i = 0; i < STRINGS; i++) {
    free ((void *)(uintptr_t)strings[i]);
    strings[i] = NULL;
  }
}

/* ---- What a reload changes ---- */

#define FIELD(field)                                                           \
  offsetof (struct tl_node_config, field),                                     \
      sizeof ((struct tl_node_config *)0)->field

/* NOLINTBEGIN(bugprone-sizeof-expression): some of the fields are pointers. */
static const struct field {
  const char *key;
  size_t offset, size;
  bool arbitration; /* it changes together with the arbiter */
} fields[] = {
    {"listen", FIELD (listen), false},
    {"peer", FIELD (peer), false},
    {"spool", FIELD (spool), false},
    {"spool-lag", FIELD (spool_lag), false},
    {"on-spool-failure", FIELD (spool_required), false},
    {"on-spool-failure", FIELD (spool_freezes), false},
    {"on-partner-loss", FIELD (policy), true},
    {"on-partner-loss", FIELD (explicit_error), true},
    {"arbiter", FIELD (arbiter), true},
    {"arbiter-disks", FIELD (arbiter_disks), true},
    {"arbiter-timeout", FIELD (arbiter_timeout), true},
    {"deadline", FIELD (deadline), false},
    {"detection", FIELD (detection), false},
    {"reads", FIELD (reads_local), false},
    {"auto-promote", FIELD (auto_promote), true},
    {"resync-rate", FIELD (resync_rate), false},
    {"compress", FIELD (compress), false},
    {"rdma", FIELD (rdma), false},
    {"busy-poll", FIELD (busy_poll), false},
    {"notify", FIELD (notify), false},
};
/* NOLINTEND(bugprone-sizeof-expression) */

#define FIELDS (sizeof fields / sizeof *fields)

bool
tl_config_reloads (const char *key)
{
  for (size_t i = 0; i < FIELDS; i++)
    if (strcmp (fields[i].key, key) == 0)
      return true;
  return strncmp (key, "tls", 3) == 0;
}

bool
tl_text_differs (const char *one, const char *other)
{
  return one && other ? strcmp (one, other) != 0 : one != other;
}

static bool
differs (const struct tl_node_config *a, const struct tl_node_config *b,
         const struct field *field)
{
  size_t i = field->offset / sizeof (char *);

  if (i < STRINGS)
    return tl_text_differs (((const char *const *)a)[i],
                            ((const char *const *)b)[i]);
  return memcmp ((const char *)a + field->offset,
                 (const char *)b + field->offset, field->size) != 0;
}

void
tl_config_take (struct tl_node_config *to, const struct tl_node_config *from,
                bool arbitration)
{
  for (const struct field *at = fields; at < fields + FIELDS; at++)
    if (at->arbitration == arbitration && differs (to, from, at))
      memcpy ((char *)to + at->offset, (const char *)from + at->offset,
              at->size);
}

bool
tl_config_shares (const struct tl_node_config *a,
                  const struct tl_node_config *b)
{
  const char *const *ours = (const char *const *)a;

  for (size_t i = 0; i < STRINGS; i++)
    if (ours[i] && ours[i] == ((const char *const *)b)[i])
      return true;
  return false;
}

void
tl_config_differences (const struct tl_node_config *a,
                       const struct tl_node_config *b,
                       char text[TL_CONFIG_NAMES])
{
  /* Then arbiter= is what the node has made of arbiter-disks=. */
  bool disks =
      (a->arbiter_disks || !a->arbiter) && (b->arbiter_disks || !b->arbiter);
  const char *last = ""; /* a key may have two fields */
  size_t used = 0;

  text[0] = '\0';
  for (const struct field *at = fields; at < fields + FIELDS; at++)
    if (differs (a, b, at) && strcmp (at->key, last) != 0 &&
        !(disks && strcmp (at->key, "arbiter") == 0)) {
      used += (size_t)snprintf (text + used, TL_CONFIG_NAMES - used,
                                "%s%s=", used ? ", " : "", at->key);
      last = at->key;
    }
}
