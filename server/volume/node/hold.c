#include "node/shared.h"
#include "node/fs_probe.h"

#include "core/node_facts.h"
#include "lib/fields.h"

#include <string.h>

/* Microseconds: the shortest deadline, so that no request expires on the
 * strength of a probe from before it began.
 */
#define RECENT 200000

static void
tell_core (struct tl_node *node)
{
  struct tl_hold_facts *old = &node->holding.facts;
  struct tl_hold_facts facts = tl_hold_facts_of (&node->config);

  facts.content = node->holding.content;
  facts.peer = node->holding.peer;
  if (facts.content == old->content && facts.own == old->own &&
      facts.peer == old->peer && facts.explicit_error == old->explicit_error &&
      facts.spool_freezes == old->spool_freezes)
    return;
  *old = facts;
  tl_core_hold_facts (node->core, &facts);
  node->wake = 0;
  tl_poke (node);
}

void
tl_hold_peer (struct tl_node *node, const json_t *parameters)
{
  const char *takeover = string_in (parameters, "takeover");

  node->holding.peer =
      tl_automation_of (takeover && strcmp (takeover, "off") != 0,
                        status_is_true (parameters, "auto-promote"),
                        string_in (parameters, "notify"));
  tell_core (node);
}

static void
read_store (void *store, uint64_t offset, size_t length, void *bytes)
{
  tl_store_read (store, offset, length, bytes);
}

void
tl_hold_probe (struct tl_node *node)
{
  struct tl_holding *holding = &node->holding;

  if (node->over)
    return;
  holding->probed = tl_now ();
  /* A resync may clear the store under the clients of a superseded node. */
  if (!node->clients || !tl_core_withholds (node->core, holding->probed))
    holding->content =
        tl_fs_content (read_store, node->store, node->config.size);
  tell_core (node);
}

void
tl_hold_update (struct tl_node *node)
{
  if (node->clients && tl_now () >= node->holding.probed + RECENT)
    tl_hold_probe (node);
  else
    tell_core (node);
}

void
tl_hold_look (struct tl_node *node)
{
  struct tl_status status;
  bool stranded, waits;

  tl_lock (node);
  tl_hold_update (node);
  tl_core_status (node->core, tl_now (), &status);
  waits = tl_hold_waits (tl_core_hold (node->core));
  stranded = node->clients && status.role != TL_PRIMARY &&
             tl_core_withholds (node->core, tl_now ());
  tl_unlock (node);
  if (stranded)
    tl_trouble (node, TL_AT_HELD,
                "this node is no longer primary, and its clients' requests "
                "wait because the peer may take over: see \"The pool is "
                "blocked\" in twinlog-recovery(7)");
  else
    tl_trouble_over (node, TL_AT_HELD, "no client waits for a takeover now");
  tl_plain_look (node, waits);
}

enum tl_withheld
tl_node_withholds (struct tl_node *node)
{
  enum tl_withheld withheld = TL_WITHHELD_NOT;

  tl_lock (node);
  if (tl_core_withholds (node->core, tl_now ()))
    withheld = node->over ? TL_WITHHELD_UNTIL_EXIT : TL_WITHHELD_FOR_NOW;
  tl_unlock (node);
  return withheld;
}
