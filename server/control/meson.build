rooms += files(
  'accept.c',
  'command.c',
  'control.c',
  'reload.c',
  'reload_apply.c',
  'report_json.c',
  'reports.c',
  'status_history.c',
  'status_json.c',
  'status_readiness.c',
  'status_reports.c',
  'who.c',
)
