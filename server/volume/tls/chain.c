/* A node judges its own certificate as its peer will: by the authorities of
 * ca-cert.pem, and by the dates of every certificate up to the authority's.
 */
#include "tls/internal.h"

#include <gnutls/x509.h>
#include <stdio.h>

#define DEPTH 16 /* certificates of a chain that GnuTLS takes, at most */
#define WARN_DAYS 30

/* ---- When the keys are read ---- */

static void
narrow (struct tl_keys *keys, gnutls_x509_crt_t certificate, const char *file,
        bool authority)
{
  time_t from = gnutls_x509_crt_get_activation_time (certificate);
  time_t until = gnutls_x509_crt_get_expiration_time (certificate);

  if (from > keys->from.time)
    keys->from = (struct tl_date){from, file, authority};
  if (until > 0 && (!keys->until.time || until < keys->until.time))
    keys->until = (struct tl_date){until, file, authority};
}

/* Of the N in LIST.  An authority that was renewed may be there twice, and
 * GnuTLS takes the certificate that is valid.
 */
static gnutls_x509_crt_t
find_issuer (gnutls_x509_crt_t certificate, gnutls_x509_crt_t *list, unsigned n)
{
  gnutls_x509_crt_t best = NULL;
  time_t now = time (NULL), best_end = 0;

  for (unsigned i = 0; i < n; i++) {
    time_t end = gnutls_x509_crt_get_activation_time (list[i]) <= now
                     ? gnutls_x509_crt_get_expiration_time (list[i])
                     : 0;

    if (gnutls_x509_crt_check_issuer (certificate, list[i]) &&
        (!best || end > best_end)) {
      best = list[i];
      best_end = end;
    }
  }
  return best;
}

static void
free_list (gnutls_x509_crt_t *list, unsigned n)
{
  for (unsigned i = 0; i < n; i++)
    gnutls_x509_crt_deinit (list[i]);
  gnutls_free (list);
}

/* The chain ends at the first authority that the node trusts. */
static void
note_dates (struct tl_keys *keys, gnutls_x509_crt_t *chain, unsigned n,
            const char *file, const gnutls_datum_t *authorities)
{
  gnutls_x509_crt_t *trusted = NULL, issuer = NULL, at = chain[0];
  unsigned n_trusted = 0;

  if (gnutls_x509_crt_list_import2 (&trusted, &n_trusted, authorities,
                                    GNUTLS_X509_FMT_PEM, 0) < 0)
    n_trusted = 0;
  for (unsigned i = 0; i < n && at && !issuer; i++) {
    narrow (keys, at, file, i > 0);
    issuer = find_issuer (at, trusted, n_trusted);
    at = find_issuer (at, chain, n);
  }
  if (issuer)
    narrow (keys, issuer, "ca-cert.pem", true);
  free_list (trusted, n_trusted);
}

/* What is wrong with CHAIN at any time, or NULL. */
static const char *
verify (gnutls_certificate_credentials_t credentials, gnutls_x509_crt_t *chain,
        unsigned n, bool client)
{
  unsigned char serves[] = GNUTLS_KP_TLS_WWW_SERVER;
  unsigned char dials[] = GNUTLS_KP_TLS_WWW_CLIENT;
  gnutls_typed_vdata_st purpose = {.type = GNUTLS_DT_KEY_PURPOSE_OID,
                                   .data = client ? dials : serves};
  unsigned status, flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS |
                           GNUTLS_PROFILE_TO_VFLAGS (GNUTLS_PROFILE_MEDIUM);
  gnutls_x509_trust_list_t trusted;

  gnutls_certificate_get_trust_list (credentials, &trusted);
  if (n > DEPTH ||
      gnutls_x509_trust_list_verify_crt2 (trusted, chain, n, &purpose, 1, flags,
                                          &status, NULL) < 0)
    return "its chain cannot be verified; put this node's certificate first, "
           "and then those of its authorities";
  if (status & GNUTLS_CERT_REVOKED)
    return "it is revoked by ca-crl.pem; install a new certificate";
  if (status & GNUTLS_CERT_INSECURE_ALGORITHM)
    return "it has a weak key or signature; install a stronger certificate";
  if (status & ~(unsigned)(GNUTLS_CERT_INVALID | GNUTLS_CERT_PURPOSE_MISMATCH))
    return "it is not signed by an authority of ca-cert.pem; add its authority "
           "to that file on both machines";
  if (status)
    return client ? "it lacks tls_www_client; install a certificate with it"
                  : "it lacks tls_www_server; install a certificate with it";
  return NULL;
}

bool
tl_chain_judge (struct tl_keys *keys, bool client, const char *file,
                const gnutls_datum_t *authorities)
{
  gnutls_certificate_credentials_t credentials =
      client ? keys->client : keys->server;
  gnutls_x509_crt_t *chain;
  unsigned n;

  if (gnutls_certificate_get_x509_crt (credentials, 0, &chain, &n) < 0)
    return false;
  note_dates (keys, chain, n, file, authorities);
  if (!keys->fault) {
    keys->fault = verify (credentials, chain, n, client);
    keys->fault_file = file;
  }
  free_list (chain, n);
  return true;
}

/* ---- At any time ---- */

static void
tell (const struct tl_keys *keys, const struct tl_date *date, const char *lead,
      const char *advice, char *text, size_t text_size)
{
  char when[32] = "";
  struct tm utc;

  if (gmtime_r (&date->time, &utc))
    strftime (when, sizeof when, "%Y-%m-%d %H:%M UTC", &utc);
  snprintf (text, text_size, "tls-certificates=%s/%s: %s %s: %s %s",
            keys->directory, date->file, lead, when, advice,
            date->authority ? "the authority's certificate on both machines"
                            : "its certificate");
}

enum tl_validity
tl_keys_validity (const struct tl_keys *keys, time_t now, char *text,
                  size_t text_size)
{
  if (!keys || !keys->client)
    return TL_KEYS_VALID;
  if (keys->fault)
    snprintf (text, text_size, "tls-certificates=%s/%s: %s", keys->directory,
              keys->fault_file, keys->fault);
  else if (now < keys->from.time)
    tell (keys, &keys->from, "it is not valid before",
          "check this machine's clock, or replace", text, text_size);
  else if (keys->until.time && now > keys->until.time)
    tell (keys, &keys->until, "it expired on", "renew", text, text_size);
  else if (keys->until.time &&
           keys->until.time - now <= WARN_DAYS * (time_t)86400) {
    tell (keys, &keys->until, "this node cannot connect after", "renew", text,
          text_size);
    return TL_KEYS_EXPIRING;
  } else
    return TL_KEYS_VALID;
  return TL_KEYS_INVALID;
}

time_t
tl_keys_expiry (const struct tl_keys *keys)
{
  return keys ? keys->until.time : 0;
}

int
tl_keys_load_valid (struct tl_keys **keys, const struct tl_tls_config *config,
                    const char *node, char *error, size_t error_size)
{
  if (tl_keys_load (keys, config, node, error, error_size) == -1)
    return -1;
  if (tl_keys_validity (*keys, time (NULL), error, error_size) !=
      TL_KEYS_INVALID)
    return 0;
  tl_keys_release (*keys);
  *keys = NULL;
  return -1;
}
