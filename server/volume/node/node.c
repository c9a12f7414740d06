/* The life of a node: open before nbdkit forks, start after it, stop when the
 * process is to end, close when nobody uses it any more.
 */
#include "node/shared.h"
#include "resources/paths.h"
#include "node/resize.h"
#include "resources/listener.h"
#include "lib/cleanup.h"
#include "lib/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* How long tl_node_stop waits for the loop to run out, microseconds. */
#define STOP_WAIT 500000

/* ---- Open ---- */

/* Take the state file and read it; MADE: its directory was made.  1 where there
 * is none, 0 where RECORD was read.
 */
static int
open_state (struct tl_node *node, bool *made, struct tl_record *record,
            char *error, size_t error_size)
{
  char why[400];
  int r = tl_path_make_parent ("state", node->config.state, error, error_size);

  if (r == -1)
    return -1;
  *made = r == 1;
  node->state_lock = tl_state_lock (node->config.state, error, error_size);
  if (node->state_lock == -1)
    return -1;
  r = tl_state_load (node->config.state, record, error, error_size);
  if (r == -1 ||
      (r == 0 && tl_state_sync (node->config.state, error, error_size) == -1))
    return -1;
  if (r == 0 &&
      !tl_record_check (record, node->config.volume, node->config.node,
                        tl_resize_present (&node->config), why, sizeof why)) {
    snprintf (error, error_size, "state=%s: %s", node->config.state, why);
    return -1;
  }
  if (tl_path_check_writable ("state", node->config.state, error, error_size) ==
      -1)
    return -1;
  return r;
}

static int
open_sockets (struct tl_node *node, char *error, size_t error_size)
{
  if (tl_listen_open (node, error, error_size) == -1 ||
      tl_socket_bind (&node->control_file, error, error_size) == -1)
    return -1;
  if (!node->config.nbd || node->config.nbd_standard)
    return 0;
  return tl_socket_bind (&node->nbd_file, error, error_size);
}

static uint64_t
block_sum (void *store, uint64_t block)
{
  unsigned char bytes[TL_BLOCK];

  tl_store_read (store, block * TL_BLOCK, TL_BLOCK, bytes);
  return tl_payload_checksum (bytes, TL_BLOCK);
}

static int
open_core (struct tl_node *node, const struct tl_record *record, char *error,
           size_t error_size)
{
  const struct tl_node_config *config = &node->config;
  struct tl_store_config store_config = {.size = config->size,
                                         .path = config->store,
                                         .lock = config->lock,
                                         .progress = config->progress,
                                         .opaque = config->opaque};
  struct tl_core_config core_config = {
      .volume = config->volume,
      .node = config->node,
      .size = config->size,
      .arbiter = config->arbiter != NULL,
      .policy = config->policy,
      .reads_local = config->reads_local,
      .auto_promote = config->auto_promote,
      .takeover = config->fence != TL_FENCE_OFF,
      .resync_rate = config->resync_rate,
      .spool = config->spool != NULL,
      .spool_lag = config->spool_lag,
      .spool_required = config->spool_required,
      .spool_freezes = config->spool_freezes,
      .arbiter_timeout = config->arbiter_timeout,
      .deadline = config->deadline};

  if (tl_store_open (&node->store, &store_config, error, error_size) == -1)
    return -1;
  core_config.kept = tl_store_kept (node->store, &core_config.kept_map);
  if (tl_saved_open (node, record, core_config.kept, error, error_size) == -1)
    return -1;
  core_config.saved = node->saved.read;
  core_config.saved_unread = node->saved.unread;
  while (!core_config.incarnation)
    tl_random_bytes (&core_config.incarnation, sizeof core_config.incarnation);
  core_config.allocated = tl_store_allocated (node->store);
  core_config.checkpoint = tl_checkpoint_load (node);
  core_config.sum = block_sum;
  core_config.sum_opaque = node->store;
  node->core = tl_core_new (&core_config, record);
  if (!node->core || tl_pools_init (node) == -1 ||
      tl_persist_init (node, record) == -1 || tl_look_init (node) == -1) {
    snprintf (error, error_size, "no memory for the node");
    return -1;
  }
  return tl_follow_open (node, record, error, error_size);
}

static struct tl_node *
make_node (const struct tl_node_config *config)
{
  struct tl_node *node = calloc (1, sizeof *node);
  pthread_condattr_t attributes;

  if (!node)
    return NULL;
  if (tl_config_copy (&node->first_config, config) == -1) {
    tl_config_clear (&node->first_config);
    free (node);
    return NULL;
  }
  node->config = node->first_config;
  node->state_lock = node->listen_fd = -1;
  node->control_file = (struct tl_bound){
      .key = "control", .path = node->config.control, .fd = -1};
  if (config->status_group)
    node->control_file.group = &node->config.status_gid;
  node->nbd_file =
      (struct tl_bound){.key = "nbd", .path = node->config.nbd, .fd = -1};
  node->cpu_latency.fd = -1;
  tl_registration_init (&node->registration, config);
  node->wake = node->armed = UINT64_MAX;
  pthread_mutex_init (&node->lock, NULL);
  pthread_mutex_init (&node->zero_lock, NULL);
  pthread_mutex_init (&node->arbiter.call.child_lock, NULL);
  pthread_condattr_init (&attributes);
  pthread_condattr_setclock (&attributes, CLOCK_MONOTONIC);
  pthread_cond_init (&node->changed, &attributes);
  pthread_cond_init (&node->follow.work, &attributes);
  pthread_cond_init (&node->checkpoint.work, &attributes);
  pthread_condattr_destroy (&attributes);
  return node;
}

static void
free_node (struct tl_node *node)
{
  tl_registration_end (&node->registration, &node->config);
  tl_socket_unlink (&node->control_file);
  tl_socket_unlink (&node->nbd_file);
  tl_listen_close (node);
  tl_socket_close (&node->control_file);
  tl_socket_close (&node->nbd_file);
  tl_follow_close (node);
  tl_checkpoint_close (node);
  tl_core_free (node->core);
  if (node->store)
    tl_store_close (node->store);
  if (node->state_lock != -1)
    close (node->state_lock);
  if (node->cpu_latency.fd != -1)
    close (node->cpu_latency.fd);
  tl_persist_free (node);
  tl_look_free (node);
  tl_reports_free (&node->reports);
  tl_pools_free (node);
  tl_gate_close (node);
  tl_rdma_close (&node->rdma);
  tl_reload_free (node);
  tl_config_clear (&node->first_config);
  pthread_cond_destroy (&node->changed);
  pthread_cond_destroy (&node->follow.work);
  pthread_cond_destroy (&node->checkpoint.work);
  pthread_mutex_destroy (&node->arbiter.call.child_lock);
  pthread_mutex_destroy (&node->zero_lock);
  pthread_mutex_destroy (&node->lock);
  free (node);
}

/* An ignored SIGCHLD, inherited from whoever started the process, would lose
 * the exit status of all that the node starts.
 */
static void
restore_sigchld (void)
{
  struct sigaction action;

  if (sigaction (SIGCHLD, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
    signal (SIGCHLD, SIG_DFL);
}

int
tl_node_open (struct tl_node **result, const struct tl_node_config *config,
              char *error, size_t error_size)
{
  struct tl_node *node = make_node (config);
  struct tl_record record;
  bool made = false;
  int r;

  if (!node) {
    snprintf (error, error_size, "no memory for the node");
    return -1;
  }
  restore_sigchld ();
  r = tl_listener_addresses (config, &node->listen, &node->peer, error,
                             error_size);
  node->n_given = node->peer.n;
  if (r == 0 && config->limits_latency)
    r = tl_cpu_latency_open (&node->cpu_latency, config->cpu_latency, error,
                             error_size);
  if (r == 0)
    r = open_state (node, &made, &record, error, error_size);
  if (r != -1 && node->config.mptcp)
    tl_joined_load (node);
  if (r != -1) {
    const struct tl_record *loaded = r == 0 ? &record : NULL;

    /* The store comes last: filling it takes time. */
    r = open_sockets (node, error, error_size);
    if (r == 0)
      r = tl_gate_open (node, loaded && loaded->pin.key[0], error, error_size);
    if (r == 0 && loaded)
      r = tl_resize_open (node, &record, error, error_size);
    if (r == 0)
      r = open_core (node, loaded, error, error_size);
  }
  if (r == -1) {
    tl_socket_undo (&node->nbd_file);
    tl_socket_undo (&node->control_file);
    tl_gate_undo (node);
    if (made)
      tl_path_remove_parent (node->config.state);
    free_node (node);
    return -1;
  }
  *result = node;
  return 0;
}

/* ---- Start ---- */

/* Under memory pressure the kernel may wait for this very device: it is not to
 * wait for memory of ours, nor to end us to find some.  Asked for; where the
 * system refuses that is said once.
 */
static void
ask_for_privileges (struct tl_node *node)
{
  bool flusher = prctl (PR_SET_IO_FLUSHER, 1, 0, 0, 0) == 0;
  AUTO_CLOSE int fd = open ("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  bool spared = fd != -1 && write (fd, "-1000", 5) == 5;

  /* The unit gives it to the node, not to the commands that this runs. */
  prctl (PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_SYS_RESOURCE, 0, 0);
  if (flusher && spared)
    return;
  tl_lock (node);
  tl_log_add (node, TL_WARNING,
              "warning: the system refused %s%s%s (CAP_SYS_RESOURCE is "
              "needed): under memory pressure this node may stall or be killed",
              flusher ? "" : "PR_SET_IO_FLUSHER",
              flusher || spared ? "" : " and ",
              spared ? "" : "oom_score_adj -1000");
  tl_unlock (node);
}

static int
start_thread (struct tl_node *node, char *error, size_t error_size)
{
  int r =
      node->config.spool || node->saved.lingers ? tl_follow_start (node) : 0;

  if (r == 0)
    r = tl_thread_start (&node->thread, tl_loop_main, node);
  if (r != 0) {
    snprintf (error, error_size, "cannot start a thread: %s", strerror (r));
    return -1;
  }
  node->thread_running = true;
  pthread_setname_np (node->thread, "twinlog");
  return 0;
}

/* The user may be another one than that of the open, who could store views. */
static int
check_user (const struct tl_node *node, char *error, size_t error_size)
{
  char why[1000];

  if (tl_path_check_writable ("state", node->config.state, why, sizeof why) ==
      0)
    return 0;
  snprintf (error, error_size, "as user %u: %s", (unsigned)geteuid (), why);
  return -1;
}

/* The NBD socket that nobody asked for gives way to whoever has its place: the
 * other node on this machine, or nbdkit, which has made its own socket by now.
 */
static void
open_default_nbd (struct tl_node *node)
{
  struct tl_bound *nbd = &node->nbd_file;
  char why[TL_REASON];

  if (!nbd->path || !node->config.nbd_standard ||
      tl_socket_bind (nbd, why, sizeof why) == 0)
    return;
  tl_socket_undo (nbd);
  nbd->path = NULL;
  tl_lock (node);
  tl_log_add (node, TL_WARNING, "warning: the built-in NBD server is off: %s",
              why);
  tl_unlock (node);
}

int
tl_node_start (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_event event = {.type = TL_EV_START};

  open_default_nbd (node);
  if (check_user (node, error, error_size) == -1 ||
      tl_store_relock (node->store, error, error_size) == -1 ||
      tl_loop_init (node, error, error_size) == -1)
    return -1;
  node->loop_ready = true;
  tl_registration_try (&node->registration, &node->config);
  tl_store_keep (node->store);
  ask_for_privileges (node);
  tl_look_start (node);
  tl_review (node);
  tl_lock (node);
  node->started = true;
  tl_core_status (node->core, tl_now (), &node->notify.told);
  tl_step (node, &event);
  tl_send_and_unlock (node);
  return start_thread (node, error, error_size);
}

/* ---- Stop and close ---- */

bool
tl_node_stop (struct tl_node *node)
{
  struct tl_event event = {.type = TL_EV_STOP};
  uint64_t until = tl_now () + STOP_WAIT;
  bool ended, hangs, spooled;

  tl_lock (node);
  if (!node->over) {
    /* It also explains the error about a sleep that nbdkit has just logged. */
    tl_log_add (node, TL_INFO, "the process is exiting: stopping the node");
    if (node->started)
      tl_step (node, &event);
    node->over = true;
    tl_socket_unlink (&node->control_file);
    tl_socket_unlink (&node->nbd_file);
    pthread_cond_broadcast (&node->changed);
    tl_poke (node);
  }
  tl_send_and_unlock (node);
  tl_arbiter_end (&node->arbiter.call);

  tl_lock (node);
  while (node->thread_running && !node->loop_ended &&
         tl_wait_until (node, &node->changed, until))
    ;
  ended = !node->thread_running || node->loop_ended;
  hangs = !ended && node->trouble[TL_AT_DISK][0];
  tl_unlock (node);
  spooled = tl_follow_end (node);
  if (!tl_saved_write (node)) {
    tl_lock (node);
    node->follow.unclean = true;
    tl_unlock (node);
  }
  if (!spooled || !tl_checkpoint_end (node))
    return false;
  /* Of many GiB this takes longest.  It need not wait for the clients to go. */
  if (ended)
    tl_store_discard (node->store);
  return !hangs;
}

void
tl_node_close (struct tl_node *node)
{
  if (node->loop_ready) {
    tl_node_stop (node);
    if (node->thread_running)
      pthread_join (node->thread, NULL);
    else
      tl_loop_main (node); /* the thread could not be started */
  }
  tl_log_flush (node);
  free_node (node);
}
