/* Memory of requests.  Freed pieces are kept for the next request: of large
 * ones the kernel would have to make each page anew.  Those do not come from
 * malloc, which would keep all that a burst took, and cut it up.
 */
#include "node/nbd/client.h"

#include <stdlib.h>
#include <sys/mman.h>

#define KEPT (32u << 20)    /* bytes */
#define MAPPED (128u << 10) /* from this size on */

/* Bytes of a piece of the Ith size.  Its data has a power of two, as most
 * requests have: with the request counted in, those would take twice as much.
 */
static size_t
piece (unsigned i)
{
  return sizeof (struct tl_nbd_request) + ((size_t)TL_BLOCK << i);
}

/* The least size that has so many BYTES.  TL_NBD_SIZES: none has. */
static unsigned
size_for (size_t bytes)
{
  unsigned i = 0;

  while (i < TL_NBD_SIZES && piece (i) < bytes)
    i++;
  return i;
}

static struct tl_nbd_request *
make (size_t size)
{
  struct tl_nbd_request *request;

  if (size < MAPPED)
    request = malloc (size);
  else {
    request = mmap (NULL, size, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (request == MAP_FAILED)
      return NULL;
  }
  if (request)
    request->size = size;
  return request;
}

static void
release (struct tl_nbd_request *request)
{
  if (request->size < MAPPED)
    free (request);
  else
    munmap (request, request->size);
}

/* A kept piece of the Ith size; there is one. */
static struct tl_nbd_request *
pop (struct tl_nbd_memory *memory, unsigned i)
{
  struct tl_nbd_request *request = memory->free[i];

  memory->free[i] = request->next;
  memory->kept -= request->size;
  return request;
}

/* Release the largest kept piece that is not of the Ith size, if any. */
static bool
release_other (struct tl_nbd_memory *memory, unsigned i)
{
  for (unsigned other = TL_NBD_SIZES; other-- > 0;)
    if (other != i && memory->free[other]) {
      release (pop (memory, other));
      return true;
    }
  return false;
}

struct tl_nbd_request *
tl_nbd_take (struct tl_nbd_client *client, uint32_t length)
{
  struct tl_nbd_memory *memory = &client->node->nbd.memory;
  struct tl_nbd_request *request;
  size_t needed = sizeof *request + length;
  unsigned i = size_for (needed);

  if (i == TL_NBD_SIZES)
    request = make (needed);
  else
    request = memory->free[i] ? pop (memory, i) : make (piece (i));
  if (!request)
    return NULL;
  request->client = client;
  request->length = length;
  request->whole = NULL;
  request->pieces = 0;
  request->piece_error = 0;
  request->data = (unsigned char *)(request + 1);
  client->requests++;
  client->held += request->size;
  return request;
}

void
tl_nbd_give (struct tl_nbd_request *request)
{
  struct tl_nbd_memory *memory = &request->client->node->nbd.memory;
  unsigned i = size_for (request->size);

  request->client->requests--;
  request->client->held -= request->size;
  if (i == TL_NBD_SIZES) {
    release (request);
    return;
  }
  /* Other sizes make room, or an earlier load would slow every later one. */
  while (memory->kept + request->size > KEPT)
    if (!release_other (memory, i)) {
      release (request);
      return;
    }
  request->next = memory->free[i];
  memory->free[i] = request;
  memory->kept += request->size;
}

void
tl_nbd_memory_free (struct tl_nbd_memory *memory)
{
  for (unsigned i = 0; i < TL_NBD_SIZES; i++)
    while (memory->free[i])
      release (pop (memory, i));
}
