rooms += files(
  'accept.c',
  'command.c',
  'control.c',
  'reload.c',
  'status_json.c',
  'who.c',
)
