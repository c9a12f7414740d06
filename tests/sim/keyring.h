/* The keys of the link: keyring.c has the nodes' keys, intruder.c the stranger,
 * and pins.c the oracle of rules K1 to K4.
 */
#ifndef TWINLOG_SIM_KEYRING_H
#define TWINLOG_SIM_KEYRING_H

#include "parts.h"

#define KEYS 32u      /* of one run */
#define STRANGE_KEY 1 /* the stranger's; 0 is no key */
#define STRANGE_BYE "a stranger was here"

struct sim;

/* The stranger's connection to a node. */
struct intruder {
  bool busy;   /* from the shell's check until its last frame */
  uint32_t id; /* 0: the core does not have it */
  bool dialled;
  struct tl_proof proof;
  uint64_t session; /* that the node has offered */
};

struct keyring {
  unsigned key; /* 0: tls=off, or configured keys */
  struct intruder intruder;
  struct tl_pin known; /* read at the start, or last stored with success */
  uint64_t refused_at; /* another key, on the node's clock; 0: never */
};

struct keys {
  bool off; /* --no-keys */
  struct rng rng;
  bool wanted;       /* in this seed */
  bool old;          /* the volume is from a release without keys */
  unsigned intrudes; /* percent of the occasions */
  unsigned loses;    /* percent of the starts */
  unsigned last;     /* key that was made */
  char text[KEYS][TL_FINGERPRINT_SIZE];
  struct keyring of[NODES];
};

/* keyring.c */
void keyring_reset (struct sim *sim);
void keyring_start (struct sim *sim, struct node *node);
/* The shells' check of a connection that NODE has dialled.  If it passes,
 * PROOFS has what the dialler and the acceptor have learnt.
 */
bool keyring_shake (struct sim *sim, struct node *node,
                    struct tl_proof proofs[2]);
void keyring_refused (struct sim *sim, struct node *node, uint64_t key,
                      bool by_peer);
void keyring_turn (struct sim *sim);
void keyring_manage (struct sim *sim);

/* intruder.c */
/* The stranger may connect to NODE, or take the call that it has DIALLED. */
bool intruder_tries (struct sim *sim, struct node *node, bool dialled);
void intruder_acts (struct sim *sim, struct node *node, uint64_t stage);

/* pins.c */
bool pins_entitle (const struct sim *sim, const struct node *node,
                   const struct tl_proof *proof);
/* Is NODE storing a key that it has not pinned yet? */
bool pins_storing (const struct sim *sim, const struct node *node);
/* Even a pair without data must be able to connect in the end. */
void pins_check_healed (struct sim *sim);
void pins_after_step (struct sim *sim, struct node *node,
                      const struct tl_event *event);

#endif
