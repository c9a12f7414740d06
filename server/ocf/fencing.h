/* Pacemaker's fencer, through stonith_admin(8).  One thread. */
#ifndef TWINLOG_OCF_FENCING_H
#define TWINLOG_OCF_FENCING_H

#include "ocf/ocf.h"

#include "ocf/rules.h"

#define FENCING_HOST_SIZE 256

/* Pacemaker's name for the machine of NODE, by MAP, which is NULL or has the
 * form NODE:HOST;NODE:HOST.  False: MAP has another form.
 */
bool fencing_host (const char *map, const char *node,
                   char host[FENCING_HOST_SIZE]);

/* What the fencer's history in XML, with times in UTC, says of HOST. */
struct tl_fencing fencing_parse (const char *xml, const char *host);

struct tl_fencing fencing_read (const char *host);

/* From the XML of crm_mon(8).  PEER: Pacemaker's name for the other machine. */
struct tl_cluster_facts fencing_parse_cluster (const char *xml,
                                               const char *peer);

/* Have HOST fenced, and wait while the action has time.  False with WHY. */
bool fencing_request (const char *host, char why[OCF_LINE]);

#endif
