/* Requests to etcd's JSON gateway, through libcurl.  A failure is classified by
 * its libcurl, HTTP or gRPC code; its text is only shown.
 */
#include "etcd.h"

#include "lib/cleanup.h"
#include "lib/fields.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* gRPC status codes, which the gateway puts into the body of an error. */
#define GRPC_CANCELLED 1
#define GRPC_INVALID_ARGUMENT 3 /* no user, or a wrong password */
#define GRPC_DEADLINE_EXCEEDED 4
#define GRPC_PERMISSION_DENIED 7
#define GRPC_UNAVAILABLE 14

static CURLM *multi;

/* An option that libcurl lacks must not be dropped: some are for security. */
#define SET(member, option, value)                                             \
  do {                                                                         \
    if (curl_easy_setopt ((member)->handle, option, value) != CURLE_OK)        \
      arbiter_fail ("libcurl refuses " #option);                               \
  } while (0)

void
etcd_blame (struct etcd_member *member, enum etcd_state state,
            const char *format, ...)
{
  va_list arguments;

  member->state = state;
  va_start (arguments, format);
  vsnprintf (member->reason, sizeof member->reason, format, arguments);
  va_end (arguments);
}

static size_t
receive (const char *data, size_t size, size_t count, void *opaque)
{
  struct etcd_member *member = opaque;

  if (count >= sizeof member->body - member->length)
    return 0;
  memcpy (member->body + member->length, data, count);
  member->length += count;
  member->body[member->length] = '\0';
  return count;
}

/* libcurl sends a request again if a reused connection closes without an
 * answer.  It calls this each time.
 */
static int
count_send (void *opaque, char *peer, char *local, int peer_port,
            int local_port)
{
  ((struct etcd_member *)opaque)->sends++;
  return CURL_PREREQFUNC_OK;
}

void
etcd_open (struct etcd_member *member, const struct etcd_config *config,
           const char *endpoint)
{
  if (!multi && curl_global_init (CURL_GLOBAL_DEFAULT) == CURLE_OK)
    multi = curl_multi_init ();
  *member =
      (struct etcd_member){.endpoint = endpoint, .handle = curl_easy_init ()};
  if (!multi || !member->handle)
    arbiter_fail ("cannot initialize libcurl");
  SET (member, CURLOPT_PRIVATE, member);
  SET (member, CURLOPT_ERRORBUFFER, member->error);
  SET (member, CURLOPT_WRITEFUNCTION, receive);
  SET (member, CURLOPT_WRITEDATA, member);
  SET (member, CURLOPT_PREREQFUNCTION, count_send);
  SET (member, CURLOPT_PREREQDATA, member);
  SET (member, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
  SET (member, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
  SET (member, CURLOPT_PROXY, "");      /* whatever the environment says */
  SET (member, CURLOPT_QUICK_EXIT, 1L); /* do not wait for a hung resolver */
  if (config->cacert) {
    SET (member, CURLOPT_CAINFO, config->cacert);
    /* Else the system's authorities would be trusted as well. */
    SET (member, CURLOPT_CAPATH, (char *)NULL);
  }
  if (config->cert) {
    SET (member, CURLOPT_SSLCERT, config->cert);
    SET (member, CURLOPT_SSLKEY, config->key);
  }
}

static void
add_header (struct etcd_member *member, const char *name, const char *value)
{
  AUTO_FREE char *line = NULL;

  if (asprintf (&line, "%s: %s", name, value) < 0 ||
      !(member->headers = curl_slist_append (member->headers, line)))
    arbiter_fail ("out of memory");
}

void
etcd_post (struct etcd_member *member, const char *path, json_t *request,
           const char *token)
{
  AUTO_FREE char *text = json_dumps (request, JSON_COMPACT), *url = NULL;

  if (!text || asprintf (&url, "%s%s", member->endpoint, path) < 0)
    arbiter_fail ("cannot encode a request; is the user's name in UTF-8?");
  curl_slist_free_all (member->headers);
  member->headers = NULL;
  add_header (member, "Content-Type", "application/json");
  /* A member without a leader then refuses at once, and says so. */
  add_header (member, "Grpc-Metadata-Hasleader", "true");
  if (token)
    add_header (member, "Authorization", token);
  SET (member, CURLOPT_URL, url);
  SET (member, CURLOPT_HTTPHEADER, member->headers);
  SET (member, CURLOPT_COPYPOSTFIELDS, text);
  json_decref (request);
  json_decref (member->answer);
  member->answer = NULL;
  member->body[0] = member->error[0] = '\0';
  member->length = member->sends = 0;
  member->state = ETCD_WAITING;
  if (curl_multi_add_handle (multi, member->handle) != CURLM_OK)
    arbiter_fail ("libcurl does not take a request");
}

static void
judge_transport (struct etcd_member *member, CURLcode result)
{
  const char *text =
      member->error[0] ? member->error : curl_easy_strerror (result);
  bool broke = result == CURLE_GOT_NOTHING || result == CURLE_PARTIAL_FILE ||
               result == CURLE_SEND_ERROR || result == CURLE_RECV_ERROR;
  long number = 0;

  curl_easy_getinfo (member->handle, CURLINFO_OS_ERRNO, &number);
  if (result == CURLE_COULDNT_CONNECT && number != 0)
    etcd_blame (member, ETCD_FAILED, "%s", strerror ((int)number));
  else if (result == CURLE_WRITE_ERROR)
    etcd_blame (member, ETCD_FAILED, "the answer is too long for a record");
  else if (result == CURLE_PEER_FAILED_VERIFICATION)
    etcd_blame (member, ETCD_FAILED,
                "etcd's certificate is refused; check cacert and the "
                "endpoint's name: %s",
                text);
  else if (result == CURLE_SSL_CONNECT_ERROR ||
           (broke && strncmp (member->endpoint, "https:", 6) == 0))
    etcd_blame (member, ETCD_FAILED,
                "TLS failed; if etcd is up, check https://, cert and key: %s",
                text);
  else
    etcd_blame (member, ETCD_FAILED, "%s", text);
}

static void
judge_answer (struct etcd_member *member)
{
  json_t *answer = member->answer =
      json_loadb (member->body, member->length, 0, NULL);
  const char *text = string_in (answer, "message");
  json_int_t code = number_in (answer, "code");
  long status = 0;

  curl_easy_getinfo (member->handle, CURLINFO_RESPONSE_CODE, &status);
  if (status == 200 && json_is_object (answer))
    member->state = ETCD_ANSWERED;
  else if (text && code == GRPC_INVALID_ARGUMENT)
    etcd_blame (member, ETCD_DENIED, "%s; check user and password-file", text);
  else if (text && code == GRPC_PERMISSION_DENIED)
    etcd_blame (member, ETCD_DENIED,
                "%s; the user needs readwrite on the prefix", text);
  else if (text)
    etcd_blame (member,
                code == GRPC_UNAVAILABLE || code == GRPC_CANCELLED ||
                        code == GRPC_DEADLINE_EXCEEDED
                    ? ETCD_BUSY
                    : ETCD_FAILED,
                "%s", text);
  else if (status == 404)
    etcd_blame (member, ETCD_FAILED,
                "no JSON gateway; use etcd's client port, and "
                "enable-grpc-gateway");
  else
    etcd_blame (member, ETCD_FAILED, "HTTP %ld: %.*s", status,
                (int)strcspn (member->body, "\r\n"), member->body);
}

void
etcd_cancel (struct etcd_member *member)
{
  if (member->state != ETCD_WAITING)
    return;
  curl_multi_remove_handle (multi, member->handle);
  member->state = ETCD_IDLE;
  member->ended = clock_since_boot ();
}

void
etcd_close (struct etcd_member *member)
{
  etcd_cancel (member);
  curl_easy_cleanup (member->handle);
  curl_slist_free_all (member->headers);
  json_decref (member->answer);
}

static bool
collect (void)
{
  const CURLMsg *message;
  bool any = false;
  int left;

  if (curl_multi_perform (multi, &left) != CURLM_OK)
    arbiter_fail ("libcurl has failed");
  while ((message = curl_multi_info_read (multi, &left)) != NULL) {
    CURLcode result = message->data.result;
    char *opaque = NULL;
    struct etcd_member *member;

    curl_easy_getinfo (message->easy_handle, CURLINFO_PRIVATE, &opaque);
    member = (struct etcd_member *)opaque;
    etcd_cancel (member);
    if (result == CURLE_OK)
      judge_answer (member);
    else
      judge_transport (member, result);
    any = true;
  }
  return any;
}

void
etcd_wait (int64_t until)
{
  while (!collect ()) {
    int64_t left = until - clock_since_boot ();

    if (left <= 0)
      return;
    if (curl_multi_poll (multi, NULL, 0, (int)left, NULL) != CURLM_OK)
      arbiter_fail ("libcurl has failed");
  }
}
