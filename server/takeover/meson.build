# The takeover of pools and services.  A folder may use only those before it.
takeover_headers = declare_dependency(dependencies: volume_headers,
  include_directories: include_directories('.'))

subdir('rules')
subdir('status')
subdir('serve')
subdir('probes')
subdir('history')
subdir('machine')
subdir('agent')
