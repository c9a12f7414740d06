/* The watcher's next report, while its parts fill it in. */
#ifndef TWINLOG_AGENT_DRAFT_H
#define TWINLOG_AGENT_DRAFT_H

#include "status/report.h"

struct report_draft {
  struct tl_agent_report is; /* it owns its JSON */

  /* Room for the texts that the watcher does not have anyway. */
  size_t used;
  char texts[24 << 10];
};

/* The result lasts as long as DRAFT. */
const char *report_text (struct report_draft *draft, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* As inspect_found. */
void report_found (struct report_draft *draft, enum tl_finding finding,
                   const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
