/* A fact is yes, no or unknown.  Zeroed memory knows nothing. */
#ifndef TWINLOG_LIB_FACT_H
#define TWINLOG_LIB_FACT_H

enum tl_fact { TL_UNKNOWN, TL_NO, TL_YES };

static inline enum tl_fact
tl_fact_of (bool holds)
{
  return holds ? TL_YES : TL_NO;
}

#endif
