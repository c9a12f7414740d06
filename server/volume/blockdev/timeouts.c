/* nbd_genl_reconfigure of Linux, drivers/block/nbd.c, changes only what the
 * message names.  nbd_xmit_timeout reads the setting when a timer expires, so a
 * timeout of 0 also applies to the requests in flight.
 */
#include "blockdev/timeouts.h"

#include <linux/nbd-netlink.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>

const char *
tl_nbd_set_timeouts (int index, const char *identifier, unsigned request,
                     unsigned reconnect)
{
  struct nl_sock *sock = nl_socket_alloc ();
  struct nl_msg *message = nlmsg_alloc ();
  int code = sock && message ? genl_connect (sock) : -NLE_NOMEM;

  if (code >= 0)
    code = genl_ctrl_resolve (sock, NBD_GENL_FAMILY_NAME);
  if (code >= 0 && !genlmsg_put (message, NL_AUTO_PORT, NL_AUTO_SEQ, code, 0, 0,
                                 NBD_CMD_RECONFIGURE, 0))
    code = -NLE_NOMEM;
  if (code >= 0)
    code = nla_put_u32 (message, NBD_ATTR_INDEX, (uint32_t)index);
  if (code >= 0)
    code = nla_put_u64 (message, NBD_ATTR_TIMEOUT, request);
  if (code >= 0 && reconnect)
    code = nla_put_u64 (message, NBD_ATTR_DEAD_CONN_TIMEOUT, reconnect);
  if (code >= 0 && identifier)
    code = nla_put_string (message, NBD_ATTR_BACKEND_IDENTIFIER, identifier);
  if (code >= 0)
    code = nl_send_sync (sock, message); /* frees the message */
  else
    nlmsg_free (message);
  nl_socket_free (sock);
  return code < 0 ? nl_geterror (code) : NULL;
}
