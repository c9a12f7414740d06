/* The settings with which a node runs, whatever its file says now.
 *
 * The node says which they are.  But root takes no command and no path from the
 * node, so a value counts only if root's file has it too, or had it: root keeps
 * the values that counted in a record.  One thread.
 */
#ifndef TWINLOG_QUERY_IN_FORCE_H
#define TWINLOG_QUERY_IN_FORCE_H

#include "lib/run.h"
#include "query/volume.h"

#include <jansson.h>

#define IN_FORCE_KEYS 11
#define IN_FORCE_VALUE (4 * PATH_MAX)

struct in_force {
  /* Its strings are the volume, the control socket, the file, and those that
   * in_force.c lists.  They point into this struct; one that root cannot
   * confirm is NULL, and so is a power command in doubt.  Apart from SIZE and
   * FENCE, the numbers are those of the file.
   */
  struct tl_node_config config;
  bool answers;   /* the node does */
  bool exact;     /* and it tells this user its settings */
  int64_t loaded; /* in_force_loaded, if it answers */

  /* Private; zero before the first call. */
  char volume[TL_NAME_SIZE], control[PATH_MAX], file[PATH_MAX];
  char values[IN_FORCE_KEYS][IN_FORCE_VALUE];
};

/* Ask the node of VOLUME at CONTROL.  FILE is its configuration as it is now,
 * or NULL if that is unusable.  If no node listens, FILE is what counts.
 */
void in_force_read (struct in_force *settings, const char *volume,
                    const char *control, const struct tl_node_config *file);

/* The same from the path of the file, which may be NULL for the usual one.
 * CONTROL may be NULL too.  The caller clears PARAMETERS, which get the file.
 * False, with ERROR, if the file is unusable for root.
 */
bool in_force_find (struct in_force *settings, const char *volume,
                    const char *control, const char *file,
                    struct tl_parameters *parameters, char error[1024]);

/* Update root's record, if the node has answered.  False with errno. */
bool in_force_record (const struct in_force *settings);

/* After a reload of the node at CONTROL: update its record, if it has one. */
void in_force_reloaded (const char *control);

/* When the node with this STATUS started or took its arbiter; nanoseconds. */
int64_t in_force_loaded (const char *control, const json_t *status);

/* The user of the node at CONTROL, from the kernel.  False if it is unknown. */
bool in_force_node_user (const char *control, struct ucred *who);

/* For an operator's command, which also works without a node: the user who is
 * to run the arbiter of CONFIG, as twinlog-security(7) describes.  False, with
 * ERROR, if that is unknown.
 */
bool in_force_user (const struct tl_node_config *config, struct ucred *who,
                    char error[1024]);

/* Run the arbiter's command as WHO.  The caller clears the result. */
struct run in_force_ask_arbiter (const struct tl_node_config *config,
                                 const struct ucred *who, const char *verb,
                                 const char *option, int64_t limit);

#endif
