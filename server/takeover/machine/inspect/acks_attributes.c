/* Modes, ACLs and other extended attributes that a commit does not log.
 *
 * nfsd answers SETXATTR, REMOVEXATTR and NFSv3's SETACL without a commit, and
 * with xattr=dir no commit includes the attribute's content
 * (zpl_xattr_set_dir). So these need sync=always.  xattr=sa is logged only with
 * the pool feature zilsaxattr, and then an empty value or a removal can end the
 * replay of the dataset (zfs_replay_setsaxattr).
 */
#include "machine/inspect/acks_search.h"
#include "machine/inspect/require.h"
#include "lib/line.h"
#include "serve/exports.h"
#include "serve/serve.h"

static bool
has (const struct search *s, const char *dataset, const char *property,
     const char *value)
{
  return strcmp (acks_value (s, dataset, property), value) == 0;
}

static bool
is_writable (const struct search *s, const char *dataset)
{
  return has (s, dataset, "type", "filesystem") &&
         !has (s, dataset, "readonly", "on");
}

/* xattr=off does not turn them off. */
static bool
takes_acls (const struct search *s, const char *dataset)
{
  return is_writable (s, dataset) && (has (s, dataset, "acltype", "posix") ||
                                      has (s, dataset, "acltype", "posixacl"));
}

/* ---- NFS ---- */

/* The file systems that a client may change, and expects commits of. */
static json_t *
exported (const struct search *s)
{
  json_auto_t *exports = exports_by_real_path (), *directories = json_object ();
  json_t *clients, *value;
  const char *directory, *client;

  exports_read (serve_nfs_table ("etab"), exports);
  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, client, value) {
      const char *options = json_string_value (value);

      if (strstr (options, ",rw,") && !strstr (options, ",async,") &&
          !status_is_true (directories, directory))
        json_object_set_new_nocheck (
            directories, directory,
            json_boolean (strstr (options, ",crossmnt,")));
    }
  return acks_file_systems (s, directories);
}

/* With ACLs, NFSv4.2 leaves the umask to ZFS, which applies it after it has
 * logged the mode (zpl_init_acl).  Will that version be served?
 */
static bool
keeps_v42 (const struct search *s, json_t *exported)
{
  json_t *value;
  const char *name;
  char loss[POOL_NAME_SIZE + 96];
  enum serve_v42 use = serve_nfs_v42_use ();

  if (use == SERVE_V42_OFF ||
      (use == SERVE_V42_STOPPED && !serve_nfs_has_v42 (s->nfs_state)))
    return false;
  json_object_foreach (exported, name, value) {
    bool is_setups;

    if (!takes_acls (s, name))
      continue;
    is_setups =
        s->has_setup && s->nfs_state && !serve_setting ("nfsd vers4.2", "")[0];
    snprintf (loss, sizeof loss,
              "files that NFSv4.2 creates in %s can lose their umask", name);
    if (is_setups && use == SERVE_V42_UNUSED) {
      json_array_append_new (
          s->found->changes,
          json_pack ("[s, s, s, s, s]", "nfs", "4.2", "off", loss, name));
      return false;
    }
    acks_add (
        s, "%s; remount all clients with vers=4.1, and then %s", loss,
        is_setups
            ? "run twinlog setup again, while NFS runs"
            : "set vers4.2=n in nfs.conf on both machines, and restart NFS");
    break;
  }
  return true;
}

/* ---- The datasets ---- */

json_t *
acks_of_attributes (const struct search *s, const json_t *samba)
{
  json_auto_t *nfs = exported (s), *to_dir = json_object ();
  bool v42 = json_object_size (nfs) > 0 && keeps_v42 (s, nfs);
  bool on_means_sa = !acks_zfs_is_before ("2.3");
  json_auto_t *with_acls = json_array ();
  const char *name;
  json_t *value;

  json_object_foreach (s->datasets, name, value) {
    bool acls = takes_acls (s, name);
    json_auto_t *loss = NULL;

    if (!is_writable (s, name) || (!acls && has (s, name, "xattr", "off")) ||
        !(json_object_get (samba, name) ||
          (json_object_get (nfs, name) && (acls || v42))))
      continue;
    if (acls)
      json_array_append_new (with_acls, json_string (name));
    loss = json_sprintf ("files in %s can lose their newest %s", name,
                         acls ? "ACLs" : "extended attributes");
    if (has (s, name, "xattr", "sa") ||
        (on_means_sa && has (s, name, "xattr", "on")))
      json_object_set (to_dir, name, loss);
    if (!acks_is_always (s, name) && !json_object_get (s->always, name))
      json_object_set (s->always, name, loss);
  }
  acks_settle (s, "xattr", "dir", to_dir);
  if (json_array_size (with_acls) == 0)
    return NULL;
  return json_sprintf (
      "with acltype=posix (%s), a mode that comes from an ACL is not logged, "
      "so the newest files can get wider modes; no setting ends that, but an "
      "OpenZFS after 2.4 will",
      acks_names (with_acls, (char[ACKS_NAMES]){}));
}
