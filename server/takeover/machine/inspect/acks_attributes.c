/* ACLs and other extended attributes that an fsync does not log.
 *
 * With xattr=dir, each is a file of its own.  The log has its creation without
 * its content, and an empty ACL gives EIO (zpl_xattr_set_dir).  With xattr=sa,
 * only the feature zilsaxattr logs it (zfs_sa_set_xattr).
 */
#include "machine/inspect/acks_search.h"
#include "machine/inspect/findings.h"
#include "lib/line.h"

static bool
has (const struct search *s, const char *dataset, const char *property,
     const char *value)
{
  return strcmp (acks_value (s, dataset, property), value) == 0;
}

/* xattr=on means dir before OpenZFS 2.3. */
static bool
uses_sa (const struct search *s, const char *dataset)
{
  char version[64];

  return has (s, dataset, "xattr", "sa") ||
         (has (s, dataset, "xattr", "on") &&
          host_line (host_path ("/sys/module/zfs/version"), version,
                     sizeof version) &&
          strverscmp (version, "2.3") >= 0);
}

/* POOLS keeps the answers. */
static bool
logs_sa (const char *dataset, json_t *pools)
{
  char pool[POOL_NAME_SIZE];
  struct run run = {.argv = WORDS ("zpool", "get", "-H", "-o", "value",
                                   "feature@zilsaxattr", pool),
                    .limit = ACKS_LIMIT};

  snprintf (pool, sizeof pool, "%.*s", (int)strcspn (dataset, "/"), dataset);
  if (!json_object_get (pools, pool))
    json_object_set_new (
        pools, pool,
        json_boolean (run_one (&run) == 0 &&
                      (strcmp (run.output, "active\n") == 0 ||
                       strcmp (run.output, "enabled\n") == 0)));
  run_clear (&run);
  return status_is_true (pools, pool);
}

/* Samba's shares are told to use sync=always anyway. */
static bool
can_lose (const struct search *s, const char *dataset, json_t *pools)
{
  bool acls = has (s, dataset, "acltype", "posix") ||
              has (s, dataset, "acltype", "posixacl"),
       samba = has (s, dataset, "sharesmb", "on");
  const json_t *item;

  FOR_REQUIRED (s->served, "Samba", item)
    samba |= strcmp (require_text (item, 2), dataset) == 0;
  if (!(acls || samba) || has (s, dataset, "xattr", "off") ||
      has (s, dataset, "readonly", "on"))
    return false;
  return uses_sa (s, dataset) ? !logs_sa (dataset, pools)
                              : acls && !acks_is_always (s, dataset);
}

/* A dataset that would inherit the remedy is not named. */
void
acks_of_attributes (const struct search *s)
{
  json_auto_t *pools = json_object (), *losing = json_object ();
  json_t *value;
  const char *name;

  json_object_foreach (s->datasets, name, value) {
    if (!can_lose (s, name, pools))
      continue;
    json_object_set_new (losing, name, json_true ());
    if (!acks_follows_parent (s, name, "xattr", losing) ||
        !acks_follows_parent (s, name, "sync", losing))
      acks_add (s,
                "the newest files in %s can lose their ACLs and attributes, or "
                "give EIO; run zfs set %s %s",
                name,
                logs_sa (name, pools) ? "xattr=sa" : "xattr=dir sync=always",
                SHELL_WORD (name));
  }
}
