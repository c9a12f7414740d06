/* twinlog reload: the parameters of TLS and their files are read again, off the
 * loop.  Where anything is wrong with them, all stays as it was.
 */
#include "node/shared.h"

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_reload *reload = &node->reload;

  reload->result = node->config.reload (node->config.opaque, &reload->keys,
                                        reload->text, sizeof reload->text);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_reload *reload = &node->reload;
  bool done = reload->result == 0;

  tl_lock (node);
  tl_log_add (node, !done, "reload: %s", reload->text);
  tl_control_reply (node, reload->token, done ? TL_DONE : TL_FAILED,
                    reload->text);
  tl_unlock (node);
  reload->token = 0;
  if (done)
    tl_renew_keys (node, reload->keys);
  tl_turn (node);
}

void
tl_reload_begin (struct tl_node *node, uint64_t token)
{
  struct tl_reload *reload = &node->reload;

  if (!node->config.reload || reload->token) {
    tl_control_reply (node, token, TL_FAILED,
                      reload->token ? "another command is under way: a reload"
                                    : "this node has no parameters to read");
    return;
  }
  reload->token = token;
  reload->work.data = node;
  uv_queue_work (&node->loop, &reload->work, run, after);
}
