/* The configuration file of twinlog-arbiter-etcd.  No message repeats a value
 * that could contain a password.
 */
#include "etcd.h"

#include "config/parameters.h"
#include "config/typed.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <string.h>
#include <unistd.h>

#define PORT "2379"
#define MANUAL "; see twinlog-arbiter(7)"

enum key { ENDPOINTS, PREFIX, CACERT, CERT, KEY, USER, PASSWORD_FILE, KEYS };

static const char *const names[KEYS] = {
    "endpoints", "prefix", "cacert", "cert", "key", "user", "password-file"};

static struct {
  const char *file;
  char *value[KEYS];
  unsigned line[KEYS];
} given;

static void refuse (enum key key, const char *why) __attribute__ ((noreturn));

static void
refuse (enum key key, const char *why)
{
  arbiter_fail ("%s:%u: %s: %s", given.file, given.line[key], names[key], why);
}

static char *
allocated (char *text)
{
  if (!text)
    arbiter_fail ("out of memory");
  return text;
}

/* Does COMMENT begin with a URL, HOST:PORT or a dotted name, or is it a list?
 */
static bool
has_endpoints (const char *comment)
{
  size_t mark = strcspn (comment, ":. \t");

  if (comment[mark] == ':' || comment[mark] == '.')
    return comment[mark + 1] && !tl_typed_blank (comment[mark + 1]);
  return comment[mark + strspn (comment + mark, " \t")] == ';';
}

static int
set (void *opaque, const char *name, const char *value, unsigned line,
     char *error, size_t error_size)
{
  struct etcd_config *config = opaque;
  enum key key = 0;
  const char *bad, *rest = tl_typed_rest (value, false, true);

  while (key < KEYS && tl_typed_compare (name, names[key]) != 0)
    key++;
  if (key == KEYS)
    arbiter_fail ("%s:%u: unknown key '%.40s'; the keys are endpoints, prefix, "
                  "cacert, cert, key, user and password-file",
                  given.file, line, name);
  given.line[key] = line;
  if (key == ENDPOINTS && rest &&
      has_endpoints (rest + strspn (rest, TL_TYPED_LEAD))) {
    config->cut = line;
    config->mark = rest[0];
  }
  if (given.value[key])
    refuse (key, "it is given twice; keep one line");
  given.value[key] = allocated (strdup (value));
  bad = tl_typed_clean (given.value[key], false, true, error, error_size);
  if (bad || !given.value[key][0])
    refuse (key, bad ? bad : "the value is missing");
  return 0;
}

/* The part of URL, or NULL. */
static char *
part (CURLU *url, CURLUPart what)
{
  char *text = NULL;

  return curl_url_get (url, what, &text, 0) == CURLUE_OK ? text : NULL;
}

static char *
parse_endpoint (const char *text)
{
  CURLU *url = curl_url ();
  char *scheme, *host, *port, *path, *endpoint;

  if (strchr (text, '@'))
    refuse (ENDPOINTS, "a URL must not name a user; give user and "
                       "password-file instead");
  if (!url || strpbrk (text, "?#") ||
      curl_url_set (url, CURLUPART_URL, text, CURLU_DEFAULT_SCHEME))
    refuse (ENDPOINTS, "expected URLs such as https://etcd1:" PORT
                       ", separated by commas");
  scheme = allocated (part (url, CURLUPART_SCHEME));
  if (strcmp (scheme, "https") != 0 && strcmp (scheme, "http") != 0)
    refuse (ENDPOINTS, "a URL must begin with https:// or http://");
  if (strcmp (scheme, "http") == 0 &&
      (given.value[CACERT] || given.value[CERT]))
    refuse (ENDPOINTS, "http:// has no TLS, but a certificate is given; write "
                       "https://");
  path = allocated (part (url, CURLUPART_PATH));
  if (strcmp (path, "/") != 0)
    refuse (ENDPOINTS, "a URL must end with the host or the port");
  host = allocated (part (url, CURLUPART_HOST));
  port = part (url, CURLUPART_PORT);
  if (asprintf (&endpoint, "%s://%s:%s", scheme, host, port ? port : PORT) < 0)
    arbiter_fail ("out of memory");
  curl_free (scheme);
  curl_free (host);
  curl_free (port);
  curl_free (path);
  curl_url_cleanup (url);
  return endpoint;
}

static void
take_endpoints (struct etcd_config *config)
{
  char *rest = NULL;

  for (const char *text = strtok_r (given.value[ENDPOINTS], ", \t", &rest);
       text; text = strtok_r (NULL, ", \t", &rest)) {
    char *endpoint;

    if (config->count == ETCD_ENDPOINTS)
      refuse (ENDPOINTS, "there are more than 16; name fewer");
    endpoint = parse_endpoint (text);
    for (unsigned i = 0; i < config->count; i++)
      if (strcmp (config->endpoints[i], endpoint) == 0)
        refuse (ENDPOINTS, "one is named twice; name each member once");
    config->endpoints[config->count++] = endpoint;
  }
  if (config->count == 0)
    refuse (ENDPOINTS, "the value is missing");
}

static void
take_prefix (struct etcd_config *config)
{
  const char *text = given.value[PREFIX];
  size_t length = strlen (text);

  if (!tl_ballot_record_valid (text) || length >= ETCD_PREFIX)
    refuse (PREFIX, "use at most 255 visible ASCII characters, such as "
                    "/twinlog/pair1/");
  if (asprintf (&config->prefix, "%s%s", text,
                text[length - 1] == '/' ? "" : "/") < 0)
    arbiter_fail ("out of memory");
}

/* The contents of the file that KEY names.  A node and an administrator have
 * different working and home directories, so the path must be absolute.
 */
static char *
load (enum key key, bool secret, size_t *length)
{
  const char *path = given.value[key];
  char error[ARBITER_LINE], *text;
  int fd;

  if (path[0] != '/')
    refuse (key, "expected the absolute path of a file");
  fd = tl_file_read (names[key], path, secret, error, sizeof error);
  if (fd == -1)
    arbiter_fail ("%s", error);
  text = tl_file_load (fd, length);
  if (!text)
    arbiter_fail ("%s=%s: cannot read the file: %m", names[key], path);
  return text;
}

/* libcurl reads the file again, but does not tell what is wrong with it. */
static char *
take_pem (enum key key)
{
  size_t length;
  AUTO_FREE char *text = NULL;

  if (!given.value[key])
    return NULL;
  text = load (key, key == KEY, &length);
  if (key != KEY && !strstr (text, "-----BEGIN CERTIFICATE-----"))
    refuse (key, "the file has no certificate in PEM format");
  if (key == KEY &&
      (!strstr (text, "PRIVATE KEY-----") || strstr (text, "BEGIN ENCRYPTED") ||
       strstr (text, "4,ENCRYPTED")))
    refuse (key, "the file has no unencrypted private key in PEM format");
  explicit_bzero (text, length);
  return given.value[key];
}

static char *
take_password (void)
{
  size_t length;
  char *text = load (PASSWORD_FILE, true, &length);
  char *begin = text + (strncmp (text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
  char *end = text + length;
  json_auto_t *string = NULL;

  begin += strspn (begin, " \t\r\n");
  while (end > begin && end[-1] && strchr (" \t\r\n", end[-1]))
    end--;
  *end = '\0';
  string = json_string (begin);
  if (!string || begin == end || begin + strcspn (begin, "\r\n") != end)
    refuse (PASSWORD_FILE, "the file must have the password alone, on one "
                           "line, in UTF-8");
  return memmove (text, begin, (size_t)(end - begin) + 1);
}

static void
needs (enum key key, enum key other)
{
  if (given.value[key] && !given.value[other])
    arbiter_fail ("%s:%u: %s needs %s too" MANUAL, given.file, given.line[key],
                  names[key], names[other]);
}

void
etcd_config_read (struct etcd_config *config, const char *file)
{
  char error[ARBITER_LINE];

  given.file = file;
  if (tl_ini_read (file, set, config, error, sizeof error) != 0)
    arbiter_fail ("%s" MANUAL, error);
  for (enum key key = ENDPOINTS; key <= PREFIX; key++)
    if (!given.value[key])
      arbiter_fail ("%s has no %s" MANUAL, file, names[key]);
  config->user = given.value[USER];
  if (config->user && strchr (config->user, ':'))
    refuse (USER, "give the name alone, and put the password into the file "
                  "of password-file");
  needs (CERT, KEY);
  needs (KEY, CERT);
  needs (USER, PASSWORD_FILE);
  needs (PASSWORD_FILE, USER);
  take_endpoints (config);
  take_prefix (config);
  config->cacert = take_pem (CACERT);
  config->cert = take_pem (CERT);
  config->key = take_pem (KEY);
  config->password = config->user ? take_password () : NULL;
}
