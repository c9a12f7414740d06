/* The lines of exports(5), and a form that ignores how they were typed. */
#ifndef TWINLOG_SERVE_EXPORTS_H
#define TWINLOG_SERVE_EXPORTS_H

#include <jansson.h>

#define ZFS_EXPORTS "/etc/exports.d/zfs.exports" /* written from sharenfs */

/* A pool's datasets for zfs-mount-generator, and where setup keeps that file.
 */
#define ZFS_MOUNT_LIST "/etc/zfs/zfs-list.cache/%s"
#define ZFS_MOUNT_LIST_ASIDE "/etc/zfs/zfs-list.%s.before-twinlog"

/* Has what exportfs would leave out.  It is read last, so any other line wins.
 */
#define OWN_EXPORTS "/etc/exports.d/zz-twinlog.exports"

struct export_lines {
  struct export_line {
    char *file;      /* without host_root */
    unsigned number; /* 0: FILE cannot be read */
    char *text, *directory;
    json_t *clients; /* the options of each, as typed */
    bool bad;
  } *at;
  unsigned n;
};

#define FOR_EXPORT_LINES(line, all)                                            \
  for (struct export_line * (line) = (all)->at; (line) < (all)->at + (all)->n; \
       (line)++)

/* All but comments, as exportfs reads them, with or without those OF_ZFS. */
struct export_lines exports_lines (bool of_zfs);
void exports_clear (struct export_lines *all);

/* Add LINE to the object EXPORTS.  That has an object for each directory, with
 * a text for each client: the options that are no defaults, sorted, each
 * between commas.  With several sec=, a blank and the order of the rights
 * follow.
 */
void exports_add (json_t *exports, const struct export_line *line);

/* The same for FILE, if it exists, and for all lines. */
void exports_read (const char *file, json_t *exports);
json_t *exports_configured (bool of_zfs);

/* All of exports_configured, with the directories as the table names them. */
json_t *exports_by_real_path (void);

/* Remove the lines of ZFS_EXPORTS whose datasets are not mounted.  A crash
 * leaves them, and before OpenZFS 2.2 they outlive sharenfs=off on the other
 * machine.  False with errno.
 */
bool exports_drop_stale (void);

/* ---- exports_clients.c ---- */

/* Is CLIENT a host name without wildcards, or a netgroup? */
bool exports_is_name (const char *client);

/* Is it certain that IN_FORCE, one directory of the table, lacks CLIENT? */
bool exports_lacks (json_t *in_force, const char *client);

/* May a host match both clients, so that the first decides? */
bool exports_overlap (const char *one, const char *other);

/* ---- exports_trial.c ---- */

/* Set BAD for each line at which exportfs would drop the rest of the file. */
void exports_try (struct export_lines *all);

/* Name such a LINE, with the remedy. */
void exports_describe (const struct export_line *line, char *text, size_t size);

#endif
