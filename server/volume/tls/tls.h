/* TLS 1.3 for the mirror, by GnuTLS: the keys of a node, the handshake in which
 * both nodes prove who they are, and the records.  twinlog-security(7).
 *
 * It knows one socket and no node, and may call file/file.h.
 */
#ifndef TWINLOG_TLS_H
#define TWINLOG_TLS_H

#include "core/pin.h"

#include <stddef.h>
#include <sys/socket.h>
#include <time.h>

enum tl_tls_mode { TL_TLS_OFF, TL_TLS_REQUIRE };

/* The parameters whose names begin with tls. */
struct tl_tls_config {
  enum tl_tls_mode mode;
  const char *psk;          /* absolute path of a file, or */
  const char *certificates; /* of a directory */
  const char *peer;         /* NULL: the other node in the file of psk */
  bool own;                 /* neither is given: the node uses its own key */
  bool typed;               /* so no volume admits a plain peer */
};

/* ---- Keys ---- */

/* They never change.  Each connection holds those that it began with. */
struct tl_keys;

/* Read the configured ones of NODE; NULL if none are in use.  0, or -1 with one
 * line in ERROR.
 */
int tl_keys_load (struct tl_keys **keys, const struct tl_tls_config *config,
                  const char *node, char *error, size_t error_size);

/* The same, but keys that are TL_KEYS_INVALID now are refused.  A node that
 * starts takes those too: its clock may not be set yet, and its spool may have
 * the only copy.
 */
int tl_keys_load_valid (struct tl_keys **keys,
                        const struct tl_tls_config *config, const char *node,
                        char *error, size_t error_size);

#define TL_OWN_KEY_SUFFIX ".key" /* of state= */

/* Read the node's own key, beside the state file STATE.  1: there is none.  0,
 * or -1 with one line in ERROR, like the next two.
 */
int tl_own_key_read (struct tl_keys **keys, const char *state, char *error,
                     size_t error_size);

/* Make one, which is durable before anybody can pin it. */
int tl_own_key_make (struct tl_keys **keys, const char *state, char *error,
                     size_t error_size);

/* Write it again if its file is gone, and then return 1.  Any thread. */
int tl_own_key_restore (const struct tl_keys *keys, const char *state,
                        char *error, size_t error_size);

/* Only for a new key, which nobody can have pinned. */
void tl_own_key_remove (const char *state);

/* These five take NULL.  What was loaded is let go by one thread, the same
 * that makes and frees connections.
 */
void tl_keys_release (struct tl_keys *keys);
struct tl_keys *tl_keys_hold (struct tl_keys *keys);

/* Of the node's own key; NULL for configured keys. */
const char *tl_keys_fingerprint (const struct tl_keys *keys);

/* When the first certificate of this node's chain expires; 0: never. */
time_t tl_keys_expiry (const struct tl_keys *keys);

enum tl_validity { TL_KEYS_VALID, TL_KEYS_EXPIRING, TL_KEYS_INVALID };

/* Would a peer with the same ca-cert.pem accept them at NOW, and for 30 days
 * more?  If not, TEXT has one line.
 */
enum tl_validity tl_keys_validity (const struct tl_keys *keys, time_t now,
                                   char *text, size_t text_size);

/* How many this node has to dial with. */
unsigned tl_keys_own (const struct tl_keys *keys);

/* ---- The handshake ---- */

/* The first byte that a dialler sends; no frame begins with it. */
#define TL_TLS_FIRST 0x16
#define TL_TLS_LACKS "does it have tls=off, or an earlier release?"

/* What the dialler wants: its first byte after the handshake.  The other node
 * sends it back, so that both know that they were let in.  A node that has
 * pinned another key sends TL_TLS_OTHER_KEY instead.
 */
enum tl_tls_wish {
  TL_WISH_NONE,        /* of who has accepted, until it is told */
  TL_WISH_TALK = 'T',  /* frames follow */
  TL_WISH_RENEW = 'R', /* nothing follows: the other is to connect anew */
};

#define TL_TLS_OTHER_KEY 'K'

enum tl_tls_step { TL_TLS_DONE, TL_TLS_READS, TL_TLS_WRITES, TL_TLS_FAILED };

struct tl_tls;

/* On the socket FD, which stays the caller's.  A dialler has a WISH, and takes
 * the key OWN, 0 being the newest.  PIN is copied.  NULL where memory is short.
 */
struct tl_tls *tl_tls_new (struct tl_keys *keys, int fd, enum tl_tls_wish wish,
                           unsigned own, const struct tl_pin *pin);
void tl_tls_free (struct tl_tls *tls);

/* Go on as far as that goes without waiting.  It may compute for as long as a
 * stranger likes.  Any one thread.
 */
enum tl_tls_step tl_tls_shake (struct tl_tls *tls);

/* What came of it; fixed after TL_TLS_DONE or TL_TLS_FAILED. */
struct tl_tls_facts {
  const char *failure; /* no byte of it is the other side's */
  struct tl_keys *keys;
  struct tl_proof proof; /* of the other side */
  bool refuses, refused; /* its key here, and this node's key there */
  const char *user;      /* whose key of tls-psk= is in use, or NULL */
  const char *cipher;    /* its name */
  enum tl_tls_wish wish;
};

const struct tl_tls_facts *tl_tls_facts (const struct tl_tls *tls);

/* ---- Records ---- */

/* One thread may send while another one receives. */

#define TL_TLS_RECORD 16384u /* plain bytes of one, at most */
#define TL_TLS_INPUT 262144u /* bytes of tl_tls_input */
#define TL_TLS_DAMAGED "a TLS record was modified or replayed in transit"

/* Both are like sendmsg that does not wait.  The next MESSAGE begins with the
 * first byte that was not taken.  The output gets MSG_MORE in msg_flags if
 * another send follows at once.
 */
typedef ssize_t tl_tls_output (void *opaque, const struct msghdr *message);
ssize_t tl_tls_send (struct tl_tls *tls, const struct msghdr *message,
                     tl_tls_output *output, void *opaque);

/* Where to read from the socket. */
void *tl_tls_input (struct tl_tls *tls);

/* *N bytes were read there.  All that they complete goes TO a place with room
 * for *N + TL_TLS_RECORD bytes, and *N says how much.  Returns why the
 * connection must go, or NULL.
 */
const char *tl_tls_decrypt (struct tl_tls *tls, void *to, size_t *n);

#endif
