node_sources += files(
  'arbiter.c',
  'notify.c', 'shutdown.c',
)
