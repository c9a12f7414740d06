/* A node's parameters, as a command on the node's machine reads them. */
#ifndef TWINLOG_CLIENT_CONFIGURATION_H
#define TWINLOG_CLIENT_CONFIGURATION_H

#include "config/parameters.h"

/* For tl_parameters_init: paths and addresses are those of this machine. */
extern const struct tl_host configuration_host;

/* Add FILE to PARAMETERS and check them.  Root runs the file's commands, so
 * nobody else may be able to change it.  False with ERROR.
 */
bool configuration_read (struct tl_parameters *parameters, const char *file,
                         char *error, size_t size);

#endif
