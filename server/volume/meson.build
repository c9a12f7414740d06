# The mirrored volume.  A folder may use only those before it.
volume_headers = declare_dependency(dependencies: base_headers,
  include_directories: include_directories('.'))

subdir('core')
subdir('store')
subdir('state')
subdir('spool')
subdir('tls')
subdir('config')
subdir('report')
subdir('resources')
subdir('rdma')
subdir('blockdev')
subdir('query')
subdir('attach')
subdir('arbiter')

# Only the plugin links the running node.
subdir('node')
