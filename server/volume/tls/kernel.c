/* Records by the kernel's module tls.  Debian 12's GnuTLS cannot hand them over
 * by itself.
 *
 * A key of AES-GCM is good for some 24 million records (RFC 8446, section 5.5),
 * minutes of a busy log, and Linux before 6.14 cannot change the key of a
 * socket.  So the kernel gets ChaCha20-Poly1305 only, which has no such limit.
 */
#include "tls/internal.h"

#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

/* It did not take a key: it is not offered again. */
static atomic_bool unable;

bool
tl_kernel_offer (int fd)
{
  int protocol = 0;
  socklen_t size = sizeof protocol;

  getsockopt (fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size);
  /* Without the module the kernel would run modprobe for every stranger. */
  return !unable && protocol == IPPROTO_TCP &&
         access ("/proc/net/tls_stat", F_OK) == 0 &&
         setsockopt (fd, IPPROTO_TCP, TCP_ULP, "tls", sizeof "tls") == 0;
}

static bool
give (const struct tl_tls *tls, int direction)
{
  struct tls12_crypto_info_chacha20_poly1305 info = {
      .info = {.version = TLS_1_3_VERSION,
               .cipher_type = TLS_CIPHER_CHACHA20_POLY1305}};
  gnutls_datum_t iv, key;
  bool taken = gnutls_record_get_state (tls->session, direction == TLS_RX, NULL,
                                        &iv, &key, info.rec_seq) == 0 &&
               iv.size == sizeof info.iv && key.size == sizeof info.key;

  if (taken) {
    memcpy (info.iv, iv.data, sizeof info.iv);
    memcpy (info.key, key.data, sizeof info.key);
    taken = setsockopt (tls->fd, SOL_TLS, direction, &info, sizeof info) == 0;
  }
  explicit_bzero (&info, sizeof info);
  if (!taken)
    unable = true;
  return taken;
}

int
tl_kernel_take (struct tl_tls *tls)
{
  if (gnutls_cipher_get (tls->session) != GNUTLS_CIPHER_CHACHA20_POLY1305 ||
      !give (tls, TLS_TX))
    return 0;
  return give (tls, TLS_RX) ? 1 : -1;
}
