/* A record as a key of etcd.  The gateway has keys and values in base64 and
 * 64-bit numbers as strings, and omits whatever is false or empty.
 */
#include "etcd.h"

#include "lib/fields.h"

#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static gnutls_datum_t
datum (const char *text)
{
  return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen (text)};
}

static json_t *
encode (const char *text)
{
  gnutls_datum_t plain = datum (text), coded;
  json_t *string;

  if (gnutls_base64_encode2 (&plain, &coded) != 0)
    arbiter_fail ("out of memory");
  string = json_stringn ((const char *)coded.data, coded.size);
  gnutls_free (coded.data);
  return string;
}

static bool
decode (const char *text, char record[TL_BALLOT_RECORD])
{
  gnutls_datum_t coded = datum (text), plain;
  bool fits;

  if (gnutls_base64_decode2 (&coded, &plain) != 0)
    return false;
  fits = plain.size < TL_BALLOT_RECORD && !memchr (plain.data, 0, plain.size);
  if (fits)
    snprintf (record, TL_BALLOT_RECORD, "%.*s", (int)plain.size, plain.data);
  gnutls_free (plain.data);
  return fits && tl_ballot_record_valid (record);
}

/* 0: ANSWER names none. */
static uint64_t
cluster_of (const json_t *answer)
{
  const char *text =
      string_in (json_object_get (answer, "header"), "cluster_id");

  return text ? strtoull (text, NULL, 10) : 0;
}

/* etcd checks the quorum for a read before it checks the user. */
json_t *
etcd_probe (const struct etcd_task *task)
{
  return json_pack ("{s:o,s:b}", "key", encode (task->prefix), "count_only", 1);
}

static json_t *
condition (const struct etcd_task *task)
{
  if (task->old && strcmp (task->old, "none") != 0)
    return json_pack ("{s:o,s:s,s:s,s:o}", "key", encode (task->key), "target",
                      "VALUE", "result", "EQUAL", "value", encode (task->old));
  /* A missing key has version 0, and no key has less. */
  return json_pack ("{s:o,s:s,s:s,s:s}", "key", encode (task->key), "target",
                    "VERSION", "result", task->old ? "EQUAL" : "LESS",
                    "version", "0");
}

/* A read is a swap whose condition is never true.  The put makes etcd order it
 * in its Raft log: some versions return stale data to a plain linearizable read
 * after a member has been paused.  It also makes a read fail whenever a swap
 * would, for lack of permission or space, so that a node warns in time.
 */
json_t *
etcd_transaction (struct etcd_task *task, struct etcd_member *member)
{
  json_t *put;

  task->cluster = cluster_of (member->answer);
  if (task->cluster == 0) {
    etcd_blame (member, ETCD_FAILED, "the answer is not from etcd");
    return NULL;
  }
  /* A snapshot that is restored into a new cluster has no record under this
   * key, instead of a record that may be out of date.
   */
  snprintf (task->key, sizeof task->key, "%s%s/%" PRIx64, task->prefix,
            task->volume, task->cluster);
  put = task->wanted ? json_pack ("{s:o}", "value", encode (task->wanted))
                     : json_pack ("{s:b}", "ignore_value", 1);
  json_object_set_new (put, "key", encode (task->key));
  return json_pack ("{s:[o],s:[{s:o}],s:[{s:{s:o}}]}", "compare",
                    condition (task), "success", "request_put", put, "failure",
                    "request_range", "key", encode (task->key));
}

bool
etcd_take_answer (struct etcd_task *task, struct etcd_member *member)
{
  const json_t *answer = member->answer, *response, *found;
  const char *value;

  task->swapped = status_is_true (answer, "succeeded");
  task->record[0] = '\0';
  response = json_object_get (
      json_array_get (json_object_get (answer, "responses"), 0),
      task->swapped ? "response_put" : "response_range");
  if (cluster_of (answer) != task->cluster || !json_is_object (response) ||
      (task->swapped && !task->wanted)) {
    etcd_blame (member, ETCD_FAILED, "the answer does not fit the request");
    return false;
  }
  found = json_array_get (json_object_get (response, "kvs"), 0);
  value = string_in (found, "value");
  if (found && !(value && decode (value, task->record))) {
    etcd_blame (member, ETCD_FAILED,
                "the value of %s is not a record; delete the key, and run "
                "twinlog arbiter seed",
                task->key);
    return false;
  }
  return true;
}
