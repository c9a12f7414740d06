/* When the node asks the arbiter, and what the answer means.  It asks for each
 * compare-and-swap that the core wants; and to read, when the core compares
 * arbiters, at the start and about once a minute: an arbiter that cannot be
 * read is then known long before it is needed.  arbiter_command.c runs the
 * command.
 */
#include "core/line.h"
#include "node/shared.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define LIMIT_MOST 10000000 /* microseconds */

static void unknown (struct tl_arbiter *arbiter, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

static void
unknown (struct tl_arbiter *arbiter, const char *format, ...)
{
  va_list arguments;

  arbiter->result = TL_ANSWER_UNKNOWN;
  va_start (arguments, format);
  vsnprintf (arbiter->reason, sizeof arbiter->reason, format, arguments);
  va_end (arguments);
  tl_one_line (arbiter->reason);
}

static const char *
skip_blanks (const char *text)
{
  while (isspace ((unsigned char)*text))
    text++;
  return text;
}

/* What stands is on the standard output. */
static void
read_record (struct tl_arbiter *arbiter, const struct tl_output *out)
{
  if (strlen (out->text) != out->filled || out->overflow)
    unknown (arbiter, "the arbiter printed an invalid record");
  else if (!*skip_blanks (out->text)) {
    arbiter->result = TL_ANSWER_LOST;
    arbiter->known = false;
  } else if (tl_view_parse (out->text, &arbiter->uuid, &arbiter->view) == 0) {
    arbiter->result = TL_ANSWER_LOST;
    arbiter->known = true;
  } else
    unknown (arbiter, "the arbiter printed an invalid record");
}

static void
judge (struct tl_arbiter *arbiter, const struct tl_said *said)
{
  const char *err = skip_blanks (said->err.text);
  int status = said->status;

  if (WIFEXITED (status) && WEXITSTATUS (status) == (arbiter->reading ? 0 : 1))
    read_record (arbiter, &said->out);
  else if (WIFEXITED (status) && WEXITSTATUS (status) == 0)
    arbiter->result = TL_ANSWER_DONE;
  else if (*err)
    unknown (arbiter, "%.*s", (int)strcspn (err, "\r\n"), err);
  else if (WIFEXITED (status))
    unknown (arbiter, "the arbiter exited with status %d",
             WEXITSTATUS (status));
  else
    unknown (arbiter, "the arbiter was killed by signal %d", WTERMSIG (status));
}

/* False: the record is the expected view, but was renewed meanwhile. */
static bool
ask_once (struct tl_arbiter *arbiter, const char *command, const char *volume,
          uint64_t limit)
{
  char before[TL_VIEW_TEXT] = "none", after[TL_VIEW_TEXT], verb[5] = "cas";
  char name[TL_NAME_SIZE];
  char *words[4] = {verb, name, before, after};
  struct tl_said said = {0};
  struct tl_view old = arbiter->asking.before, new = arbiter->asking.after;

  if (tl_view_equal (&old, &arbiter->last))
    old = arbiter->last;
  if (tl_view_equal (&old, &new) && tl_view_marked (&old)) {
    new = old;
    new.mark.renewals += arbiter->asking.renews;
  }
  snprintf (name, sizeof name, "%s", volume);
  if (!arbiter->asking.create)
    tl_view_format (&arbiter->asking.uuid, &old, before);
  tl_view_format (&arbiter->asking.uuid, &new, after);
  if (arbiter->reading) {
    strcpy (verb, "read");
    words[2] = NULL;
  }
  if (tl_arbiter_command (arbiter, command, words, limit, &said) == 0)
    judge (arbiter, &said);
  else
    arbiter->result = TL_ANSWER_UNKNOWN;
  if (arbiter->result == TL_ANSWER_DONE)
    arbiter->last = new;
  if (arbiter->result != TL_ANSWER_LOST || !arbiter->known)
    return true;
  arbiter->last = arbiter->view;
  return arbiter->reading || !tl_view_equal (&old, &arbiter->view) ||
         (old.mark.renewals == arbiter->view.mark.renewals &&
          old.mark.kind == arbiter->view.mark.kind);
}

void
tl_arbiter_run (struct tl_arbiter *arbiter, const char *command,
                const char *volume, uint64_t limit)
{
  const struct tl_ask *ask = &arbiter->asking;
  /* W5: a successor yields to a renewal. */
  bool yields = !tl_view_has (&ask->before, ask->after.primary);

  for (unsigned tries = yields ? 1 : 2; tries > 0; tries--)
    if (ask_once (arbiter, command, volume, limit))
      return;
  unknown (arbiter, "the peer has just renewed the record");
}

/* The next command is that of CONFIG. */
static void
aim (struct tl_arbiter *arbiter, const struct tl_node_config *config)
{
  arbiter->limit = config->arbiter_timeout;
  if (arbiter->limit == 0)
    arbiter->limit =
        config->deadline < LIMIT_MOST ? config->deadline : LIMIT_MOST;
  arbiter->node = config->node;
  arbiter->command = config->arbiter;
}

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_arbiter *arbiter = &node->arbiter;

  if (arbiter->command)
    tl_arbiter_run (arbiter, arbiter->command, node->config.volume,
                    arbiter->limit);
  else
    unknown (arbiter, "a reload has removed it");
}

/* When to see again whether it can be read: the loop looks every second. */
#define NEXT_TRY 900000 /* microseconds */

/* ... and when, if it could be. */
static uint64_t
next_look (const struct tl_node_config *config)
{
  uint64_t timeout = config->arbiter_timeout;

  return tl_now () +
         6 * (timeout && timeout < LIMIT_MOST ? timeout : LIMIT_MOST);
}

/* Why the answer shows an arbiter that is of no use to this node; or "". */
static const char *
failure (const struct tl_arbiter *arbiter)
{
  const struct tl_ask *ask = &arbiter->asking;

  if (arbiter->result == TL_ANSWER_UNKNOWN)
    return arbiter->reason;
  if (arbiter->result == TL_ANSWER_DONE || ask->create)
    return "";
  if (!arbiter->known)
    return "it has no record of this volume";
  if (!tl_uuid_equal (&arbiter->uuid, &ask->uuid))
    return "its record is of another volume";
  return arbiter->view.number < ask->before.number
             ? "its record is older than the view of this node"
             : "";
}

/* For the status only. */
static void
remember (struct tl_arbiter *arbiter)
{
  arbiter->asked = true;
  snprintf (arbiter->failure, sizeof arbiter->failure, "%s", failure (arbiter));
}

/* The record was read, and EVENT has it.  No view is agreed by a read. */
static void
tried (struct tl_node *node, struct tl_event *event)
{
  struct tl_arbiter *arbiter = &node->arbiter;
  bool fails = arbiter->result == TL_ANSWER_UNKNOWN;

  tl_lock (node);
  tl_reload_settle (node);
  if (!arbiter->wanted && !node->over && !arbiter->outdated) {
    char *trouble = node->trouble[TL_AT_ARBITER];
    bool failed = trouble[0];

    trouble[0] = 0;
    if (fails)
      snprintf (trouble, TL_TROUBLE, "arbiter: %s", arbiter->reason);
    if (fails && !failed)
      tl_log_add (node, true, "%s", trouble);
    else if (!fails && failed)
      tl_log_add (node, false, "the arbiter answers");
    remember (arbiter);
    arbiter->try_at =
        arbiter->failure[0] ? tl_now () + NEXT_TRY : next_look (&node->config);
    tl_step (node, event);
  }
  tl_send_and_unlock (node);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_arbiter *arbiter = &node->arbiter;
  struct tl_event event = {.type = TL_EV_READ};

  arbiter->busy = false;
  event.answer.result = arbiter->result;
  event.answer.known = arbiter->known;
  event.answer.uuid = arbiter->uuid;
  event.answer.view = arbiter->view;
  event.answer.reason = arbiter->reason;
  if (arbiter->reading) {
    tried (node, &event);
    tl_turn (node);
    return;
  }
  tl_lock (node);
  tl_reload_settle (node);
  if (!arbiter->outdated) {
    remember (arbiter);
    arbiter->try_at = next_look (&node->config);
  }
  /* While the record is wrong, probes may leave no time for a read. */
  if (arbiter->result == TL_ANSWER_LOST)
    tl_step (node, &event);
  event.type = TL_EV_ANSWER;
  tl_step (node, &event);
  tl_send_and_unlock (node);
  tl_turn (node);
}

void
tl_arbiter_turn (struct tl_node *node)
{
  struct tl_arbiter *arbiter = &node->arbiter;
  bool start_one = false, wanted;

  tl_lock (node);
  tl_reload_settle (node); /* the core may ask a new one already */
  wanted = arbiter->wanted && !node->over;
  if (arbiter->busy) {
    tl_unlock (node);
    /* What the core asks does not wait for a trial. */
    if ((wanted && arbiter->reading) || arbiter->outdated)
      tl_arbiter_kill (arbiter);
    return;
  }
  arbiter->read_due = false;
  if (wanted) {
    arbiter->wanted--;
    arbiter->asking = arbiter->ask;
    node->trouble[TL_AT_ARBITER][0] = 0;
    start_one = true;
  } else if (node->config.arbiter && !node->over &&
             (tl_now () >= arbiter->try_at ||
              tl_core_wants_read (node->core))) {
    struct tl_status status;

    /* The record must not be behind the view that was stored before. */
    tl_core_status (node->core, tl_now (), &status);
    arbiter->asking = (struct tl_ask){.create = status.view.number == 0,
                                      .uuid = status.uuid,
                                      .before = status.view};
    start_one = true;
  }
  if (start_one)
    tl_core_read_begins (node->core);
  tl_unlock (node);
  if (!start_one)
    return;
  aim (arbiter, &node->config);
  arbiter->reading = !wanted;
  arbiter->known = arbiter->outdated = false;
  arbiter->unwanted = false; /* no work runs */
  arbiter->reason[0] = 0;
  arbiter->work.data = node;
  arbiter->busy = uv_queue_work (&node->loop, &arbiter->work, run, after) == 0;
}

void
tl_arbiter_forget (struct tl_node *node)
{
  struct tl_arbiter *arbiter = &node->arbiter;

  arbiter->outdated = true;
  arbiter->asked = false;
  arbiter->try_at = 0;
  node->trouble[TL_AT_ARBITER][0] = 0;
}

int
tl_arbiter_check (const struct tl_node_config *config, struct tl_change *change,
                  char *error, size_t error_size)
{
  struct tl_arbiter arbiter = {.reading = true};

  pthread_mutex_init (&arbiter.child_lock, NULL);
  aim (&arbiter, config);
  tl_arbiter_run (&arbiter, arbiter.command, config->volume, arbiter.limit);
  pthread_mutex_destroy (&arbiter.child_lock);
  if (change) {
    change->known = arbiter.known;
    change->uuid = arbiter.uuid;
    change->view = arbiter.view;
  }
  if (arbiter.result != TL_ANSWER_UNKNOWN)
    return 0;
  snprintf (error, error_size, "%s=%s: %s",
            config->arbiter_disks ? "arbiter-disks" : "arbiter",
            config->arbiter_disks ? config->arbiter_disks : config->arbiter,
            arbiter.reason);
  return -1;
}
