/* What the disk arbiter tells the operator: its failures, and `status`. */
#include "arbiter.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static const struct {
  const char *word, *text;
} states[] = {
    [TL_DISK_SILENT] = {"silent", "no answer in time"},
    [TL_DISK_GOOD] = {"ok", "ok"},
    [TL_DISK_FAILED] = {"failed", NULL},
    [TL_DISK_BLANK] = {"blank", "no arbiter header"},
    [TL_DISK_FOREIGN] = {"foreign", "belongs to another arbiter"},
    [TL_DISK_MISCOUNT] = {"foreign", "initialized for another number of disks"},
    [TL_DISK_DUPLICATE] = {"duplicate", "the same disk as another in the list"},
    [TL_DISK_REPLACED] = {"replaced", "was replaced by another disk"},
    [TL_DISK_REFUSED] = {"failed",
                         "cannot take this ballot; the next may work"},
    [TL_DISK_FORGETFUL] = {"failed", "lost a write that it had confirmed"},
};

static enum tl_disk_state
state_of (const struct disk_run *run, unsigned disk)
{
  enum tl_disk_state state = run->ballot.sights[disk].state;

  return state == TL_DISK_FAILED && run->errors[disk] == ETIME ? TL_DISK_SILENT
                                                               : state;
}

static const char *
text_of (const struct disk_run *run, unsigned disk)
{
  if (state_of (run, disk) != TL_DISK_FAILED)
    return states[state_of (run, disk)].text;
  switch (run->errors[disk]) {
  case EBADE:
    return "reserved by another machine";
  case ENOENT:
    return "missing; for a new partition, run blockdev --rereadpt on its disk";
  case TABLE_MOVED:
    return ARBITER_MOVED;
  case TABLE_DAMAGED:
    return ARBITER_DAMAGED;
  case TABLE_NO_HELPER:
    return "twinlog-unit does not check its table; run systemctl reload on the "
           "node's unit";
  case ENODATA:
    return "smaller than 3 MiB";
  case ESRCH:
    return "its process was killed";
  default:
    return strerror (run->errors[disk]);
  }
}

static bool
has_moved (const struct disk_run *run, unsigned disk)
{
  return state_of (run, disk) == TL_DISK_FAILED &&
         (run->errors[disk] == TABLE_MOVED ||
          run->errors[disk] == TABLE_DAMAGED);
}

static unsigned
count (const struct disk_run *run, enum tl_disk_state state)
{
  unsigned n = 0;

  for (unsigned i = 0; i < run->setup->count; i++)
    n += run->ballot.sights[i].state == state;
  return n;
}

void
report_disks (const struct disk_run *run, char line[ARBITER_LINE])
{
  size_t used = 0;

  line[0] = '\0';
  for (unsigned i = 0; i < run->setup->count; i++) {
    enum tl_disk_state state = run->ballot.sights[i].state;

    if (state != TL_DISK_GOOD && state != TL_DISK_SILENT &&
        run->sockets[i] != -1)
      used += (size_t)snprintf (line + used, ARBITER_LINE - used,
                                "%s%.300s: %.100s", used ? ", " : "",
                                run->setup->disks[i], text_of (run, i));
  }
  if (used == 0)
    snprintf (line, ARBITER_LINE, "they belong to different arbiters");
}

void
report_failure (const struct disk_run *run, enum tl_ballot_next end,
                char line[ARBITER_LINE])
{
  const struct tl_ballot *b = &run->ballot;
  bool blank = count (run, TL_DISK_BLANK) > run->setup->count / 2;
  char disks[ARBITER_LINE];

  report_disks (run, disks);
  if (end == TL_BALLOT_UNWRITABLE || (b->unwritable && run->unwritable[0]))
    snprintf (line, ARBITER_LINE,
              "too few arbiter disks can be written (%.1500s); check the disks",
              run->unwritable[0] ? run->unwritable : disks);
  else if (end == TL_BALLOT_UNREADABLE)
    snprintf (line, ARBITER_LINE,
              "too few arbiter disks can be read (%.1500s); %s%s", disks,
              blank ? "if they are new, run twinlog arbiter init "
                    : "check the disks and arbiter-disks=",
              blank ? run->setup->volume : "");
  else if (end == TL_BALLOT_STRANGER)
    snprintf (line, ARBITER_LINE,
              "the arbiter disks belong to the nodes %s and %s, not to %s; "
              "correct node= or /etc/twinlog-node",
              b->header.node, b->node, b->task.node);
  else if (end == TL_BALLOT_UNPAIRED)
    snprintf (line, ARBITER_LINE,
              "the arbiter disks belong to %s and %s, but the pair is %s and "
              "%s; see \"Starting over\" in twinlog-arbiter(7)",
              b->header.node, b->node[0] ? b->node : b->task.node,
              b->task.view->members[0], b->task.view->members[1]);
  else if (end == TL_BALLOT_TWIN)
    snprintf (line, ARBITER_LINE,
              "another machine writes to the arbiter disks as node %s; give "
              "each machine its own node name, then remove %.1500s",
              b->task.node, run->lock.path);
  else
    snprintf (line, ARBITER_LINE, "the peer asked at the same time; try again");
}

/* NULL for an empty TEXT.  A path need not be UTF-8. */
static json_t *
string (const char *text)
{
  json_t *value = text[0] ? json_string (text) : json_null ();

  return value ? value : json_string ("?");
}

static void
print_json (const struct disk_run *run, bool usable, const char *problem)
{
  const struct tl_ballot *b = &run->ballot;
  json_t *disks = json_array (), *all;

  for (unsigned i = 0; i < run->setup->count; i++) {
    bool good = state_of (run, i) == TL_DISK_GOOD;

    json_array_append_new (
        disks,
        json_pack ("{s:o, s:b, s:s, s:o, s:o*}", "path",
                   string (run->setup->disks[i]), "answers", good, "state",
                   has_moved (run, i) ? "moved"
                                      : states[state_of (run, i)].word,
                   "problem", string (good ? "" : text_of (run, i)),
                   "unchecked", run->unchecked[i] ? json_true () : NULL));
  }
  all = json_pack (
      "{s:s, s:s, s:b, s:i, s:i, s:o, s:[o, o], s:o, s:I, s:b, "
      "s:o}",
      "volume", b->task.volume, "node", b->task.node, "usable", usable, "total",
      run->setup->count, "answering", count (run, TL_DISK_GOOD), "disks", disks,
      "sides", string (b->header.node), string (b->node), "record",
      string (b->value.record), "ballot", (json_int_t)b->value.ballot,
      "settled", b->settled, "problem", string (problem));
  json_dumpf (all, stdout, JSON_INDENT (2));
  putchar ('\n');
  json_decref (all);
}

static void
print_text (const struct disk_run *run)
{
  const struct tl_ballot *b = &run->ballot;

  for (unsigned i = 0; i < run->setup->count; i++)
    printf ("disk:   %s: %s%s\n", run->setup->disks[i], text_of (run, i),
            run->unchecked[i] ? " (its partition table is not checked)" : "");
  if (b->header.set == 0)
    return;
  printf ("sides:  %s, %s\n", b->header.node,
          b->node[0] ? b->node : "(the peer has not written yet)");
  printf ("record: %s%s\n", b->value.record[0] ? b->value.record : "none",
          b->settled ? "" : " (not settled)");
}

int
report_status (const struct setup *setup, bool json)
{
  char problem[ARBITER_LINE] = "", disks[ARBITER_LINE];
  struct disk_run run;
  enum tl_ballot_next end = run_task (
      &run, setup, (struct tl_ballot_task){.verb = TL_BALLOT_STATUS}, NULL);

  report_disks (&run, disks);
  if (end != TL_BALLOT_DONE)
    report_failure (&run, end, problem);
  else if (count (&run, TL_DISK_GOOD) < setup->count)
    snprintf (problem, sizeof problem,
              "only 2 of 3 arbiter disks answer (%.1500s); repair that disk, "
              "or replace it with twinlog arbiter add",
              disks);
  if (json)
    print_json (&run, end == TL_BALLOT_DONE, problem);
  else
    print_text (&run);
  if (end != TL_BALLOT_DONE)
    arbiter_fail ("%s", problem);
  if (problem[0] == '\0')
    return ARBITER_DONE;
  fflush (stdout);
  fprintf (stderr, "%s: %s\n", program_invocation_short_name, problem);
  return ARBITER_DEGRADED;
}
