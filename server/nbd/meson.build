rooms += files(
  'admit.c',
  'answer.c',
  'client.c',
  'extents.c',
  'handshake.c',
  'input.c',
  'memory.c',
  'schedule.c',
  'server.c',
  'stall.c',
  'ublk.c',
  'ublk_queue.c',
)
