/* The directory of tls-certificates=, with the names of nbdkit-tls(1), and what
 * a certificate must be to stand for a node.
 */
#include "tls/internal.h"

#include <errno.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define KEY "tls-certificates"

/* A key follows its certificate. */
enum file { CA, CRL, SERVER, SERVER_KEY, CLIENT, CLIENT_KEY, FILES };

static const char *const names[FILES] = {"ca-cert.pem",     "ca-crl.pem",
                                         "server-cert.pem", "server-key.pem",
                                         "client-cert.pem", "client-key.pem"};

/* By a dns_name; where it has no such names, by its cn. */
static bool
names_node (gnutls_x509_crt_t certificate, const char *node)
{
  char name[TL_NAME_SIZE];
  size_t size = sizeof name;

  if (gnutls_x509_crt_get_subject_alt_name (certificate, 0, name, &size,
                                            NULL) !=
      GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
    return gnutls_x509_crt_check_hostname2 (
        certificate, node, GNUTLS_VERIFY_DO_NOT_ALLOW_WILDCARDS);
  size = sizeof name;
  return gnutls_x509_crt_get_dn_by_oid (certificate,
                                        GNUTLS_OID_X520_COMMON_NAME, 0, 0, name,
                                        &size) == 0 &&
         size == strlen (node) && strcasecmp (name, node) == 0;
}

/* Is DER a certificate of NODE? */
static bool
is_of (const gnutls_datum_t *der, const char *node)
{
  gnutls_x509_crt_t certificate;
  bool is;

  if (gnutls_x509_crt_init (&certificate) < 0)
    return false;
  is = gnutls_x509_crt_import (certificate, der, GNUTLS_X509_FMT_DER) == 0 &&
       names_node (certificate, node);
  gnutls_x509_crt_deinit (certificate);
  return is;
}

const char *
tl_certificates_verify (const struct tl_tls *tls)
{
  unsigned char server[] = GNUTLS_KP_TLS_WWW_SERVER;
  unsigned char client[] = GNUTLS_KP_TLS_WWW_CLIENT;
  gnutls_typed_vdata_st purpose = {.type = GNUTLS_DT_KEY_PURPOSE_OID,
                                   .data = tls->dialled ? server : client};
  unsigned status, n;
  const gnutls_datum_t *chain = gnutls_certificate_get_peers (tls->session, &n);

  if (!chain ||
      gnutls_certificate_verify_peers (tls->session, &purpose, 1, &status) < 0)
    return "it has no certificate that can be read";
  if (status & GNUTLS_CERT_REVOKED)
    return "its certificate is revoked by ca-crl.pem";
  if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
    return "its certificate has expired, or is not valid yet by this clock";
  if (status & GNUTLS_CERT_PURPOSE_MISMATCH)
    return tls->dialled ? "its certificate lacks tls_www_server"
                        : "its certificate lacks tls_www_client";
  if (status & GNUTLS_CERT_INSECURE_ALGORITHM)
    return "its certificate has a weak key or signature";
  if (status)
    return "its certificate is not signed by an authority of ca-cert.pem";
  if (!is_of (chain, tls->facts.keys->peer))
    return "its certificate does not name the node of tls-peer=";
  return NULL;
}

/* ---- The files ---- */

static int
read_files (const char *directory, gnutls_datum_t files[FILES], char *error,
            size_t error_size)
{
  char path[PATH_MAX + 20];

  for (enum file i = CA; i < FILES; i++) {
    bool optional =
        i == CRL || i == CLIENT || (i == CLIENT_KEY && !files[CLIENT].data);

    snprintf (path, sizeof path, "%s/%s", directory, names[i]);
    if (tl_keys_read (KEY, path, i == SERVER_KEY || i == CLIENT_KEY, &files[i],
                      error, error_size) == -1 &&
        !(optional && errno == ENOENT))
      return -1;
  }
  return 0;
}

/* Make CREDENTIALS with the certificate OURS.  NULL, or what is wrong with the
 * file *WHERE.
 */
static const char *
take (struct tl_keys *keys, gnutls_certificate_credentials_t *credentials,
      const gnutls_datum_t files[FILES], enum file ours, enum file *where)
{
  const gnutls_x509_crt_fmt_t pem = GNUTLS_X509_FMT_PEM;
  gnutls_datum_t der;
  int r;

  *where = CA;
  if (gnutls_certificate_allocate_credentials (credentials) < 0)
    return "no memory is left for it";
  if (gnutls_certificate_set_x509_trust_mem (*credentials, &files[CA], pem) < 1)
    return "expected the certificate of an authority, in PEM";
  *where = CRL;
  if (files[CRL].data &&
      gnutls_certificate_set_x509_crl_mem (*credentials, &files[CRL], pem) < 1)
    return "expected a list of revoked certificates, in PEM";
  *where = ours;
  r = gnutls_certificate_set_x509_key_mem (*credentials, &files[ours],
                                           &files[ours + 1], pem);
  if (r == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
    return "it does not belong to the key beside it; copy both again";
  if (r < 0 || gnutls_certificate_get_crt_raw (*credentials, 0, 0, &der) < 0)
    return "expected a certificate, and beside it a key without a password, "
           "both in PEM";
  if (!is_of (&der, keys->node))
    return "it does not name this node; make one whose dns_name is that of "
           "node=";
  if (!tl_chain_judge (keys, credentials == &keys->client, names[ours],
                       &files[CA]))
    return "no memory is left for it";
  return NULL;
}

int
tl_certificates_load (struct tl_keys *keys, const char *directory, char *error,
                      size_t error_size)
{
  gnutls_datum_t files[FILES] = {{NULL, 0}};
  int r = read_files (directory, files, error, error_size);
  const char *bad = NULL;
  enum file where = CA;

  snprintf (keys->directory, sizeof keys->directory, "%s", directory);
  if (r == 0)
    bad = take (keys, &keys->server, files, SERVER, &where);
  if (r == 0 && !bad)
    bad = take (keys, &keys->client, files,
                files[CLIENT].data ? CLIENT : SERVER, &where);
  if (bad)
    snprintf (error, error_size, KEY "=%s/%s: %s", directory, names[where],
              bad);
  for (enum file i = CA; i < FILES; i++)
    tl_keys_wipe (&files[i]);
  return bad ? -1 : r;
}
