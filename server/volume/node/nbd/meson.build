node_sources += files(
  'admit.c',
  'answer.c',
  'client.c',
  'extents.c',
  'handshake.c',
  'in_place.c',
  'input.c',
  'memory.c',
  'plain.c',
  'read.c',
  'schedule.c',
  'server.c',
  'stall.c',
  'window.c',
)
if uring.found()
  node_sources += files('ublk.c')
else
  node_sources += files('ublk_none.c')
endif
