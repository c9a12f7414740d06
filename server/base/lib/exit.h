/* Exit status of a command, as the manual has them. */
#ifndef TWINLOG_LIB_EXIT_H
#define TWINLOG_LIB_EXIT_H

enum tl_status_code {
  TL_DONE = 0,
  TL_FAILED = 1,
  TL_USAGE = 2,
  TL_REFUSED = 3, /* to protect data */
  TL_UNREACHABLE = 4,
  TL_TIMED_OUT = 5
};

#endif
