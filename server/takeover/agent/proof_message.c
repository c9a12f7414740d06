/* A round as JSON: for the peer, and as a result for people. */
#include "agent/watcher.h"

/* ---- In a report ---- */

static json_t *
round_json (const struct round *round)
{
  const struct tl_proof_round *is = &round->is;
  json_t *paths = json_array ();

  for (unsigned i = 0; i < is->n_paths; i++)
    json_array_append_new (
        paths, json_pack ("[o, i, i, o]", tl_json_string (round->paths[i].name),
                          (int)is->paths[i].control, (int)is->paths[i].trial,
                          tl_json_string (round->paths[i].why)));
  return json_pack ("[o, o, o, o, b, i, i, b, o, o, o]",
                    tl_decimal_json (is->id), tl_decimal_json (is->view),
                    tl_decimal_json (is->pool), tl_decimal_json (is->disk),
                    is->optional, (int)is->step, (int)is->outcome,
                    round->unrecorded, tl_json_string (round->why), paths,
                    tl_decimal_json (is->joined_at));
}

void
proof_report (const struct watcher *w, struct report_draft *draft)
{
  const struct prover *p = &w->prover;

  if (p->request)
    report_found (draft, TL_FINDING_BUSY, "%s", "");
  draft->is.proof_version = TL_PROOF_VERSION;
  if (p->round.is.id)
    draft->is.proof_round = round_json (&p->round);
}

/* Can the agent of this REPORT take part? */
static bool
proof_is_spoken (const struct tl_agent_report *report)
{
  return report->proof_version == TL_PROOF_VERSION;
}

static bool
read_paths (const json_t *paths, struct round *round)
{
  json_t *path;
  size_t i;

  json_array_foreach (paths, i, path) {
    const char *name, *why;
    int control, trial;

    if (i == TL_PROOF_PATHS ||
        json_unpack (path, "[s, i, i, s]", &name, &control, &trial, &why) != 0)
      return false;
    round->is.paths[round->is.n_paths++] =
        (struct tl_proof_path){(enum tl_result)control, (enum tl_result)trial};
    snprintf (round->paths[i].name, BLOCK_NAME_SIZE, "%s", name);
    snprintf (round->paths[i].why, TRIAL_WHY, "%s", why);
  }
  return true;
}

void
proof_of_report (const struct tl_agent_report *report, struct round *round)
{
  json_t *id, *view, *pool, *disk, *paths, *joined_at;
  int optional, step, outcome, unrecorded;
  const char *why;

  *round = (struct round){0};
  if (!proof_is_spoken (report) ||
      json_unpack (report->proof_round, "[o, o, o, o, b, i, i, b, s, o, o]",
                   &id, &view, &pool, &disk, &optional, &step, &outcome,
                   &unrecorded, &why, &paths, &joined_at) != 0 ||
      (unsigned)step > TL_PROOF_END || (unsigned)outcome >= TL_PROOF_OUTCOMES)
    return;
  round->is =
      (struct tl_proof_round){.id = report_number_of (id),
                              .joined_at = report_number_of (joined_at),
                              .view = report_number_of (view),
                              .pool = report_number_of (pool),
                              .disk = report_number_of (disk),
                              .optional = optional,
                              .step = (enum tl_proof_step)step,
                              .outcome = (enum tl_proof_outcome)outcome};
  round->unrecorded = unrecorded;
  snprintf (round->why, DISK_WHY, "%s", why);
  if (!read_paths (paths, round))
    *round = (struct round){0};
}

/* ---- For people ---- */

static const struct {
  const char *word, *what, *remedy;
} outcomes[TL_PROOF_OUTCOMES] = {
    [TL_PROOF_OPEN] = {"not-tried", "no write was tried under a reservation"},
    [TL_PROOF_PROVEN] = {"write-refused", "the standby's write was refused"},
    [TL_PROOF_NOT_SHARED] = {"not-shared",
                             "the standby lacks this optional disk"},
    [TL_PROOF_WRITE_ACCEPTED] =
        {"write-accepted",
         "the standby's write was accepted despite the reservation"},
    [TL_PROOF_COMMAND_IGNORED] = {"command-ignored",
                                  "an accepted command had no effect"},
    [TL_PROOF_MISSING] = {"disk-missing", "the disk was not found",
                          "check its cable, or replace it"},
    [TL_PROOF_NOT_RESERVED] = {"not-reserved",
                               "the serving machine has not reserved the disk",
                               "see twinlog check"},
    [TL_PROOF_HAS_KEY] =
        {"has-key", "the disk has a key of neither machine",
         "see \"Clearing a reservation\" in twinlog-recovery(7)"},
    [TL_PROOF_COMMAND_FAILED] = {"command-failed", "a command failed"},
    [TL_PROOF_PATH_UNREGISTERED] = {"path-unregistered",
                                    "a path of the serving machine has no key",
                                    "repair that path"},
    [TL_PROOF_PATH_FAILED] = {"path-failed", "a path of the standby failed",
                              "repair that path"},
};

static json_t *
describe (enum tl_proof_outcome outcome, const char *why)
{
  static const char *const results[] = {
      [TL_YES] = "proven", [TL_NO] = "failed", [TL_UNKNOWN] = "unproven"};
  const char *remedy = outcomes[outcome].remedy;
  char text[2 * DISK_WHY];

  snprintf (text, sizeof text, "%s%s%s%s%s%s", outcomes[outcome].what,
            why[0] ? " (" : "", why, why[0] ? ")" : "", remedy ? "; " : "",
            remedy ?: "");
  return json_pack (
      "{s:s, s:s, s:o}", "result",
      outcome == TL_PROOF_NOT_SHARED ? "skipped"
                                     : results[tl_proof_fences (outcome)],
      "reason", outcomes[outcome].word, "text", tl_json_string (text));
}

json_t *
proof_result (const struct round *round, const char *pool,
              const struct disk *disk)
{
  json_t *result = describe (round->is.outcome, round->why);
  json_t *paths = json_array ();

  for (unsigned i = 0; i < round->is.n_paths; i++) {
    const char *why = round->paths[i].why;
    bool tried = round->is.paths[i].trial != TL_RESULT_FAILED || why[0];
    json_t *path = describe (
        tried ? tl_proof_of_path (round->is.paths[i]) : TL_PROOF_OPEN, why);

    json_object_set_new (path, "device", tl_json_string (round->paths[i].name));
    json_array_append_new (paths, path);
  }
  json_object_update_new (
      result, json_pack ("{s:o, s:o, s:o, s:o}", "pool", tl_json_string (pool),
                         "guid", tl_decimal_json (disk->guid), "device",
                         tl_json_string (disk->whole), "paths", paths));
  return result;
}

const char *
proof_objection_text (enum tl_proof_objection objection)
{
  static const char *const texts[] = {
      [TL_PROOF_ALLOWED] = NULL,
      [TL_PROOF_NO_RESERVATIONS] =
          "only takeover=on uses reservations; to test a power command, see "
          "twinlog-guide(7)",
      [TL_PROOF_NO_PAIR] =
          "both nodes must be connected and UpToDate; see twinlog status",
      [TL_PROOF_WRONG_ROLE] =
          "this machine does not serve; run this on the serving machine",
      [TL_PROOF_NO_PEER_AGENT] =
          "twinlog-pools does not report on the standby; start it there",
      [TL_PROOF_POOLS_MOVE] = "the pools are moving or are not served; run "
                              "this again when twinlog check passes",
      [TL_PROOF_INTERRUPTED] =
          "the standby has restarted or left the proof; run this again"};

  return texts[objection];
}

const char *
proof_refusal (const struct node_status *status)
{
  struct tl_takeover t = {.node = status->facts, .fence = status->fence};
  enum tl_proof_objection objection = tl_proof_objection (&t, true);

  if (!status->answers)
    return "the node does not answer; run this as root on the serving machine";
  if (objection != TL_PROOF_NO_PEER_AGENT || /* T has no report */
      status->peer.age >= TL_REPORT_VALID)
    return proof_objection_text (objection);
  if (status->own.age >= TL_REPORT_VALID)
    return "twinlog-pools does not report on this machine; start it";
  if (!proof_is_spoken (&status->own) || !proof_is_spoken (&status->peer))
    return "a machine runs twinlog-pools of another release; upgrade both "
           "machines, and restart each while it is the standby";
  return NULL;
}
