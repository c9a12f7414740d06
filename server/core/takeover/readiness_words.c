/* The word and the text of each finding. */
#include "core/takeover/readiness.h"

#include <stdio.h>
#include <string.h>

#define VOLUME "VOLUME" /* in a remedy, stands for the volume's name */

/* A finding without a remedy has it in its detail. */
static const struct {
  const char *word, *what, *remedy;
} findings[TL_FINDINGS] = {
    [TL_FINDING_NOT_CREATED] = {"not-created", "the volume is not created",
                                "run twinlog create VOLUME on one machine"},
    [TL_FINDING_DISCONNECTED] = {"disconnected", "the nodes are not connected",
                                 "check the peer and the replication link"},
    [TL_FINDING_NO_PRIMARY] = {"no-primary", "neither node is Primary",
                               "see next: in twinlog status VOLUME"},
    [TL_FINDING_ONE_COPY] = {"one-copy",
                             "only one node has every acknowledged write",
                             "wait for the resync"},
    [TL_FINDING_OLD_PEER] =
        {"old-peer", "the peer has not sent its parameters",
         "if it runs an earlier release, upgrade and restart it"},
    [TL_FINDING_PARAMETERS_CONFLICT] =
        {"parameters-conflict",
         "the nodes disagree on a parameter that a takeover needs",
         "correct the file, and restart that node"},
    [TL_FINDING_TWO_ARBITERS] = {"two-arbiters",
                                 "the nodes use different arbiters",
                                 "see \"Two arbiters\" in twinlog-arbiter(7)"},
    [TL_FINDING_ARBITER_UNPROVEN] =
        {"arbiter-unproven", "it is not proven that the nodes use one arbiter",
         "if this lasts, see \"Two arbiters\" in twinlog-arbiter(7)"},
    [TL_FINDING_NO_AGENT] = {"no-agent", "twinlog-pools does not report",
                             "run systemctl enable --now twinlog-pools@VOLUME"},
    [TL_FINDING_BUSY] = {"busy", "a takeover, a move or a proof is in progress",
                         "wait"},
    [TL_FINDING_NOT_INSPECTED] =
        {"not-inspected", "the inspection has not finished",
         "if this lasts, check whether zpool or a disk hangs"},
    [TL_FINDING_NEWER_AGENT] =
        {"newer-agent", "twinlog-pools reports a finding of a later release",
         "upgrade and restart this node"},
    [TL_FINDING_BAD_FILE] =
        {"bad-file", "the configuration file is unusable for a takeover",
         "correct it"},
    [TL_FINDING_NO_ZFS] = {"no-zfs", "zpool list fails",
                           "check that the zfs module is loaded"},
    [TL_FINDING_NO_NBD] = {"no-nbd", "the kernel has no nbd module",
                           "install it"},
    [TL_FINDING_NO_RECORD] = {"no-record",
                              "the arbiter has no record of the volume",
                              "run twinlog arbiter seed VOLUME"},
    [TL_FINDING_ARBITER_LOST] = {"arbiter-lost", "the arbiter is unusable",
                                 "see twinlog-arbiter(7)"},
    [TL_FINDING_SUSPENDED] = {"suspended", "the volume is suspended",
                              "see suspended: in twinlog status VOLUME"},
    [TL_FINDING_NO_POOL] =
        {"no-pool", "no imported pool has its log on the volume",
         "run zpool add POOL log /dev/disk/by-id/twinlog-VOLUME"},
    [TL_FINDING_POOL_AWAY] = {"pool-away",
                              "a pool is suspended or not imported",
                              "see journalctl -u twinlog-pools@VOLUME"},
    [TL_FINDING_POOL_ON_STANDBY] =
        {"pool-on-standby",
         "a pool is imported although the node is not Primary",
         "see next: in twinlog status VOLUME"},
    [TL_FINDING_LOG_UNUSED] =
        {"log-unused", "ZFS does not use its log on the volume",
         "see write-through: in twinlog status VOLUME; if you took the log "
         "offline, run zpool offline -t and then zpool online on it"},
    [TL_FINDING_LOG_UNLABELLED] =
        {"log-unlabelled", "the volume lacks the ZFS label of a pool's log",
         "run twinlog write-through VOLUME on, and then off"},
    [TL_FINDING_NAME_TAKEN] =
        {"name-taken", "another pool has the name of the shared pool",
         "export that pool there, and import it under a new name"},
    [TL_FINDING_NO_RESERVATIONS] =
        {"no-reservations",
         "a disk cannot be fenced by a persistent reservation",
         "if the disks have none, set takeover=COMMAND"},
    [TL_FINDING_TOO_FEW_DISKS] =
        {"too-few-disks", "too few disks answer for a takeover",
         "check the cables, or replace the failed disk"},
    [TL_FINDING_DISK_TOO_SMALL] =
        {"disk-too-small", "a disk is smaller than the pool needs",
         "rescan it there, and reread its partition table"},
    [TL_FINDING_VDEV_MISSING] =
        {"vdev-missing", "a vdev that the import needs is not visible",
         "connect the disk to both machines, or replace it with a shared one"},
    [TL_FINDING_STRANGER_KEY] =
        {"foreign-key", "a disk has a reservation key of neither machine",
         "find its owner, and remove the key"},
    [TL_FINDING_FENCE_IGNORED] =
        {"fence-ignored",
         "a disk has ignored a reservation, so a takeover is unsafe",
         "replace the disk, set takeover=COMMAND, or repair the disk and "
         "repeat "
         "twinlog check --prove-fence with that machine as the standby"},
    [TL_FINDING_UNRESERVED] =
        {"unreserved",
         "a disk is not reserved yet, so a takeover could not abort a write "
         "that is stuck in it",
         "if that lasts, see the log of twinlog-pools on both machines"},
    [TL_FINDING_DISKS_DIFFER] =
        {"disks-differ", "not all disks of the serving machine are visible",
         "check the cables"},
    [TL_FINDING_NO_POWER_COMMAND] =
        {"no-power-command", "the program of takeover= is not installed",
         "install it"},
    [TL_FINDING_OTHER_VOLUME] =
        {"other-volume", "another volume forbids powering the peer off",
         "each volume needs a running node that is UpToDate, and "
         "auto-promote=on if it has an arbiter"},
    [TL_FINDING_MULTIHOST_NEEDS_ID] =
        {"multihost-needs-id",
         "ZFS cannot import a pool with multihost=on without a host id",
         "run zgenhostid"},
    [TL_FINDING_FEATURE_MISSING] =
        {"feature-missing", "ZFS lacks a feature that a pool uses",
         "upgrade OpenZFS there, and reboot that machine"},
    [TL_FINDING_KEY_MISSING] = {"key-missing",
                                "a dataset could not be unlocked", ""},
    [TL_FINDING_EXPORT_UNMOUNTED] =
        {"export-unmounted", "a takeover would not mount an exported dataset",
         ""},
    [TL_FINDING_EXPORTS_DIFFER] =
        {"exports-differ", "an NFS export is missing or differs",
         "give it the same line in /etc/exports on both machines"},
    [TL_FINDING_SETUP_DIFFERS] = {"setup-differs",
                                  "some clients would not be served", ""},
    [TL_FINDING_PATH_UNCHECKED] = {"path-unchecked",
                                   "a dataset might stay locked or unmounted, "
                                   "since a path of the serving "
                                   "machine was not checked",
                                   ""},
    [TL_FINDING_SERVICES] = {"services", "a service could not start", ""},
    [TL_FINDING_NFS_OFF_POOL] =
        {"nfs-off-pool",
         "serve-nfs= is not on a mounted dataset of the volume's pools",
         "name a directory there"},
    [TL_FINDING_LINK_DOWN] = {"link-down", "the link of watch-link= is down",
                              "check its cable"},
    [TL_FINDING_NOT_SERVED] = {"not-served",
                               "a dataset or service is not served",
                               "see journalctl -u twinlog-pools@VOLUME"},
    [TL_FINDING_SERVICE_DOWN] = {"service-down", "a service needs attention",
                                 ""},
    [TL_FINDING_NFS_STATE_FULL] =
        {"nfs-state-full",
         "the dataset of serve-nfs= is full, so new NFS clients would lose "
         "their locks in a takeover",
         "delete files or snapshots, or raise the quota"},
    [TL_FINDING_ARBITER_DISK] =
        {"arbiter-disk", "only two of three arbiter disks answer",
         "repair the third, or replace it with twinlog arbiter add"},
    [TL_FINDING_ARBITER_PLACE] =
        {"arbiter-place",
         "the fence of another volume reserves an arbiter disk",
         "move the arbiter to disks of this volume's pools"},
    [TL_FINDING_ARBITER_TABLE] =
        {"arbiter-table",
         "the node would not notice if an arbiter partition moved",
         "run systemctl reload twinlog@VOLUME"},
    [TL_FINDING_DISK_MISSING] = {"disk-missing",
                                 "a disk of a pool does not answer",
                                 "check its cable, or replace it"},
    [TL_FINDING_LOCAL_DISK] =
        {"local-disk",
         "a takeover would continue without a disk that only the serving "
         "machine sees",
         "if it is meant to be shared, check the cables"},
    [TL_FINDING_MOVE_ONLY] =
        {"move-only",
         "the disks suffice for a planned move, but not for a fence",
         "run twinlog move VOLUME before you stop the serving machine"},
    [TL_FINDING_FEATURE_ENABLED] =
        {"feature-enabled", "ZFS lacks a feature that a pool may begin to use",
         "upgrade OpenZFS there, and reboot that machine"},
    [TL_FINDING_DATASET_UNMOUNTED] =
        {"dataset-unmounted", "a takeover would not unlock or mount a dataset",
         ""},
    [TL_FINDING_IMPORTER] = {"importer",
                             "another program imports a pool without a fence",
                             ""},
    [TL_FINDING_CACHEFILE] = {"cachefile",
                              "a boot would import a pool from "
                              "/etc/zfs/zpool.cache, without a fence",
                              "set cachefile=none on the pool, and remove that "
                              "file if it still lists the pool"},
    [TL_FINDING_IMPORT_SCAN] = {"import-scan",
                                "a boot can import a pool without a fence",
                                "run systemctl disable zfs-import-scan"},
    [TL_FINDING_NOT_ENABLED] =
        {"not-enabled", "a unit would not start after a reboot",
         "run systemctl enable twinlog@VOLUME twinlog-pools@VOLUME"},
    [TL_FINDING_NO_HOST_ID] =
        {"no-host-id",
         "ZFS has no host id, with which it would refuse a mistaken import",
         "run zgenhostid"},
    [TL_FINDING_SAME_HOST_ID] =
        {"same-host-id",
         "the machines have the same host id, so ZFS would not refuse a "
         "mistaken import",
         "run zgenhostid -f on the standby; if it has the module option "
         "spl_hostid, remove that and reboot"},
    [TL_FINDING_FAILMODE] = {"failmode", "a pool's failmode is not wait",
                             "run zpool set failmode=wait POOL"},
    [TL_FINDING_MULTIHOST_ON] =
        {"multihost-on",
         "multihost=on delays a takeover, and reservations do not need it",
         "run zpool set multihost=off POOL"},
    [TL_FINDING_MULTIHOST_OFF] =
        {"multihost-off",
         "only the power command protects a pool from a second import",
         "consider zpool set multihost=on POOL"},
    [TL_FINDING_UNKNOWN_VOLUME] =
        {"unknown-volume",
         "a volume in an unknown state forbids a reset and a power-off",
         "repair its node or file, or move a stray file out of /etc/twinlog"},
    [TL_FINDING_FILE_INVALID] =
        {"file-invalid",
         "the configuration file has become unusable, so a restart would fail",
         "see twinlog check VOLUME on that machine"},
    [TL_FINDING_FILE_DIFFERS] =
        {"file-differs",
         "the node runs with other parameters than its file has",
         "reload the node; if that asks for a restart, restart the node while "
         "it is the standby"},
    [TL_FINDING_PARAMETERS_DIFFER] = {"parameters-differ",
                                      "the nodes have different parameters",
                                      "use the same file on both machines"},
    [TL_FINDING_NOT_HELD] =
        {"not-held",
         "a disk is outside the reservation, so a takeover could not abort a "
         "write that is stuck in it",
         ""},
    [TL_FINDING_EARLY_ACK] = {"early-ack", "acknowledged writes can be lost",
                              ""},
    [TL_FINDING_NO_ROOM] =
        {"no-room",
         "a shutdown without write-through could not save the volume, and "
         "would lose its writes",
         "free space there, or set up a spool"},
    [TL_FINDING_UNREPLAYED] =
        {"unreplayed",
         "ZFS cannot replay a dataset, so its last writes before a takeover "
         "may exist only in RAM",
         "run zfs load-key or zfs set volmode=dev on it, or mount it"},
    [TL_FINDING_STALE_LOG] =
        {"stale-log",
         "a dataset may keep the header of the lost log, and lose its last "
         "writes in a crash",
         "load its key, and leave it unmounted until this warning ends; see "
         "\"A loss was accepted\" in twinlog-recovery(7)"},
};

const char *
tl_finding_word (enum tl_finding finding)
{
  return findings[finding].word;
}

enum tl_finding
tl_finding_of_word (const char *word)
{
  enum tl_finding finding = 0;

  while (finding < TL_FINDINGS && strcmp (findings[finding].word, word) != 0)
    finding++;
  return finding;
}

static void
append (char *line, size_t size, const char *text, size_t length)
{
  size_t used = strlen (line);

  snprintf (line + used, size - used, "%.*s", (int)length, text);
}

void
tl_finding_line (enum tl_finding finding, const char *volume, const char *node,
                 const char *detail, char *line, size_t size)
{
  const char *rest = findings[finding].remedy, *name;

  snprintf (line, size, "%s%s%s%s%s%s%s", node ? "on " : "", node ? node : "",
            node ? ", " : "", findings[finding].what, detail[0] ? ": " : "",
            detail, rest[0] ? "; " : "");
  for (; (name = strstr (rest, VOLUME)); rest = name + strlen (VOLUME)) {
    append (line, size, rest, (size_t)(name - rest));
    append (line, size, volume, strlen (volume));
  }
  append (line, size, rest, strlen (rest));
}
