/* Which member is asked, and when another one is.
 *
 * A cheap probe first finds a member that has a quorum.  Only that member gets
 * the password, whose check costs etcd much CPU time, and the transaction.  So
 * a member that is frozen or cut off delays a command only briefly, and leaves
 * no swap in doubt.
 */
#include "etcd.h"

#include "lib/fields.h"

#include <string.h>

#define STAGGER 100 /* ms between the probes of two members */
#define PAUSE 100   /* ms before a busy member is probed again */

struct asking {
  struct etcd_task *task;
  const struct etcd_config *config;
  struct etcd_member members[ETCD_ENDPOINTS];
  unsigned count, next; /* next: whom to probe first */
  int64_t until;
  int64_t patience; /* for one request after the probe */
  unsigned sends;   /* of the transaction */
};

static bool
has_quorum (const struct etcd_member *member)
{
  return member->state == ETCD_ANSWERED || member->state == ETCD_DENIED;
}

/* Begin one probe; false if no member is ready for it. */
static bool
probe_next (struct asking *a, int64_t now)
{
  for (unsigned i = 0; i < a->count; i++) {
    struct etcd_member *member = &a->members[a->next++ % a->count];

    if (member->state == ETCD_IDLE ||
        (member->state == ETCD_BUSY && now >= member->ended + PAUSE)) {
      etcd_post (member, "/v3/kv/range", etcd_probe (a->task), NULL);
      return true;
    }
  }
  return false;
}

/* The first member to answer a probe; NULL if all have failed, or at the end of
 * the time.
 */
static struct etcd_member *
find_member (struct asking *a)
{
  int64_t probed = 0;

  for (int64_t now; (now = clock_since_boot ()) < a->until;) {
    unsigned waiting = 0, failed = 0;

    for (unsigned i = 0; i < a->count; i++) {
      if (has_quorum (&a->members[i]))
        return &a->members[i];
      waiting += a->members[i].state == ETCD_WAITING;
      failed += a->members[i].state == ETCD_FAILED;
    }
    if (failed == a->count)
      break;
    if ((waiting == 0 || now >= probed + STAGGER) && probe_next (a, now))
      probed = now;
    etcd_wait (earlier (now + STAGGER, a->until));
  }
  return NULL;
}

static bool
call (struct asking *a, struct etcd_member *member, const char *path,
      json_t *request, const char *token)
{
  int64_t until = earlier (clock_since_boot () + a->patience, a->until);

  etcd_post (member, path, request, token);
  while (member->state == ETCD_WAITING && clock_since_boot () < until)
    etcd_wait (until);
  if (member->state == ETCD_WAITING) {
    etcd_cancel (member);
    etcd_blame (member, ETCD_BUSY, "no answer in time");
  }
  return member->state == ETCD_ANSWERED;
}

/* MEMBER has answered its probe, or has denied it if etcd wants a user. */
static bool
transact (struct asking *a, struct etcd_member *member)
{
  const char *token = NULL;
  json_t *request;
  bool answered;

  if (member->state == ETCD_DENIED) {
    if (!a->config->user ||
        !call (a, member, "/v3/auth/authenticate",
               json_pack ("{s:s,s:s}", "name", a->config->user, "password",
                          a->config->password),
               NULL))
      return false;
    token = string_in (member->answer, "token");
  }
  request = etcd_transaction (a->task, member);
  if (!request)
    return false;
  answered = call (a, member, "/v3/kv/txn", request, token);
  a->sends += member->sends;
  return answered && etcd_take_answer (a->task, member);
}

/* If a member has a quorum, the time ran out after its probe.  A probe names no
 * user, so its denial says nothing about the password.
 */
static const char *
reason (const struct etcd_member *member)
{
  return member->reason[0] && !has_quorum (member) ? member->reason
                                                   : "no answer in time";
}

static void
append (char line[ARBITER_LINE], const char *one, const char *two)
{
  size_t used = strlen (line);

  snprintf (line + used, ARBITER_LINE - used, "%s%s", one, two);
}

/* Each reason once, with its members: a node shows only the first part. */
static void
explain (const struct asking *a, char line[ARBITER_LINE])
{
  bool told[ETCD_ENDPOINTS] = {false};

  line[0] = '\0';
  for (unsigned i = 0; i < a->count; i++) {
    if (told[i])
      continue;
    append (line, i > 0 ? "; " : "", reason (&a->members[i]));
    for (unsigned j = i; j < a->count && a->count > 1; j++)
      if (strcmp (reason (&a->members[i]), reason (&a->members[j])) == 0) {
        append (line, j == i ? " (" : ", ",
                strstr (a->members[j].endpoint, "//") + 2);
        told[j] = true;
      }
    append (line, a->count > 1 ? ")" : "", "");
  }
}

/* A swap that was sent more than once may have won the first time.  If the
 * record is neither OLD nor NEW by now, nobody can tell.
 */
static int
outcome (const struct asking *a, char line[ARBITER_LINE])
{
  const struct etcd_task *task = a->task;

  if (!task->wanted || task->swapped)
    return ARBITER_DONE;
  if (a->sends <= 1)
    return ARBITER_LOST;
  if (strcmp (task->record, task->wanted) == 0)
    return ARBITER_DONE;
  snprintf (line, ARBITER_LINE,
            "a swap was not answered, and its repetition lost; ask again");
  return ARBITER_UNKNOWN;
}

int
etcd_ask (struct etcd_task *task, const struct etcd_config *config,
          unsigned first, unsigned count, int64_t timeout,
          char line[ARBITER_LINE])
{
  static struct asking a;
  struct etcd_member *member;
  int status = ARBITER_UNKNOWN;

  /* The random start spreads the load of many volumes. */
  a = (struct asking){.task = task,
                      .config = config,
                      .count = count,
                      .next = (unsigned)(arbiter_random () % count),
                      .until = clock_since_boot () + timeout,
                      .patience = timeout / 2};
  for (unsigned i = 0; i < count; i++)
    etcd_open (&a.members[i], config, config->endpoints[first + i]);
  while ((member = find_member (&a)) != NULL) {
    if (transact (&a, member) || member->state == ETCD_DENIED)
      break;
    a.next = (unsigned)(member - a.members) + 1;
  }
  if (!member)
    explain (&a, line);
  else if (member->state == ETCD_DENIED) /* as every member would */
    snprintf (line, ARBITER_LINE, "%s", member->reason);
  else
    status = outcome (&a, line);
  for (unsigned i = 0; i < count; i++)
    etcd_close (&a.members[i]);
  return status;
}
