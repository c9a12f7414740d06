/* Whom a node takes for its peer: rules K1 to K4 of twinlog-views(7). */
#ifndef TWINLOG_CORE_PIN_H
#define TWINLOG_CORE_PIN_H

/* The SHA-256 of a public key in base64, with the NUL. */
#define TL_FINGERPRINT_SIZE 45

/* All zero: the next key is pinned, and no plain peer is admitted. */
struct tl_pin {
  char key[TL_FINGERPRINT_SIZE]; /* the peer's fingerprint, or empty */
  bool plain; /* the volume is from a release without keys, and never pinned */
};

/* What the other end of a connection has proved. */
struct tl_proof {
  const char *key;  /* the fingerprint of a key that it holds, or NULL */
  const char *node; /* the name that configured keys give it, or NULL */
  bool plain;       /* nothing, although this node has no tls=off */
};

/* Why the nodes do not connect. */
enum tl_key_refusal {
  TL_KEY_ACCEPTED,
  TL_KEY_REFUSED_HERE, /* the other end does not have the pinned key */
  TL_KEY_REFUSED_THERE /* the peer has pinned another key than this node's */
};

bool tl_fingerprint_valid (const char *text);

/* K1, K3.  The pin does not apply to configured keys, or with tls=off. */
bool tl_pin_admits (const struct tl_pin *pin, const struct tl_proof *proof);

#endif
