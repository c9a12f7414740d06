#include "node/mirror/features.h"

const void *
tl_features_offer (struct tl_frame *frame, const void *payload, void *bytes,
                   uint64_t features)
{
  struct tl_hello hello;

  if (tl_hello_decode (&hello, payload, frame->payload) == -1)
    return payload; /* never: it is our own */
  hello.features |= features;
  frame->payload = (uint32_t)tl_hello_encode (&hello, bytes);
  frame->checksum = tl_payload_checksum (bytes, frame->payload);
  return bytes;
}

uint64_t
tl_features_offered (const void *payload, size_t length)
{
  struct tl_hello hello;

  return tl_hello_decode (&hello, payload, length) == 0 ? hello.features : 0;
}
