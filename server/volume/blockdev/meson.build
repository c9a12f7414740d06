# The kernel's NBD and ublk interfaces, for the node and for twinlog attach.
blockdev_needs = [volume_headers, netlink, uring]
blockdev_lib = static_library('twinlog-blockdev',
  'timeouts.c',
  uring.found() ? 'ublk_queue.c' : [],
  dependencies: blockdev_needs)
blockdev_dep = declare_dependency(link_with: blockdev_lib,
  dependencies: blockdev_needs)
