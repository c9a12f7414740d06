/* The log of every twinlog program.  Any thread, and any fork. */
#ifndef TWINLOG_LIB_LOG_H
#define TWINLOG_LIB_LOG_H

#include <stdarg.h>

/* Bytes of a message; the rest is cut. */
#define TL_LOG_TEXT 8192

/* The priorities of syslog.  A healthy pair logs nothing at TL_WARNING or
 * above, not even during a start, a planned move or a clean stop.
 */
enum tl_level {
  TL_CRITICAL = 2, /* this machine resets itself */
  TL_ERROR,        /* an operation has failed, or writes may be lost */
  TL_WARNING,      /* redundancy is lost, or something needs attention */
  TL_NOTICE,       /* an unusual event that needs no action */
  TL_INFO
};

enum tl_log_route {
  TL_TO_STDERR,
  TL_TO_SYSLOG,
  TL_TO_BOTH,  /* but only once if standard error is the journal */
  TL_TO_EITHER /* syslog if a write to standard error would block */
};

/* The strings must outlive the last message.  0 is the default of each. */
struct tl_log_setup {
  enum tl_log_route route;
  const char *stderr_name, *syslog_name; /* begins a message, with a colon */
  int facility;                          /* instead of that of openlog */
  bool one_line; /* newlines and tabs become a '?' too */
  bool dry_run;  /* no message is above TL_NOTICE */
  /* A warning or error that this process or its forks keep repeating has its
   * level once an hour, and TL_INFO in between.
   */
  bool retries;
};

/* Call this while no other thread logs.  Until then, messages go to standard
 * error, and begin with "twinlog".
 */
void tl_log_open (const struct tl_log_setup *setup);

/* Each line of the message gets LEVEL, and a '?' for each character that is not
 * printable.  errno is preserved.
 */
void tl_log (enum tl_level level, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));
void tl_vlog (enum tl_level level, const char *format, va_list arguments)
    __attribute__ ((format (printf, 2, 0)));

/* Is standard error the stream that systemd has connected to the journal? */
bool tl_log_in_journal (void);

#endif
