/* `twinlog arbiter`: runs the helper that a volume's file configures. */
#ifndef TWINLOG_CLIENT_ARBITER_H
#define TWINLOG_CLIENT_ARBITER_H

struct arguments;

int command_arbiter (const struct arguments *arguments);

#endif
