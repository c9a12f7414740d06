/* The user properties that twinlog sets on datasets. */
#ifndef TWINLOG_MACHINE_ZFS_NOTES_H
#define TWINLOG_MACHINE_ZFS_NOTES_H

#define MOUNT_NOTE "twinlog:mounted"

/* On the root: the createtxg of the newest file system that the notes cover. */
#define KNOWN_NOTE "twinlog:known"

/* The volume's name follows.  The value lists the logs that are offline. */
#define OFFLINE_NOTE "twinlog:offline."

/* Its value is the dataset's GUID, since children inherit a property. */
#define STALE_NOTE "twinlog:stale-log"

/* Followed by the name of a property: the value that twinlog setup has set. */
#define SETUP_NOTE "twinlog:setup."

#endif
