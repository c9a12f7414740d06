#include "core/survival.h"

#include "unit.h"

#define UP TL_DISK_UPTODATE
#define AWAY TL_DISK_UNKNOWN

static const struct {
  enum tl_disk disk, peer_disk;
  enum tl_link link;
  unsigned members, copies; /* no members: view 0 */
  const char *verdict, *reason, *text;
} cases[] = {
    {UP, UP, TL_LINK_CONNECTED, 2, 2, "yes", "", "a and b both have"},
    {UP, UP, TL_LINK_CONNECTED, 2, 1, "unknown", "changing", "not agreed"},
    {UP, UP, TL_LINK_SYNCSOURCE, 2, 1, "unknown", "changing", "not agreed"},
    {UP, TL_DISK_CONSISTENT, TL_LINK_CONNECTED, 2, 2, "unknown", "changing",
     "not agreed"},
    {UP, AWAY, TL_LINK_CONNECTING, 2, 1, "unknown", "disconnected", "b is not"},
    {TL_DISK_CONSISTENT, AWAY, TL_LINK_CONNECTING, 2, 1, "unknown",
     "disconnected", "b is not"},
    {UP, AWAY, TL_LINK_CONNECTING, 1, 1, "no", "one-copy", "a has the only"},
    {UP, AWAY, TL_LINK_STANDALONE, 1, 1, "no", "split-brain", "different"},
    {UP, TL_DISK_INCONSISTENT, TL_LINK_SYNCSOURCE, 1, 1, "no", "resync",
     "b has no copy"},
    {TL_DISK_INCONSISTENT, UP, TL_LINK_SYNCTARGET, 1, 1, "no", "resync",
     "a has no copy"},
    {UP, TL_DISK_EMPTY, TL_LINK_CONNECTED, 2, 1, "no", "one-copy", "b has no"},
    {TL_DISK_OUTDATED, AWAY, TL_LINK_CONNECTING, 1, 0, "no", "one-copy",
     "a has no"},
    {TL_DISK_RESTORED, TL_DISK_RESTORED, TL_LINK_CONNECTED, 2, 0, "no",
     "no-copy", "neither"},
    {TL_DISK_EMPTY, TL_DISK_EMPTY, TL_LINK_CONNECTED, 0, 0, "no", "not-created",
     "on a"},
    {TL_DISK_EMPTY, UP, TL_LINK_CONNECTED, 0, 1, "no", "one-copy", "a has no"},
};

START_TEST (each_state_has_its_verdict)
{
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct tl_status status = {
        .disk = cases[i].disk,
        .peer = "b",
        .peer_disk = cases[i].peer_disk,
        .peer_known = cases[i].peer_disk != AWAY,
        .link = cases[i].link,
        .view = {.number = cases[i].members, .n_members = cases[i].members},
        .copies = cases[i].copies};
    struct tl_survival is = tl_survival (&status, "a");

    ck_assert_msg (strcmp (is.verdict, cases[i].verdict) == 0 &&
                       strcmp (is.reason, cases[i].reason) == 0 &&
                       strstr (is.text, cases[i].text),
                   "case %zu: %s, %s, %s", i, is.verdict, is.reason, is.text);
    status.mark.kind = TL_MARK_DRAINED; /* which may be outdated */
    ck_assert_str_eq (tl_survival (&status, "a").verdict,
                      !is.reason[0] || status.link == TL_LINK_STANDALONE
                          ? is.verdict
                          : "unknown");
    status.drained = true;
    ck_assert_str_eq (tl_survival (&status, "a").verdict,
                      status.link == TL_LINK_STANDALONE ? "no" : "yes");
  }
}
END_TEST

UNIT_MAIN ("survival", each_state_has_its_verdict)
