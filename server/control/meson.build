rooms += files(
  'command.c',
  'control.c',
  'status_json.c',
  'who.c',
)
