/* The lines of the replication link. */
#include "status/show.h"
#include "lib/fields.h"

#include <time.h>

/* One of several is in use: it says which. */
void
show_addresses (const json_t *node, FILE *stream)
{
  char one[1024], two[1024], three[128];
  const char *listen = text_at (node, "listen", one, sizeof one);
  const char *peer = text_at (node, "peer", two, sizeof two);
  const char *used = text_at (node, "peer-address", three, sizeof three);

  if (!listen || !peer)
    return;
  fprintf (stream, "    listen:%s peer:%s", listen, peer);
  if (used && strcmp (used, peer) != 0)
    fprintf (stream, " connected:%s", used);
  fputc ('\n', stream);
}

void
show_rdma (const json_t *rdma, FILE *stream)
{
  char text[512];

  if (text_at (rdma, "device", text, sizeof text))
    fprintf (stream, "    replication:rdma device:%s", text);
  else if (text_at (rdma, "reason", text, sizeof text))
    fprintf (stream, "    replication:tcp (no RDMA: %s)", text);
  else
    return;
  if (real_in (rdma, "fallbacks") > 0)
    fprintf (stream, " fallbacks:%.0f", real_in (rdma, "fallbacks"));
  fputc ('\n', stream);
}

void
show_transport (const json_t *node, FILE *stream)
{
  const json_t *tls = json_object_get (node, "tls");
  const json_t *strangers = json_object_get (node, "strangers");
  time_t expires = (time_t)real_in (tls, "expires");
  char text[512];
  struct tm utc;

  if (!text_at (node, "transport", text, sizeof text))
    return;
  fprintf (stream, "    transport:%s", text);
  if (text_at (tls, "cipher", text, sizeof text))
    fprintf (stream, " cipher:%s", text);
  if (text_at (tls, "key", text, sizeof text))
    fprintf (stream, " key:%s", text);
  if (expires > 0 && gmtime_r (&expires, &utc) &&
      strftime (text, sizeof text, "%Y-%m-%d", &utc))
    fprintf (stream, " expires:%s", text);
  fputc ('\n', stream);
  if (text_at (tls, "fingerprint", text, sizeof text))
    fprintf (stream, "    fingerprint:%s\n", text);
  if (text_at (tls, "peer-fingerprint", text, sizeof text))
    fprintf (stream, "    peer-fingerprint:%s\n", text);
  if (text_at (strangers, "last", text, sizeof text))
    fprintf (stream, "    strangers:%.0f (the last %s)\n",
             real_in (strangers, "count"), text);
}
