/* The table by which a report is encoded and decoded. */
#ifndef TWINLOG_STATUS_REPORT_KEYS_H
#define TWINLOG_STATUS_REPORT_KEYS_H

#include "rules/report.h"

enum key_type {
  KEY_BOOL,
  KEY_FACT,    /* TL_UNKNOWN is left out */
  KEY_NUMBER,  /* of 32 bits without a sign, or of 64 */
  KEY_DECIMAL, /* a number as text, since JSON's numbers have 53 bits */
  KEY_SECONDS, /* milliseconds, sent as whole seconds */
  KEY_TIME,    /* ... or with a fraction */
  KEY_AGE,     /* the same; TL_VERY_OLD if it is missing or absurd */
  KEY_TEXT,    /* NULL is left out */
  KEY_TEXTS,
  KEY_WORD,  /* an enum */
  KEY_WORDS, /* a set with the bit 1 << VALUE for each value of an enum */
  KEY_JSON,  /* NULL is left out */
  KEY_FINDINGS,
  KEY_ADVISORIES,
  KEY_SPARES,
  KEY_OBJECT, /* with MEMBERS of the same struct */
  KEY_LIST,   /* of objects with MEMBERS of an array's elements */
};

enum key_flag {
  KEY_OPTIONAL = 1 << 0, /* false, 0 and "" are left out */
  KEY_NULLABLE = 1 << 1, /* null stands for "" or TL_UNCOUNTED */
  KEY_IF_HAD = 1 << 2,   /* it is left out unless the bool at HAD is true */
  KEY_READ = 1 << 3,     /* it is only decoded */
};

/* A list of these ends with a NULL name. */
struct report_key {
  const char *name;
  enum key_type type;
  size_t at, size; /* the field's offset; and its size, or that of an element */
  /* Its value if the key is missing or unusable; TL_UNKNOWN for a fact. */
  uint64_t missing;
  unsigned flags;
  size_t had; /* the offset of a bool: the report has this key; 0: none */

  const char *(*word) (unsigned value);
  unsigned most; /* the number of words, or the room of a list */
  size_t count;  /* the offset of a list's length */
  const struct report_key *members;
};

extern const struct report_key report_keys[];

#endif
