/* The file of tls-psk=, as psktool(1) writes it: USER:HEX on each line.  A user
 * is NODE, or NODE@LABEL where a node has several keys.  Pure, any thread.
 */
#ifndef TWINLOG_TLS_PSK_H
#define TWINLOG_TLS_PSK_H

#include "core/view.h"

#define TL_PSK_KEYS 32
#define TL_PSK_LEAST 16 /* bytes of a key */
#define TL_PSK_MOST 512

struct tl_psk {
  char user[2 * TL_NAME_SIZE];
  char node[TL_NAME_SIZE];
  unsigned size;
  unsigned char key[TL_PSK_MOST];
};

struct tl_psks {
  unsigned n;
  struct tl_psk at[TL_PSK_KEYS];
};

/* Read LENGTH bytes of TEXT.  NULL, or what is wrong with *LINE; that never
 * tells anything of a key.
 */
const char *tl_psk_parse (struct tl_psks *psks, const char *text, size_t length,
                          unsigned *line);

/* The key of USER, or NULL. */
const struct tl_psk *tl_psk_find (const struct tl_psks *psks, const char *user);

#endif
