/* The key that a node makes for itself: Ed25519, in PKCS #8.  TLS shows it as a
 * raw public key (RFC 7250), so there is no certificate that could expire.
 */
#include "tls/internal.h"
#include "file/file.h"
#include "file/replace.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define DAMAGED "the file is damaged"

struct path {
  char text[PATH_MAX + sizeof TL_OWN_KEY_SUFFIX];
};

static struct path
path_beside (const char *state)
{
  struct path path;

  snprintf (path.text, sizeof path.text, "%s" TL_OWN_KEY_SUFFIX, state);
  return path;
}

bool
tl_fingerprint (const gnutls_datum_t *der, char text[TL_FINGERPRINT_SIZE])
{
  unsigned char hash[32];
  gnutls_datum_t base64;

  if (gnutls_hash_fast (GNUTLS_DIG_SHA256, der->data, der->size, hash) < 0 ||
      gnutls_base64_encode2 (&(gnutls_datum_t){hash, sizeof hash}, &base64) < 0)
    return false;
  snprintf (text, TL_FINGERPRINT_SIZE, "%.*s", (int)base64.size, base64.data);
  gnutls_free (base64.data);
  return true;
}

/* Make the credentials and the fingerprint from KEYS->pem. */
static bool
derive (struct tl_keys *keys)
{
  const gnutls_x509_crt_fmt_t pem = GNUTLS_X509_FMT_PEM;
  gnutls_privkey_t private = NULL;
  gnutls_pubkey_t public = NULL;
  gnutls_datum_t der = {}, text = {};
  bool done =
      gnutls_privkey_init (&private) == 0 &&
      gnutls_pubkey_init (&public) == 0 &&
      gnutls_privkey_import_x509_raw (private, &keys->pem, pem, NULL, 0) == 0 &&
      gnutls_pubkey_import_privkey (public, private, 0, 0) == 0 &&
      gnutls_pubkey_export2 (public, GNUTLS_X509_FMT_DER, &der) == 0 &&
      gnutls_pubkey_export2 (public, pem, &text) == 0 &&
      tl_fingerprint (&der, keys->fingerprint) &&
      gnutls_certificate_allocate_credentials (&keys->server) == 0 &&
      gnutls_certificate_set_rawpk_key_mem (keys->server, &text, &keys->pem,
                                            pem, NULL, 0, NULL, 0, 0) == 0;

  gnutls_free (der.data);
  gnutls_free (text.data);
  gnutls_pubkey_deinit (public);
  gnutls_privkey_deinit (private);
  return done;
}

/* PEM is taken over.  NULL if it holds no key. */
static struct tl_keys *
keys_from (gnutls_datum_t pem)
{
  struct tl_keys *keys = calloc (1, sizeof *keys);

  if (!keys) {
    tl_keys_wipe (&pem);
    return NULL;
  }
  keys->holders = 1;
  keys->pem = pem;
  if (derive (keys))
    return keys;
  tl_keys_release (keys);
  return NULL;
}

int
tl_own_key_read (struct tl_keys **keys, const char *state, char *error,
                 size_t error_size)
{
  const struct path path = path_beside (state);
  char why[TL_WHY] = DAMAGED;
  int fd = tl_file_open (path.text, O_RDONLY | O_NONBLOCK, TL_FILE_KEY, why);
  size_t length = 0;
  char *text = fd == -1 ? NULL : tl_file_load (fd, &length);

  *keys = NULL;
  if (fd == -1 && errno == ENOENT)
    return 1;
  if (fd == -1 && errno == EACCES) {
    snprintf (error, error_size,
              "%s: this node's key cannot be read: %s; give the file to the "
              "node's user",
              path.text, why);
    return -1;
  }
  if (text)
    *keys = keys_from ((gnutls_datum_t){(void *)text, (unsigned)length});
  else if (fd != -1)
    tl_why_errno (why);
  if (*keys)
    return 0;
  snprintf (error, error_size,
            "%s: this node's key cannot be used: %s; repair the file, or move "
            "it away, start the node, and run twinlog forget-peer on the peer",
            path.text, text ? DAMAGED : why);
  return -1;
}

static int
save (const struct tl_keys *keys, const char *path, char *error,
      size_t error_size)
{
  const struct tl_replacement with = {.text = (const char *)keys->pem.data,
                                      .mode = 0600,
                                      .durability = TL_DURABLE_FULLY};
  char why[TL_WHY];
  AUTO_CLOSE int dir = tl_file_directory (path, why);

  if (dir != -1 &&
      tl_file_replace (dir, basename (path), &with) == TL_REPLACE_DONE)
    return 0;
  if (dir != -1)
    tl_why_errno (why);
  snprintf (error, error_size,
            "%s: cannot write this node's key: %s; repair that, or give "
            "another state=",
            path, why);
  return -1;
}

static struct tl_keys *
generate (void)
{
  size_t size = 512;
  AUTO_FREE unsigned char *text = calloc (1, size + 1);
  gnutls_x509_privkey_t key = NULL;
  struct tl_keys *keys = NULL;

  if (text && gnutls_x509_privkey_init (&key) == 0 &&
      gnutls_x509_privkey_generate (key, GNUTLS_PK_EDDSA_ED25519, 256, 0) ==
          0 &&
      gnutls_x509_privkey_export_pkcs8 (key, GNUTLS_X509_FMT_PEM, NULL,
                                        GNUTLS_PKCS_PLAIN, text, &size) == 0) {
    keys = keys_from ((gnutls_datum_t){text, (unsigned)size});
    text = NULL;
  }
  gnutls_x509_privkey_deinit (key);
  return keys;
}

int
tl_own_key_make (struct tl_keys **keys, const char *state, char *error,
                 size_t error_size)
{
  *keys = generate ();
  if (!*keys) {
    snprintf (error, error_size, "GnuTLS cannot make a key for this node");
    return -1;
  }
  if (save (*keys, path_beside (state).text, error, error_size) == 0)
    return 0;
  tl_keys_release (*keys);
  *keys = NULL;
  return -1;
}

void
tl_own_key_remove (const char *state)
{
  tl_file_remove (path_beside (state).text, 0);
}

int
tl_own_key_restore (const struct tl_keys *keys, const char *state, char *error,
                    size_t error_size)
{
  const struct path path = path_beside (state);

  if (access (path.text, F_OK) == 0 || errno != ENOENT)
    return 0;
  return save (keys, path.text, error, error_size) == 0 ? 1 : -1;
}
