rooms += files(
  'admit.c',
  'answer.c',
  'client.c',
  'early.c',
  'extents.c',
  'handshake.c',
  'input.c',
  'memory.c',
  'plain.c',
  'schedule.c',
  'server.c',
  'stall.c',
  'timeouts.c',
  'window.c',
)
if uring.found()
  rooms += files('ublk.c', 'ublk_queue.c')
else
  rooms += files('ublk_none.c')
endif
