/* `twinlog setup`. */
#ifndef TWINLOG_CLIENT_SETUP_COMMAND_H
#define TWINLOG_CLIENT_SETUP_COMMAND_H

struct arguments;

int command_setup (const struct arguments *arguments);

#endif
