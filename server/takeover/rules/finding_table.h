/* Every finding, in the order in which they are shown: causes before effects.
 * findings.h and findings.c include this file with their own definitions of
 *
 *   FINDING (name, word, standby, serving, flags, text, remedy)
 *
 * struct tl_finding_row describes the columns.  tests/man/check-man compares
 * the words and weights with "FINDINGS" in twinlog-readiness(7).
 */

/* ---- The pair ---- */

FINDING (TL_FINDING_NOT_CREATED, "not-created", PREVENTS, NONE, 0,
         "the volume is not created",
         "run twinlog create VOLUME on one machine")
FINDING (TL_FINDING_DISCONNECTED, "disconnected", PREVENTS, NONE,
         TL_IS_UNMAILED, "the nodes are not connected",
         "check the peer and the replication link")
FINDING (TL_FINDING_NO_PRIMARY, "no-primary", PREVENTS, NONE, TL_IS_UNMAILED,
         "neither node is Primary", "see action: in twinlog status VOLUME")
FINDING (TL_FINDING_ONE_COPY, "one-copy", PREVENTS, NONE, TL_IS_UNMAILED,
         "only one node has every acknowledged write", "wait for the resync")
FINDING (TL_FINDING_NO_PEER_REPORT, "no-peer-report", UNKNOWN, UNKNOWN, 0,
         "the peer has not sent its parameters",
         "if this lasts, check the replication link")
FINDING (TL_FINDING_PARAMETERS_CONFLICT, "parameters-conflict", PREVENTS, NONE,
         0, "the nodes disagree on a parameter that a takeover needs",
         "correct the file, and reload that node; if that asks for a restart, "
         "restart it while it is the standby (twinlog move)")
FINDING (TL_FINDING_TWO_ARBITERS, "two-arbiters", PREVENTS, NONE, 0,
         TL_TWO_ARBITERS, TL_TWO_ARBITERS_REMEDY)
FINDING (TL_FINDING_SAME_HOST_ID, "same-host-id", PREVENTS, NONE, 0,
         "the machines have the same host id, so ZFS would not refuse a "
         "mistaken import",
         "run zgenhostid -f on the standby; if it has the module option "
         "spl_hostid, remove that and reboot; with a root on ZFS, first read "
         "\"Root on ZFS\" in twinlog-guide(7)")

/* ---- The state of a machine's report ---- */

FINDING (TL_FINDING_NO_AGENT, "no-agent", PREVENTS, UNKNOWN, TL_IS_SYMPTOM,
         "twinlog-pools does not report",
         "run systemctl enable --now twinlog-pools@VOLUME")
FINDING (TL_FINDING_BUSY, "busy", UNKNOWN, UNKNOWN, TL_IS_SYMPTOM,
         "a takeover, a move or a proof is in progress", "wait")
FINDING (TL_FINDING_NOT_INSPECTED, "not-inspected", UNKNOWN, UNKNOWN,
         TL_IS_SYMPTOM, "the inspection has not finished",
         "if this lasts for minutes, see not-inspected in twinlog-readiness(7)")
FINDING (TL_FINDING_NEWER_AGENT, "newer-agent", UNKNOWN, UNKNOWN, 0,
         "twinlog-pools reports a finding of a later release",
         "upgrade and restart this node while it is the standby (twinlog move)")

/* ---- A machine ---- */

FINDING (TL_FINDING_BAD_FILE, "bad-file", PREVENTS, WARNING, 0,
         "the configuration file is unusable for a takeover", "correct it")
FINDING (TL_FINDING_UNWRITABLE, "unwritable", PREVENTS, PREVENTS, TL_IS_SYMPTOM,
         "twinlog could not store its state", "")
FINDING (TL_FINDING_NO_ZFS, "no-zfs", PREVENTS, UNKNOWN, TL_IS_SYMPTOM,
         "zpool list fails", "check that the zfs module is loaded")
FINDING (TL_FINDING_NO_NBD, "no-nbd", PREVENTS, WARNING, 0,
         "the kernel has no nbd module",
         "install it, or allow it in /etc/modprobe.d")
FINDING (TL_FINDING_NO_RECORD, "no-record", PREVENTS, PREVENTS, 0,
         "the arbiter has no record of the volume",
         "run twinlog arbiter seed VOLUME")
FINDING (TL_FINDING_ARBITER_LOST, "arbiter-lost", PREVENTS, PREVENTS,
         TL_IS_SYMPTOM, "the arbiter is unusable", "see twinlog-arbiter(7)")
FINDING (TL_FINDING_SUSPENDED, "suspended", UNKNOWN, UNKNOWN, TL_IS_SYMPTOM,
         "the volume is suspended", "see suspended: in twinlog status VOLUME")
FINDING (TL_FINDING_NO_POOL, "no-pool", PREVENTS, PREVENTS, 0,
         "no imported pool has its log on the volume",
         "run zpool add POOL log /dev/disk/by-id/twinlog-VOLUME")
FINDING (TL_FINDING_POOL_AWAY, "pool-away", UNKNOWN, UNKNOWN, TL_IS_SYMPTOM,
         "a pool is suspended or not imported",
         "see journalctl -u twinlog-pools@VOLUME")
FINDING (TL_FINDING_POOL_ON_STANDBY, "pool-on-standby", PREVENTS, NONE, 0,
         "a pool is imported although the node is not Primary",
         "see next: in twinlog status VOLUME")
FINDING (TL_FINDING_LOG_UNUSED, "log-unused", PREVENTS, PREVENTS,
         TL_IS_OF_POOLS, "ZFS does not use its log on the volume",
         "if this lasts, see \"A log that ZFS does not use\" in "
         "twinlog-recovery(7)")
FINDING (TL_FINDING_LOG_UNLABELLED, "log-unlabelled", PREVENTS, PREVENTS,
         TL_IS_OF_POOLS, "the volume lacks the ZFS label of a pool's log",
         "run twinlog write-through VOLUME on, and then off")
FINDING (TL_FINDING_TWO_VOLUMES, "two-volumes", PREVENTS, PREVENTS,
         TL_IS_CRASH_ONLY | TL_IS_OF_POOLS,
         "a pool has logs on two volumes, which do not move together",
         "keep the first volume, and zpool remove or detach the other log")
FINDING (TL_FINDING_NAME_TAKEN, "name-taken", PREVENTS, WARNING, 0,
         "another pool has the name of the shared pool",
         "export that other pool there, and import it under a new name")
FINDING (TL_FINDING_NO_RESERVATIONS, "no-reservations", PREVENTS, WARNING, 0,
         "a disk cannot be fenced by a persistent reservation",
         "if the disks have none, set takeover=COMMAND")
FINDING (TL_FINDING_DISK_TOO_SMALL, "disk-too-small", PREVENTS, WARNING, 0,
         "a disk is smaller than the pool needs",
         "rescan it there, and reread its partition table")
FINDING (TL_FINDING_TOO_FEW_DISKS, "too-few-disks", PREVENTS, WARNING,
         TL_IS_LIFTED_BY_MOVE_ONLY, "too few disks answer for a takeover",
         "check the cables, or see \"Replacing a disk\" in twinlog-guide(7)")
FINDING (TL_FINDING_VDEV_MISSING, "vdev-missing", PREVENTS, NONE, 0,
         "a vdev that the import needs is not visible",
         "connect the disk to both machines, or replace it with a shared one")
FINDING (TL_FINDING_STRANGER_KEY, "foreign-key", PREVENTS, WARNING, 0,
         "a disk has a reservation key of neither machine",
         "find its owner; see \"The fence fails\" in twinlog-recovery(7)")
/* A machine that exports its pools needs no fence. */
FINDING (TL_FINDING_FENCE_IGNORED, "fence-ignored", PREVENTS, PREVENTS,
         TL_IS_CRASH_ONLY | TL_IS_OF_POOLS,
         "a disk has ignored a reservation, so a takeover is unsafe",
         "replace the disk, set takeover=COMMAND, or repair the disk and "
         "repeat twinlog check --prove-fence with that machine as the standby")
FINDING (TL_FINDING_UNRESERVED, "unreserved", UNKNOWN, UNKNOWN, TL_IS_SYMPTOM,
         "a disk is not reserved yet, so a takeover could not abort a write "
         "that is stuck in it",
         "if that lasts, see the log of twinlog-pools on both machines")
/* The disks also differ when the serving machine has lost its own. */
FINDING (TL_FINDING_DISKS_DIFFER, "disks-differ", UNKNOWN, UNKNOWN,
         TL_IS_CRASH_ONLY, "not all disks of the serving machine are visible",
         "check the cables")
FINDING (TL_FINDING_NO_POWER_COMMAND, "no-power-command", PREVENTS, WARNING,
         TL_IS_CRASH_ONLY, "the power command is unusable",
         "install its program, or correct its line")
FINDING (TL_FINDING_OTHER_VOLUME, "other-volume", PREVENTS, WARNING,
         TL_IS_CRASH_ONLY, "another volume forbids powering the peer off",
         "each volume needs a running node that is UpToDate, and "
         "auto-promote=on if it has an arbiter")
FINDING (TL_FINDING_MULTIHOST_NEEDS_ID, "multihost-needs-id", PREVENTS, NONE, 0,
         "ZFS cannot import a pool with multihost=on without a host id",
         "run zgenhostid")
FINDING (TL_FINDING_FEATURE_MISSING, "feature-missing", PREVENTS, NONE,
         TL_IS_OF_POOLS, "ZFS lacks a feature that a pool uses",
         "upgrade OpenZFS there, and reboot that machine")
FINDING (TL_FINDING_OLDER_ZFS, "older-zfs", PREVENTS, NONE, TL_IS_CRASH_ONLY,
         "its OpenZFS is too old to replay the serving machine's log",
         "upgrade OpenZFS there, and reboot that machine")
FINDING (TL_FINDING_SERVICES, "services", PREVENTS, WARNING, 0,
         "a service could not start", "")
FINDING (TL_FINDING_NFS_OFF_POOL, "nfs-off-pool", PREVENTS, PREVENTS,
         TL_IS_OF_POOLS,
         "serve-nfs= is not on a mounted dataset of the volume's pools",
         "name a directory there")
FINDING (TL_FINDING_LINK_DOWN, "link-down", PREVENTS, WARNING, 0,
         "the link of watch-link= is down", "check its cable")

/* ---- After those, so that one is first only if a crash is taken over ---- */

FINDING (TL_FINDING_KEY_MISSING, "key-missing", PREVENTS, UNKNOWN,
         TL_IS_PARTIAL | TL_IS_OF_POOLS, "a dataset could not be unlocked", "")
FINDING (TL_FINDING_EXPORT_UNMOUNTED, "export-unmounted", PREVENTS, PREVENTS,
         TL_IS_PARTIAL | TL_IS_OF_POOLS,
         "a takeover would not mount an exported dataset", "")
FINDING (TL_FINDING_EXPORTS_DIFFER, "exports-differ", PREVENTS, NONE,
         TL_IS_PARTIAL | TL_IS_OF_POOLS, "an NFS export is missing or differs",
         "give it the same line in /etc/exports on both machines")
FINDING (TL_FINDING_EXTRA_EXPORT, "extra-export", PREVENTS, PREVENTS,
         TL_IS_PARTIAL | TL_IS_OF_POOLS,
         "twinlog would apply an export that is not in force now",
         "correct sharenfs, or /etc/exports on both machines; then run zfs "
         "share DATASET or exportfs -r on the serving machine")
FINDING (
    TL_FINDING_HOST_DIFFERS, "host-differs", PREVENTS, NONE,
    TL_IS_PARTIAL | TL_IS_OF_POOLS,
    "NFS clients would lose or gain access after a takeover, because a name "
    "resolves differently",
    "make the name resolve alike on both machines, or export to its address")
FINDING (
    TL_FINDING_GROUPS_DIFFER, "groups-differ", PREVENTS, NONE,
    TL_IS_PARTIAL | TL_IS_OF_POOLS,
    "NFS users would lose or gain access after a takeover, because a group has "
    "other members",
    "give /etc/group and /etc/passwd the same members and ids on both machines")
FINDING (TL_FINDING_SETUP_DIFFERS, "setup-differs", PREVENTS, NONE,
         TL_IS_PARTIAL, "some clients would not be served", "")
FINDING (TL_FINDING_FAILED_BEFORE, "failed-before", UNKNOWN, UNKNOWN,
         TL_IS_ADVISORY | TL_IS_PAST,
         "this machine could not serve the pools when it last tried",
         "correct the cause in journalctl -u twinlog-pools@VOLUME there, and "
         "test it with twinlog move VOLUME")

/* ---- The pair, often as the effect of another finding ---- */

FINDING (TL_FINDING_ARBITER_UNPROVEN, "arbiter-unproven", UNKNOWN, UNKNOWN,
         TL_IS_SYMPTOM, TL_UNPROVEN, TL_UNPROVEN_REMEDY)

/* ---- Warnings: present risks to the data, faults, and then settings ---- */

FINDING (TL_FINDING_DISK_MISSING, "disk-missing", WARNING, WARNING, 0,
         "a disk of a pool does not answer",
         "check its cable, or see \"Replacing a disk\" in twinlog-guide(7)")
FINDING (TL_FINDING_STALE_LOG, "stale-log", WARNING, WARNING, TL_IS_ADVISORY,
         "a dataset may keep the header of the lost log, and lose its last "
         "writes in a crash",
         "load its key, and leave it unmounted until this warning ends; see "
         "\"A loss was accepted\" in twinlog-recovery(7)")
FINDING (TL_FINDING_UNREPLAYED, "unreplayed", WARNING, WARNING, TL_IS_ADVISORY,
         "ZFS cannot replay a dataset, so its last writes before a takeover "
         "may exist only in RAM",
         "run zfs load-key or zfs set volmode=dev on it, or mount it")
FINDING (TL_FINDING_HANGS, "hangs", WARNING, WARNING,
         TL_IS_ADVISORY | TL_IS_OUTAGE, "the serving machine hangs",
         "see next: in twinlog status VOLUME there")
FINDING (TL_FINDING_SLOW, "slow", WARNING, WARNING, TL_IS_ADVISORY,
         "clients may be waiting, but no hang is proven",
         "see zpool iostat -vl 1, and the kernel's log")
FINDING (TL_FINDING_NOT_SERVED, "not-served", WARNING, WARNING, TL_IS_OUTAGE,
         "a dataset or service is not served",
         "see journalctl -u twinlog-pools@VOLUME")
FINDING (TL_FINDING_SERVICE_DOWN, "service-down", WARNING, WARNING,
         TL_IS_OUTAGE, "a service needs attention", "")
FINDING (TL_FINDING_NFS_STATE_FULL, "nfs-state-full", WARNING, WARNING, 0,
         "the dataset of serve-nfs= is full, so new NFS clients would lose "
         "their locks in a takeover",
         "delete files or snapshots, or raise the quota")
FINDING (TL_FINDING_NFS_DEGRADED, "nfs-degraded", WARNING, WARNING,
         TL_IS_ADVISORY, "NFS is degraded", "")
FINDING (TL_FINDING_UNIT_DOWN, "unit-down", WARNING, WARNING, TL_IS_ADVISORY,
         "an added unit needs attention", "")
FINDING (TL_FINDING_LUN_MISSING, "lun-missing", WARNING, WARNING,
         TL_IS_ADVISORY, "a LUN is missing, or would be after a takeover", "")
FINDING (TL_FINDING_CHECK_FAILED, "check-failed", WARNING, WARNING,
         TL_IS_ADVISORY, "the command of serve-check= fails",
         "see journalctl -u twinlog-pools@VOLUME")
FINDING (TL_FINDING_ARBITER_DISK, "arbiter-disk", WARNING, WARNING, 0,
         "only two of three arbiter disks answer",
         "see \"Replacing a disk\" in twinlog-guide(7)")
FINDING (TL_FINDING_ARBITER_PLACE, "arbiter-place", WARNING, WARNING, 0,
         "the fence of another volume reserves an arbiter disk",
         "move the arbiter to disks of this volume's pools")
FINDING (TL_FINDING_ARBITER_TABLE, "arbiter-table", WARNING, WARNING, 0,
         "the node would not notice if an arbiter partition moved",
         "run systemctl reload twinlog@VOLUME")
FINDING (TL_FINDING_LOSES_WRITES, "loses-writes", WARNING, WARNING,
         TL_IS_ADVISORY, "a crash would lose acknowledged writes", "")
FINDING (TL_FINDING_EARLY_ACK, "early-ack", WARNING, WARNING, TL_IS_ADVISORY,
         "acknowledged writes can be lost", "")
FINDING (TL_FINDING_NO_ROOM, "no-room", WARNING, WARNING, TL_IS_ADVISORY,
         "a shutdown without write-through could not save the volume, and "
         "would lose its writes",
         "free space there, or set up a spool")
FINDING (
    TL_FINDING_CACHEFILE, "cachefile", WARNING, WARNING, 0,
    "a boot would import a pool from /etc/zfs/zpool.cache, without a fence",
    "set cachefile=none on the pool, and remove that file if it still lists "
    "the pool and no local one")
FINDING (TL_FINDING_IMPORT_SCAN, "import-scan", WARNING, WARNING, 0,
         "a boot can import a pool without a fence",
         "give each local pool a cache file, and run systemctl disable "
         "zfs-import-scan")
FINDING (TL_FINDING_IMPORTER, "importer", WARNING, WARNING, 0,
         "another program imports a pool without a fence", "")
FINDING (TL_FINDING_NOT_HELD, "not-held", WARNING, WARNING, TL_IS_ADVISORY,
         "a disk is outside the reservation, so a takeover could not abort a "
         "write that is stuck in it",
         "")
FINDING (TL_FINDING_LOCAL_DISK, "local-disk", WARNING, WARNING, 0,
         "a takeover would continue without a disk that only the serving "
         "machine sees",
         "if it is meant to be shared, check the cables, because a local data "
         "disk also prevents a takeover after a hang")
FINDING (TL_FINDING_MOVE_ONLY, "move-only", WARNING, WARNING, TL_IS_UNMAILED,
         "the disks suffice for a planned move, but not for a fence",
         "run twinlog move VOLUME before you stop the serving machine")
FINDING (
    TL_FINDING_FEATURE_ENABLED, "feature-enabled", WARNING, WARNING, 0,
    "ZFS lacks a feature that a pool may begin to use",
    "upgrade OpenZFS there, and reboot that machine while it is the standby")
FINDING (TL_FINDING_UNWATCHED, "unwatched", WARNING, WARNING, TL_IS_ADVISORY,
         "a hang could go unnoticed", "")
FINDING (TL_FINDING_DATASET_UNMOUNTED, "dataset-unmounted", WARNING, WARNING, 0,
         "a takeover would not unlock or mount a dataset", "")
FINDING (TL_FINDING_MOUNT_GENERATOR, "mount-generator", WARNING, WARNING,
         TL_IS_ADVISORY,
         "zfs-mount-generator has a list of the pool, so systemd would unmount "
         "its encrypted datasets",
         "remove that file, and run systemctl daemon-reload")
FINDING (TL_FINDING_NOT_ENABLED, "not-enabled", WARNING, WARNING, 0,
         "a unit would not start after a reboot",
         "run systemctl enable twinlog@VOLUME twinlog-pools@VOLUME")
FINDING (TL_FINDING_NO_HOST_ID, "no-host-id", WARNING, WARNING, 0,
         "ZFS has no host id, with which it would refuse a mistaken import",
         "run zgenhostid")
FINDING (TL_FINDING_FAILMODE, "failmode", WARNING, WARNING, 0,
         "a pool's failmode is not wait", "run zpool set failmode=wait POOL")
FINDING (TL_FINDING_MULTIHOST_ON, "multihost-on", WARNING, WARNING,
         TL_IS_UNMAILED,
         "multihost=on delays a takeover, and reservations do not need it",
         "run zpool set multihost=off POOL")
FINDING (TL_FINDING_MULTIHOST_OFF, "multihost-off", WARNING, WARNING,
         TL_IS_UNMAILED,
         "only the power command protects a pool from a second import",
         "consider zpool set multihost=on POOL")
FINDING (TL_FINDING_UNKNOWN_VOLUME, "unknown-volume", WARNING, WARNING, 0,
         "a volume in an unknown state forbids a reset and a power-off",
         "repair its node or file, or move a stray file out of /etc/twinlog")
FINDING (TL_FINDING_FILE_INVALID, "file-invalid", WARNING, WARNING, 0,
         "the configuration file has become unusable, so a restart would fail",
         "see twinlog check VOLUME on that machine")
FINDING (TL_FINDING_FILE_DIFFERS, "file-differs", WARNING, WARNING,
         TL_IS_UNMAILED,
         "the node runs with other parameters than its file has",
         "reload the node; if that asks for a restart, restart the node while "
         "it is the standby (twinlog move)")
FINDING (TL_FINDING_PARAMETERS_DIFFER, "parameters-differ", WARNING, WARNING,
         TL_IS_UNMAILED, "the nodes have different parameters",
         "use the same file on both machines")
FINDING (TL_FINDING_PATH_UNCHECKED, "path-unchecked", WARNING, WARNING,
         TL_IS_ADVISORY,
         "a dataset might stay locked or unmounted, since a path of the "
         "serving machine was not checked",
         "")
FINDING (TL_FINDING_FSTAB, "fstab", WARNING, WARNING, TL_IS_ADVISORY,
         "the next boot may fail, because /etc/fstab needs the pool before "
         "twinlog imports it",
         "add the option noauto to that line; to mount it with the pool, see "
         "\"WHAT A MOVE WOULD BREAK\" in twinlog-services(7)")
FINDING (TL_FINDING_FIREWALL, "firewall", WARNING, WARNING, TL_IS_ADVISORY,
         "the firewall admits no NFS client, so clients hang whenever this "
         "machine serves",
         "open that port, and for NFSv3 the others in \"Firewall ports\" in "
         "twinlog-guide(7)")
FINDING (TL_FINDING_OWN_ADDRESS, "own-address", WARNING, WARNING,
         TL_IS_ADVISORY,
         "an NFS client uses an address that does not move, and would hang "
         "after a takeover",
         "on that client, unmount all mounts of this server before you mount "
         "the floating address")
FINDING (
    TL_FINDING_LOCAL_EXPORT, "local-export", WARNING, WARNING, TL_IS_ADVISORY,
    "an export is not served after a move, since its data and its server do "
    "not move together",
    "move the data into the pool of the server's volume, or remove the export; "
    "for a second pool, see \"Several pools on one volume\" in "
    "twinlog-guide(7)")
FINDING (
    TL_FINDING_LOCAL_ROOT, "local-root", WARNING, WARNING, TL_IS_ADVISORY,
    "an export with fsid=0 or crossmnt is not on the pool, so its clients "
    "would get stale file handles after a takeover",
    "make that directory a dataset; see local-root in twinlog-readiness(7)")
FINDING (
    TL_FINDING_EXTRA_MOUNT, "extra-mount", WARNING, WARNING, TL_IS_ADVISORY,
    "twinlog would mount a dataset that is not mounted now",
    "run zfs set canmount=noauto on it; or zfs mount, if it is meant to be "
    "mounted and hides nothing")
FINDING (TL_FINDING_LEFT_UNMOUNTED, "left-unmounted", WARNING, WARNING,
         TL_IS_ADVISORY,
         "a dataset with an export is unmounted, and would stay so after a "
         "takeover or a boot",
         "run zfs mount on it and export it again, or confirm that state with "
         "zfs set canmount=noauto")

/* ---- Warnings that the client adds to those of the verdict ---- */

/* Its line is the "warning" of "write-through" in the status. */
FINDING (TL_FINDING_NO_WRITE_THROUGH, "no-write-through", WARNING, WARNING,
         TL_IS_ADVISORY, "write-through is not available", "")
FINDING (
    TL_FINDING_NOT_FRESH, "not-fresh", WARNING, WARNING, TL_IS_ADVISORY,
    "the machines were not inspected again, so a finding may be minutes old",
    "run this again, as root and not during a takeover")
