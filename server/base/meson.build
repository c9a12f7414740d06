# What knows nothing of volumes or pools.
base_headers = declare_dependency(include_directories: include_directories('.'))

subdir('file')
subdir('lib')
