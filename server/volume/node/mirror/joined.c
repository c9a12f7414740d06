/* Addresses of the peer that peer= does not name: multipath TCP has shown them,
 * when the peer's other cables joined the connection.  The node dials them and
 * lets them in like the others, since the next connection may have to begin
 * over one of these cables; and keeps them in a file beside the state file,
 * since it may be started anew by then.
 *
 * The file has two lines, peer= and these addresses.  Where peer= is another
 * one by now they are forgotten.  Nothing depends on the file: where it is
 * missing, damaged or cannot be written, the node does without.
 */
#include "node/shared.h"
#include "resources/tcp.h"
#include "file/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the loop has saved now and then: not more often than it looks. */
struct saving {
  uv_work_t work;
  char *path;
  char given[TL_ADDRESSES_TEXT], joined[TL_ADDRESSES_TEXT];
};

static void
format (const struct tl_node *node, char given[TL_ADDRESSES_TEXT],
        char joined[TL_ADDRESSES_TEXT])
{
  struct tl_addresses part = {.n = node->peer.n - node->n_given};

  memcpy (part.at, &node->peer.at[node->n_given], part.n * sizeof *part.at);
  tl_addresses_format (&part, joined);
  part = node->peer;
  part.n = node->n_given;
  tl_addresses_format (&part, given);
}

static char *
path_of (const struct tl_node *node)
{
  char *path;

  return asprintf (&path, "%s.peer", node->config.state) == -1 ? NULL : path;
}

/* Take ADDRESS, unless it is known.  The oldest of these makes room. */
static bool
add (struct tl_node *node, const struct tl_address *address)
{
  struct tl_addresses *peer = &node->peer;

  if (tl_addresses_find (peer, address) != -1 || node->n_given == TL_ADDRESSES)
    return false;
  if (peer->n == TL_ADDRESSES) {
    peer->n--;
    memmove (&peer->at[node->n_given], &peer->at[node->n_given + 1],
             (peer->n - node->n_given) * sizeof *peer->at);
  }
  peer->at[peer->n] = *address;
  tl_address_set_port (&peer->at[peer->n++], tl_address_port (&peer->at[0]));
  return true;
}

void
tl_joined_load (struct tl_node *node)
{
  char given[TL_ADDRESSES_TEXT], none[TL_ADDRESSES_TEXT];
  char lines[2][TL_ADDRESSES_TEXT + 2], error[256];
  struct tl_addresses joined;
  char *path = path_of (node), why[TL_WHY];
  FILE *file = path ? tl_file_stream (path, TL_FILE_DATA, why) : NULL;

  free (path);
  if (!file)
    return;
  format (node, given, none);
  for (unsigned i = 0; i < 2; i++) {
    if (!fgets (lines[i], sizeof lines[i], file))
      lines[i][0] = 0;
    lines[i][strcspn (lines[i], "\n")] = 0;
  }
  fclose (file);
  if (strcmp (lines[0], given) != 0 ||
      tl_addresses_parse (lines[1], &joined, error, sizeof error) == -1)
    return;
  for (unsigned i = 0; i < joined.n; i++)
    add (node, &joined.at[i]);
}

static void
save (uv_work_t *work)
{
  const struct saving *saving = work->data;
  char text[2 * TL_ADDRESSES_TEXT], error[256];

  snprintf (text, sizeof text, "%s\n%s", saving->given, saving->joined);
  /* Nothing depends on the file. */
  (void)tl_state_write (saving->path, text, error, sizeof error);
}

static void
saved (uv_work_t *work, int status)
{
  struct saving *saving = work->data;

  free (saving->path);
  free (saving);
}

void
tl_joined_look (struct tl_node *node)
{
  struct tl_address found[TL_ADDRESSES];
  struct tl_conn *conn;
  struct saving *saving;
  unsigned n = 0;
  bool more = false;

  tl_lock (node);
  conn = tl_conn_session (node);
  if (conn && !conn->moved)
    n = tl_tcp_peers (conn->transport.fd, found, TL_ADDRESSES);
  tl_unlock (node);
  for (unsigned i = 0; i < n; i++)
    more |= add (node, &found[i]);
  saving = more ? calloc (1, sizeof *saving) : NULL;
  if (!saving)
    return;
  format (node, saving->given, saving->joined);
  saving->path = path_of (node);
  saving->work.data = saving;
  if (!saving->path ||
      uv_queue_work (&node->loop, &saving->work, save, saved) != 0)
    saved (&saving->work, 0);
}
