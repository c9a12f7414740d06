/* Words of others in a message of ours.  Pure, any thread. */
#ifndef TWINLOG_LIB_LINE_H
#define TWINLOG_LIB_LINE_H

#define TL_REASON 256 /* why something failed, in one line */

/* Make TEXT one line, with nothing that a terminal would obey: each control
 * character but the tab becomes a '?'.
 */
static inline void
tl_one_line (char *text)
{
  for (; *text; text++)
    if (((unsigned char)*text < ' ' && *text != '\t') || *text == 127)
      *text = '?';
}

#endif
