/* For a build without ublk: the node refuses every device. */
#include "node/nbd/client.h"

#include <errno.h>
#include <unistd.h>

void
tl_ublk_offered (struct tl_nbd_request *request, uint32_t length)
{
  if (request->client->passed != -1)
    close (request->client->passed);
  request->client->passed = -1;
  request->error = ENOTSUP;
  tl_nbd_answer (request);
}

/* clang-format off */
const char *tl_ublk_state (const struct tl_node *node) { return "none"; }
bool tl_ublk_has_come (void *ublk) { return false; }
void tl_ublk_come (struct tl_ublk *ublk) {}
void tl_ublk_send (struct tl_ublk *ublk) {}
void tl_ublk_let_go (struct tl_ublk *ublk) {}
void tl_ublk_end (struct tl_node *node) {}
