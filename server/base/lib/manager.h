/* The service manager, such as systemd, that started this process and listens
 * to it: sd_notify(3).
 */
#ifndef TWINLOG_LIB_MANAGER_H
#define TWINLOG_LIB_MANAGER_H

#define TL_MANAGER_READY "READY=1"

/* Is there one? */
bool tl_manager_listens (void);

/* Tell it TEXT, lines of the form NAME=VALUE.  Where there is none, nobody
 * waits for it.  Blocks for a second at most.  False with errno set.  Any
 * thread.
 */
bool tl_manager_tell (const char *text);

#endif
