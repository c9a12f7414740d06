/* Whether Pacemaker manages a volume, and what gets in its way:
 * twinlog-pacemaker(7).  One thread.
 */
#ifndef TWINLOG_QUERY_PACEMAKER_H
#define TWINLOG_QUERY_PACEMAKER_H

/* It has a file for each volume whose resource is started on this machine. */
#define PACEMAKER_DIRECTORY "/run/twinlog.pacemaker"

bool pacemaker_has_started (const char *volume);

/* Has the cluster's configuration a resource for VOLUME, whether or not the
 * cluster runs?
 */
bool pacemaker_manages (const char *volume);

struct pacemaker_rivals {
  const char *volume;
  const char *policy; /* on-partner-loss= */
  bool takeover, auto_promote;
};

/* Call SAY with one line for each setting or unit that would also decide where
 * the volume is served.  Their number.
 */
unsigned pacemaker_conflicts (const struct pacemaker_rivals *rivals,
                              void (*say) (void *opaque, const char *line),
                              void *opaque);

#endif
