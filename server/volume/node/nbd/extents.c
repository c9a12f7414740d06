/* Which parts of a range have content.  The node tells it piece by piece; the
 * client is told all of it, or as much as an answer has room for.
 */
#include "node/nbd/client.h"

#include "lib/byte.h"

static struct tl_nbd_extents *
extents_of (struct tl_nbd_request *request)
{
  return (struct tl_nbd_extents *)(void *)request->data;
}

void
tl_nbd_extents_begin (struct tl_nbd_request *request)
{
  struct tl_nbd_extents *extents = extents_of (request);

  extents->n = 0;
  request->call.op = TL_OP_READ;
  request->call.snapshot = &extents->snapshot;
}

/* Write down the last extent, which is complete. */
static void
put (struct tl_nbd_extents *extents)
{
  unsigned char *at = extents->answer + 4 + 8 * (size_t)(extents->n - 1);

  tl_put (&at, extents->length, 4);
  tl_put (&at, extents->allocated ? 0 : TL_NBD_STATE_HOLE | TL_NBD_STATE_ZERO,
          4);
}

bool
tl_nbd_extents_go_on (struct tl_nbd_request *request)
{
  struct tl_nbd_extents *extents = extents_of (request);
  unsigned most = request->flags & TL_NBD_CMD_FLAG_REQ_ONE ? 1 : TL_NBD_EXTENTS;

  if (request->error) {
    /* Of what lies before this piece the client is told. */
    if (extents->n)
      request->error = 0;
    return false;
  }
  for (unsigned i = 0; i < extents->snapshot.n; i++) {
    const struct tl_extent *extent = &extents->snapshot.extents[i];

    if (extents->n && extents->allocated == extent->allocated) {
      extents->length += (uint32_t)extent->length;
      continue;
    }
    if (extents->n)
      put (extents);
    if (extents->n == most)
      return false;
    extents->n++;
    extents->allocated = extent->allocated;
    extents->length = (uint32_t)extent->length;
  }
  return !request->call.last;
}

void
tl_nbd_extents_end (struct tl_nbd_request *request)
{
  struct tl_nbd_extents *extents = extents_of (request);
  unsigned char *at = extents->answer;

  put (extents);
  tl_put (&at, TL_NBD_ALLOCATION, 4);
  request->data = extents->answer;
  request->data_length = 4 + 8 * extents->n;
}
