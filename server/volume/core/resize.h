/* May a node that starts discard its copy, and take another size than its state
 * file's?  Rule W11 of twinlog-views(7).
 */
#ifndef TWINLOG_CORE_RESIZE_H
#define TWINLOG_CORE_RESIZE_H

#include "view.h"

enum tl_resize {
  TL_RESIZE_ALLOWED,
  TL_RESIZE_WRONG_RECORD, /* missing, outdated, or of another volume */
  TL_RESIZE_IN_USE,
};

/* UUID and VIEW are the arbiter's record, read while the node had locked its
 * STATE.  VIEW is NULL if the arbiter has no record.
 */
enum tl_resize tl_resize_decide (const struct tl_record *state,
                                 const struct tl_uuid *uuid,
                                 const struct tl_view *view);

#endif
