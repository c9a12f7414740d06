/* A fact is yes, no or unknown.  Zeroed memory knows nothing. */
#ifndef TWINLOG_CORE_FACT_H
#define TWINLOG_CORE_FACT_H

enum tl_fact { TL_UNKNOWN, TL_NO, TL_YES };

#endif
