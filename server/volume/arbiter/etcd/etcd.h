/* twinlog-arbiter-etcd, a client of etcd's JSON gateway.  One thread.  Times
 * are milliseconds of clock_since_boot.
 */
#ifndef TWINLOG_ARBITER_ETCD_ETCD_H
#define TWINLOG_ARBITER_ETCD_ETCD_H

#include "arbiter/arbiter.h"

#include <curl/curl.h>
#include <jansson.h>

#define ETCD_ENDPOINTS 16
#define ETCD_REASON 320
#define ETCD_PREFIX 256

/* config.c */

struct etcd_config {
  char *endpoints[ETCD_ENDPOINTS]; /* each is SCHEME://HOST:PORT */
  unsigned count;
  char *prefix; /* ends with a slash */
  /* Each of these may be NULL. */
  char *cacert, *cert, *key, *user, *password;
  unsigned cut; /* the line on which a comment hides endpoints, or 0 */
  char mark;    /* ... and its first character */
};

/* Read FILE, or exit with one line. */
void etcd_config_read (struct etcd_config *config, const char *file);

/* http.c: one request at a time to each member. */

enum etcd_state {
  ETCD_IDLE,
  ETCD_WAITING,
  ETCD_ANSWERED,
  ETCD_DENIED, /* the request lacks a valid user name or password */
  ETCD_BUSY,   /* no answer, but the same request may get one soon */
  ETCD_FAILED, /* ... and it is of no use to repeat it now */
};

struct etcd_member {
  const char *endpoint;
  enum etcd_state state;
  json_t *answer;           /* ETCD_ANSWERED: valid until the next request */
  char reason[ETCD_REASON]; /* of the last failure */
  unsigned sends;           /* how often the last request may have gone out */
  int64_t ended;            /* when the last request ended */

  CURL *handle;
  struct curl_slist *headers;
  char error[CURL_ERROR_SIZE];
  char body[8192];
  size_t length;
};

void etcd_open (struct etcd_member *member, const struct etcd_config *config,
                const char *endpoint);
/* After one member, close all the others before any other call. */
void etcd_close (struct etcd_member *member);
/* Begin to post REQUEST, which this frees, to PATH.  TOKEN may be NULL. */
void etcd_post (struct etcd_member *member, const char *path, json_t *request,
                const char *token);
/* Wait until any member's request has ended, or UNTIL. */
void etcd_wait (int64_t until);
/* Stop waiting for MEMBER.  A request that was sent may still take effect. */
void etcd_cancel (struct etcd_member *member);
/* Put MEMBER into STATE, for this reason. */
void etcd_blame (struct etcd_member *member, enum etcd_state state,
                 const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* record.c: the requests about a record, and their answers. */

struct etcd_task {
  const char *prefix, *volume;
  const char *old, *wanted; /* of a cas; both NULL for a read */

  uint64_t cluster; /* the ID of the cluster that is asked */
  char key[ETCD_PREFIX + 128];
  bool swapped;
  char record[TL_BALLOT_RECORD]; /* unless swapped; empty: there is none */
};

/* A request that a member answers, or denies, only if it has a quorum. */
json_t *etcd_probe (const struct etcd_task *task);
/* The transaction, for the cluster that has given MEMBER's last answer.  NULL,
 * and MEMBER is blamed, if that answer names no cluster.
 */
json_t *etcd_transaction (struct etcd_task *task, struct etcd_member *member);
/* Take MEMBER's answer to the transaction into TASK, or blame MEMBER. */
bool etcd_take_answer (struct etcd_task *task, struct etcd_member *member);

/* ask.c */

/* Carry TASK out through any of the COUNT endpoints from FIRST on.  An exit
 * status; with ARBITER_UNKNOWN, LINE says why.
 */
int etcd_ask (struct etcd_task *task, const struct etcd_config *config,
              unsigned first, unsigned count, int64_t timeout,
              char line[ARBITER_LINE]);

#endif
