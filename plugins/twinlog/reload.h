/* The parameters once more, for twinlog reload. */
#ifndef TWINLOG_RELOAD_H
#define TWINLOG_RELOAD_H

#include "config/parameters.h"

/* Note the directory that relative paths begin in, before nbdkit leaves it. */
void tl_reload_init (void);

/* As `reload` of struct tl_node_config, for a node that began with STARTED. */
int tl_reload (const struct tl_parameters *started,
               struct tl_node_config *config, struct tl_keys **keys, char *text,
               size_t text_size);

#endif
