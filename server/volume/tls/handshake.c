/* The handshake of TLS 1.3, always with a fresh exchange of keys and without
 * tickets or early data; then the dialler's wish, and its echo.  GnuTLS reads
 * no byte beyond the record that it waits for, so that records.c
 * finds the next one whole in the socket.
 */
#include "tls/internal.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Bytes that the other side may send before it has proved itself. */
#define STRANGER_MOST 32768u

#define PRIORITY                                                               \
  "SECURE128:%PROFILE_MEDIUM:-VERS-ALL:+VERS-TLS1.3:+ECDHE-PSK:-GROUP-ALL:"    \
  "+GROUP-X25519:+GROUP-SECP256R1:-CIPHER-ALL:+AES-128-GCM"
#define RAW_KEYS ":-CTYPE-ALL:+CTYPE-CLI-RAWPK:+CTYPE-SRV-RAWPK"

#define SAME_KIND                                                              \
  "both nodes need the same kind of keys; see tls-psk= and tls-certificates="

struct tl_tls *
tl_tls_new (struct tl_keys *keys, int fd, enum tl_tls_wish wish, unsigned own,
            const struct tl_pin *pin)
{
  struct tl_tls *tls = calloc (1, sizeof *tls);

  if (!tls)
    return NULL;
  tls->facts.keys = tl_keys_hold (keys);
  tls->pin = *pin;
  tls->facts.wish = wish;
  tls->dialled = wish != TL_WISH_NONE;
  tls->fd = fd;
  tls->own = own;
  pthread_mutex_init (&tls->lock, NULL);
  return tls;
}

void
tl_tls_free (struct tl_tls *tls)
{
  if (!tls)
    return;
  if (tls->session)
    gnutls_deinit (tls->session);
  tl_keys_release (tls->facts.keys);
  pthread_mutex_destroy (&tls->lock);
  free (tls->records);
  free (tls);
}

const struct tl_tls_facts *
tl_tls_facts (const struct tl_tls *tls)
{
  return &tls->facts;
}

/* ---- What GnuTLS calls ---- */

static ssize_t
push (gnutls_transport_ptr_t opaque, const void *bytes, size_t size)
{
  struct tl_tls *tls = opaque;
  ssize_t n = send (tls->fd, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);

  tls->error = errno;
  return n;
}

static ssize_t
pull (gnutls_transport_ptr_t opaque, void *bytes, size_t size)
{
  struct tl_tls *tls = opaque;
  ssize_t n;

  if (tls->taken + size > STRANGER_MOST) {
    tls->facts.failure = "its handshake is longer than 32 KiB";
    return 0;
  }
  n = recv (tls->fd, bytes, size, MSG_DONTWAIT);
  tls->error = errno;
  if (n > 0)
    tls->taken += (size_t)n;
  return n;
}

static int
verify (gnutls_session_t session)
{
  struct tl_tls *tls = gnutls_session_get_ptr (session);

  tls->facts.failure = tl_certificates_verify (tls);
  if (tls->facts.failure)
    return GNUTLS_E_CERTIFICATE_ERROR;
  tls->facts.proof.node = tls->facts.keys->peer;
  return 0;
}

/* Any key passes the handshake.  A refusal comes after it, so that the other
 * node knows who refuses.
 */
static int
note_key (gnutls_session_t session)
{
  struct tl_tls *tls = gnutls_session_get_ptr (session);
  unsigned n = 0;
  const gnutls_datum_t *key = gnutls_certificate_get_peers (session, &n);

  if (n != 1 ||
      gnutls_certificate_type_get2 (session, GNUTLS_CTYPE_PEERS) !=
          GNUTLS_CRT_RAWPK ||
      !tl_fingerprint (key, tls->key))
    return GNUTLS_E_UNSUPPORTED_CERTIFICATE_TYPE;
  return 0;
}

/* ---- The steps: each gives 0, or an error of GnuTLS ---- */

static int
set_credentials (struct tl_tls *tls)
{
  const struct tl_keys *keys = tls->facts.keys;

  if (!keys->server)
    return gnutls_credentials_set (tls->session, GNUTLS_CRD_PSK,
                                   tls->dialled ? (void *)keys->psk_client
                                                : (void *)keys->psk_server);
  if (!tls->dialled)
    gnutls_certificate_server_set_request (tls->session, GNUTLS_CERT_REQUIRE);
  gnutls_certificate_send_x509_rdn_sequence (tls->session, 1);
  gnutls_session_set_verify_function (tls->session,
                                      keys->client ? verify : note_key);
  return gnutls_credentials_set (tls->session, GNUTLS_CRD_CERTIFICATE,
                                 tls->dialled && keys->client ? keys->client
                                                              : keys->server);
}

static int
begin (struct tl_tls *tls)
{
  unsigned flags =
      tls->dialled ? GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT : GNUTLS_SERVER;
  bool raw = tl_keys_fingerprint (tls->facts.keys);
  gnutls_session_t session;
  int r = gnutls_init (&session, flags | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS |
                                     (raw ? GNUTLS_ENABLE_RAWPK : 0));

  if (r < 0)
    return r;
  tls->session = session;
  gnutls_session_set_ptr (session, tls);
  gnutls_transport_set_ptr (session, tls);
  gnutls_transport_set_push_function (session, push);
  gnutls_transport_set_pull_function (session, pull);
  gnutls_handshake_set_timeout (session, 0); /* the caller has a deadline */
  gnutls_handshake_set_max_packet_length (session, STRANGER_MOST);
  r = gnutls_priority_set_direct (session, raw ? PRIORITY RAW_KEYS : PRIORITY,
                                  NULL);
  return r < 0 ? r : set_credentials (tls);
}

static int
shake (struct tl_tls *tls)
{
  int r = gnutls_handshake (tls->session);

  if (r < 0)
    return r;
  if (tls->facts.user && gnutls_kx_get (tls->session) == GNUTLS_KX_ECDHE_PSK)
    tls->facts.proof.node = tls->facts.keys->peer;
  if (tls->key[0])
    tls->facts.proof.key = tls->key;
  tls->facts.refuses = !tl_pin_admits (&tls->pin, &tls->facts.proof);
  /* However it came to its end, one of the proofs was given. */
  return (tls->facts.proof.node || tls->facts.proof.key) && !tls->facts.failure
             ? 0
             : GNUTLS_E_INSUFFICIENT_CREDENTIALS;
}

static int
tell_wish (struct tl_tls *tls)
{
  char wish = tls->facts.refuses ? TL_TLS_OTHER_KEY : (char)tls->facts.wish;
  ssize_t n = gnutls_record_send (tls->session, &wish, 1);

  return n < 0 ? (int)n : 0;
}

static int
hear_wish (struct tl_tls *tls)
{
  unsigned char wish[2];
  ssize_t n = gnutls_record_recv (tls->session, wish, sizeof wish);

  if (n < 0)
    return (int)n;
  if (n != 1)
    return GNUTLS_E_UNEXPECTED_PACKET;
  tls->facts.refused = tls->facts.proof.key && wish[0] == TL_TLS_OTHER_KEY;
  if (!tls->dialled)
    tls->facts.wish = wish[0] == TL_WISH_RENEW ? TL_WISH_RENEW : TL_WISH_TALK;
  return tls->facts.refuses || tls->facts.refused || wish[0] == tls->facts.wish
             ? 0
             : GNUTLS_E_UNEXPECTED_PACKET;
}

static int
finish (struct tl_tls *tls)
{
  if (tls->facts.refuses || tls->facts.refused) {
    tls->facts.failure = tls->facts.refuses
                             ? "it does not have the pinned key"
                             : "it has pinned another key than this node's";
    return GNUTLS_E_INSUFFICIENT_CREDENTIALS;
  }
  tls->facts.cipher = gnutls_cipher_get_name (gnutls_cipher_get (tls->session));
  return tl_records_begin (tls) ? 0 : GNUTLS_E_MEMORY_ERROR;
}

static const char *
explain (struct tl_tls *tls, int error)
{
  switch (error) {
  case GNUTLS_E_PUSH_ERROR:
  case GNUTLS_E_PULL_ERROR:
    if (tls->error != ECONNRESET && tls->error != EPIPE)
      return strerror (tls->error);
    /* fall through */
  case GNUTLS_E_PREMATURE_TERMINATION:
    return tls->dialled && !tls->taken ? "it does not answer TLS; " TL_TLS_LACKS
                                       : "it disconnected during the TLS "
                                         "handshake; its status may say why";
  case GNUTLS_E_FATAL_ALERT_RECEIVED:
    if (tl_keys_fingerprint (tls->facts.keys))
      return "it refuses the handshake; " SAME_KIND;
    return tls->facts.keys->server
               ? "it refuses the certificate of this node; its status says why"
               : "it refuses the key; tls-psk= must be the same file on both "
                 "nodes";
  case GNUTLS_E_RECEIVED_ILLEGAL_PARAMETER:
    if (tls->facts.user)
      return "it has another key; tls-psk= must be the same file on both nodes";
    break;
  case GNUTLS_E_INSUFFICIENT_CREDENTIALS:
  case GNUTLS_E_NO_CIPHER_SUITES:
  case GNUTLS_E_UNSUPPORTED_VERSION_PACKET:
  case GNUTLS_E_UNSUPPORTED_CERTIFICATE_TYPE:
    return "it offers no TLS 1.3 with this node's kind of keys";
  case GNUTLS_E_CERTIFICATE_REQUIRED:
  case GNUTLS_E_NO_CERTIFICATE_FOUND:
    return "it shows no certificate";
  default:
    break;
  }
  snprintf (tls->reason, sizeof tls->reason, "TLS: %s",
            gnutls_strerror (error));
  return tls->reason;
}

enum tl_tls_step
tl_tls_shake (struct tl_tls *tls)
{
  int (*const steps[]) (struct tl_tls *) = {
      begin, shake, tls->dialled ? tell_wish : hear_wish,
      tls->dialled ? hear_wish : tell_wish, finish};
  int r = 0;

  while (tls->steps < countof (steps) && (r = steps[tls->steps](tls)) == 0)
    tls->steps++;
  if (r == 0)
    return TL_TLS_DONE;
  if (r == GNUTLS_E_AGAIN || r == GNUTLS_E_INTERRUPTED)
    return gnutls_record_get_direction (tls->session) ? TL_TLS_WRITES
                                                      : TL_TLS_READS;
  if (!tls->facts.failure)
    tls->facts.failure = explain (tls, r);
  if (steps[tls->steps] == shake)
    gnutls_alert_send_appropriate (tls->session, r);
  return TL_TLS_FAILED;
}
