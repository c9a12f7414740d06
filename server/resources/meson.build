rooms += files(
  'arbiter_call.c',
  'listener.c',
  'saved_file.c',
  'size.c',
  'spool_path.c',
)
