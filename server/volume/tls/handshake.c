/* The handshake of TLS 1.3, always with a fresh exchange of keys and without
 * tickets or early data; then the dialler's wish, and its echo.  GnuTLS reads
 * no byte beyond the record that it waits for, so that whoever does the records
 * afterwards finds the next one whole in the socket.
 */
#include "tls/internal.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Bytes that the other side may send before it has proved itself. */
#define STRANGER_MOST 32768u

#define PRIORITY(ciphers)                                                      \
  "SECURE128:%PROFILE_MEDIUM:-VERS-ALL:+VERS-TLS1.3:+ECDHE-PSK:-GROUP-ALL:"    \
  "+GROUP-X25519:+GROUP-SECP256R1:-CIPHER-ALL:" ciphers

struct tl_tls *
tl_tls_new (struct tl_keys *keys, int fd, enum tl_tls_wish wish, unsigned own)
{
  struct tl_tls *tls = calloc (1, sizeof *tls);

  if (!tls)
    return NULL;
  keys->holders++;
  tls->facts.keys = keys;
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
  tls->facts.peer = tls->facts.keys->peer;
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
  gnutls_session_set_verify_function (tls->session, verify);
  return gnutls_credentials_set (tls->session, GNUTLS_CRD_CERTIFICATE,
                                 tls->dialled ? keys->client : keys->server);
}

static int
begin (struct tl_tls *tls)
{
  unsigned flags =
      tls->dialled ? GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT : GNUTLS_SERVER;
  gnutls_session_t session;
  int r = gnutls_init (&session, flags | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS);

  if (r < 0)
    return r;
  tls->session = session;
  gnutls_session_set_ptr (session, tls);
  gnutls_transport_set_ptr (session, tls);
  gnutls_transport_set_push_function (session, push);
  gnutls_transport_set_pull_function (session, pull);
  gnutls_handshake_set_timeout (session, 0); /* the caller has a deadline */
  gnutls_handshake_set_max_packet_length (session, STRANGER_MOST);
  /* The kernel's cipher is agreed only where both nodes offer it. */
  tls->may_kernel = tls->facts.keys->kernel && tl_kernel_offer (tls->fd);
  r = gnutls_priority_set_direct (
      session,
      tls->may_kernel ? PRIORITY ("+CHACHA20-POLY1305:+AES-128-GCM")
                      : PRIORITY ("+AES-128-GCM"),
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
    tls->facts.peer = tls->facts.keys->peer;
  /* However it came to its end, one of both proofs was given. */
  return tls->facts.peer && !tls->facts.failure
             ? 0
             : GNUTLS_E_INSUFFICIENT_CREDENTIALS;
}

static int
tell_wish (struct tl_tls *tls)
{
  char wish = (char)tls->facts.wish;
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
  if (n != 1 || (wish[0] != TL_WISH_TALK && wish[0] != TL_WISH_RENEW) ||
      (tls->dialled && wish[0] != tls->facts.wish))
    return GNUTLS_E_UNEXPECTED_PACKET;
  tls->facts.wish = wish[0];
  return 0;
}

static int
finish (struct tl_tls *tls)
{
  int kernel = tls->may_kernel ? tl_kernel_take (tls) : 0;

  if (kernel == -1) {
    tls->facts.failure = "the kernel took only one of both keys";
    return GNUTLS_E_PUSH_ERROR;
  }
  tls->facts.cipher = gnutls_cipher_get_name (gnutls_cipher_get (tls->session));
  tls->facts.kernel = kernel;
  return kernel || tl_records_begin (tls) ? 0 : GNUTLS_E_MEMORY_ERROR;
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
    return tls->dialled && !tls->taken ? "it does not answer TLS; does it have "
                                         "tls-psk= or tls-certificates=?"
                                       : "it disconnected during the TLS "
                                         "handshake; its status may say why";
  case GNUTLS_E_FATAL_ALERT_RECEIVED:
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
