/* What the files of this room share. */
#ifndef TWINLOG_TLS_INTERNAL_H
#define TWINLOG_TLS_INTERNAL_H

#include "tls/psk.h"
#include "tls/tls.h"

#include <gnutls/gnutls.h>
#include <pthread.h>

/* When a certificate of a chain begins or ends. */
struct tl_date {
  time_t time;      /* 0: there is no such limit */
  const char *file; /* that has the certificate */
  bool authority;   /* it is not the node's own */
};

struct tl_keys {
  unsigned holders;
  char node[TL_NAME_SIZE], peer[TL_NAME_SIZE];

  /* Of tls-psk=. */
  struct tl_psks psks;
  const struct tl_psk *own[TL_PSK_KEYS]; /* the newest first */
  unsigned n_own;
  gnutls_psk_client_credentials_t psk_client;
  gnutls_psk_server_credentials_t psk_server;

  /* Of the node's own key, whose credentials are in `server`. */
  char fingerprint[TL_FINGERPRINT_SIZE];
  gnutls_datum_t pem;

  /* Of tls-certificates=. */
  gnutls_certificate_credentials_t client, server;
  char directory[256];            /* for messages */
  struct tl_date from, until;     /* all of the node's chains are valid */
  const char *fault, *fault_file; /* whatever the time; NULL: there is none */
};

struct tl_tls {
  struct tl_tls_facts facts;
  gnutls_session_t session; /* NULL before the first step */
  int fd;
  bool dialled;
  unsigned own;   /* the key that it dials with */
  unsigned steps; /* of the handshake that are done */
  size_t taken;   /* bytes that were read in it */
  int error;      /* errno of the socket in it */
  struct tl_pin pin;
  char key[TL_FINGERPRINT_SIZE]; /* room for facts.proof.key */
  char reason[200];              /* room for facts.failure */

  pthread_mutex_t lock; /* guards the session and `records`; the last lock */
  struct tl_records *records; /* once the peer has proved itself */
};

/* All of the file PATH of the parameter KEY, for tl_keys_wipe.  0, or -1 with
 * errno and one line in ERROR.
 */
int tl_keys_read (const char *key, const char *path, bool secret,
                  gnutls_datum_t *content, char *error, size_t error_size);
void tl_keys_wipe (gnutls_datum_t *content);

int tl_certificates_load (struct tl_keys *keys, const char *directory,
                          char *error, size_t error_size);

/* Note the dates and the fault of the chain in FILE, with which KEYS dial as a
 * CLIENT, or accept.  AUTHORITIES: ca-cert.pem.  False where memory is short.
 */
bool tl_chain_judge (struct tl_keys *keys, bool client, const char *file,
                     const gnutls_datum_t *authorities);

/* What is wrong with the certificate of the other side, or NULL. */
const char *tl_certificates_verify (const struct tl_tls *tls);

/* The fingerprint of a public key in DER.  False where memory is short. */
bool tl_fingerprint (const gnutls_datum_t *der, char text[TL_FINGERPRINT_SIZE]);

/* The handshake is over.  False where memory is short. */
bool tl_records_begin (struct tl_tls *tls);

#endif
