# Each of the three layers is a root for #include, which only it and the layers
# after it have.  Except for the resource agents, client/meson.build links the
# executables.
subdir('base')
subdir('volume')
subdir('takeover')

server_inc = include_directories('.')
subdir('unit')
subdir('ocf')
