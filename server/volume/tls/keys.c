/* The keys of a node, from its files. */
#include "tls/internal.h"
#include "file/file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int
tl_keys_read (const char *key, const char *path, bool secret,
              gnutls_datum_t *content, char *error, size_t error_size)
{
  int fd = tl_file_read (key, path, secret, error, error_size), why;
  size_t length;

  *content = (gnutls_datum_t){NULL, 0};
  if (fd == -1)
    return -1;
  content->data = (unsigned char *)tl_file_load (fd, &length);
  if (content->data) {
    content->size = (unsigned)length;
    return 0;
  }
  why = errno;
  snprintf (error, error_size, "%s=%s: cannot read the file: %s", key, path,
            strerror (why));
  errno = why;
  return -1;
}

void
tl_keys_wipe (gnutls_datum_t *content)
{
  if (content->data)
    explicit_bzero (content->data, content->size);
  free (content->data);
  *content = (gnutls_datum_t){NULL, 0};
}

/* ---- Keys that both nodes know ---- */

static int
hand_out (struct tl_tls *tls, const struct tl_psk *psk, gnutls_datum_t *key)
{
  key->data = gnutls_malloc (psk->size);
  if (!key->data)
    return -1;
  memcpy (key->data, psk->key, psk->size);
  key->size = psk->size;
  tls->facts.user = psk->user;
  return 0;
}

static int
key_to_dial (gnutls_session_t session, char **user, gnutls_datum_t *key)
{
  struct tl_tls *tls = gnutls_session_get_ptr (session);
  const struct tl_psk *psk = tls->facts.keys->own[tls->own];

  *user = gnutls_strdup (psk->user);
  if (*user && hand_out (tls, psk, key) == 0)
    return 0;
  gnutls_free (*user);
  return -1;
}

/* Only those of the peer: so nobody can lead a node's call back to itself. */
static int
key_to_accept (gnutls_session_t session, const char *user, gnutls_datum_t *key)
{
  struct tl_tls *tls = gnutls_session_get_ptr (session);
  const struct tl_keys *keys = tls->facts.keys;
  const struct tl_psk *psk = tl_psk_find (&keys->psks, user);

  if (psk && strcmp (psk->node, keys->peer) == 0)
    return hand_out (tls, psk, key);
  tls->facts.failure = "it names no key that the peer has in tls-psk=";
  return 1; /* GnuTLS makes one up: the caller learns no name */
}

/* Which are this node's, and who is the other one? */
static int
sort_psks (struct tl_keys *keys, const char *path, char *error,
           size_t error_size)
{
  bool given = keys->peer[0], found = false;

  for (unsigned i = keys->psks.n; i-- > 0;) {
    const struct tl_psk *psk = &keys->psks.at[i];

    if (strcmp (psk->node, keys->node) == 0)
      keys->own[keys->n_own++] = psk;
    else if (!keys->peer[0])
      strcpy (keys->peer, psk->node);
    found = found || strcmp (psk->node, keys->peer) == 0;
  }
  if (!keys->n_own || !found) {
    snprintf (error, error_size,
              "tls-psk=%s: there is no key of %s node; add one with psktool -p "
              "%s -u %s",
              path, keys->n_own ? "the other" : "this", path,
              !keys->n_own ? keys->node
              : given      ? keys->peer
                           : "NODE");
    return -1;
  }
  for (unsigned i = 0; i < keys->psks.n && !given; i++) {
    const char *node = keys->psks.at[i].node;

    if (strcmp (node, keys->node) != 0 && strcmp (node, keys->peer) != 0) {
      snprintf (error, error_size,
                "tls-psk=%s: the peer may be %s or %s; give tls-peer=NODE",
                path, node, keys->peer);
      return -1;
    }
  }
  return 0;
}

static int
load_psks (struct tl_keys *keys, const char *path, char *error,
           size_t error_size)
{
  gnutls_datum_t text;
  const char *bad;
  unsigned line;

  if (tl_keys_read ("tls-psk", path, true, &text, error, error_size) == -1)
    return -1;
  bad = tl_psk_parse (&keys->psks, (const char *)text.data, text.size, &line);
  tl_keys_wipe (&text);
  if (bad) {
    snprintf (error, error_size, "tls-psk=%s:%u: %s", path, line, bad);
    return -1;
  }
  if (gnutls_psk_allocate_client_credentials (&keys->psk_client) < 0 ||
      gnutls_psk_allocate_server_credentials (&keys->psk_server) < 0) {
    snprintf (error, error_size, "no memory for the keys");
    return -1;
  }
  gnutls_psk_set_client_credentials_function (keys->psk_client, key_to_dial);
  gnutls_psk_set_server_credentials_function (keys->psk_server, key_to_accept);
  return sort_psks (keys, path, error, error_size);
}

/* ---- Of either kind ---- */

int
tl_keys_load (struct tl_keys **result, const struct tl_tls_config *config,
              const char *node, char *error, size_t error_size)
{
  struct tl_keys *keys;

  *result = NULL;
  if (config->mode == TL_TLS_OFF || config->own)
    return 0;
  keys = calloc (1, sizeof *keys);
  if (!keys) {
    snprintf (error, error_size, "no memory for the keys");
    return -1;
  }
  keys->holders = 1;
  snprintf (keys->node, sizeof keys->node, "%s", node);
  if (config->peer)
    snprintf (keys->peer, sizeof keys->peer, "%s", config->peer);
  if ((config->psk ? load_psks (keys, config->psk, error, error_size)
                   : tl_certificates_load (keys, config->certificates, error,
                                           error_size)) == -1) {
    tl_keys_release (keys);
    return -1;
  }
  *result = keys;
  return 0;
}

void
tl_keys_release (struct tl_keys *keys)
{
  if (!keys || --keys->holders)
    return;
  if (keys->psk_client)
    gnutls_psk_free_client_credentials (keys->psk_client);
  if (keys->psk_server)
    gnutls_psk_free_server_credentials (keys->psk_server);
  if (keys->client)
    gnutls_certificate_free_credentials (keys->client);
  if (keys->server)
    gnutls_certificate_free_credentials (keys->server);
  tl_keys_wipe (&keys->pem);
  explicit_bzero (keys, sizeof *keys);
  free (keys);
}

struct tl_keys *
tl_keys_hold (struct tl_keys *keys)
{
  if (keys)
    keys->holders++;
  return keys;
}

const char *
tl_keys_fingerprint (const struct tl_keys *keys)
{
  return keys && keys->fingerprint[0] ? keys->fingerprint : NULL;
}

unsigned
tl_keys_own (const struct tl_keys *keys)
{
  return keys->server ? 1 : keys->n_own;
}
