# The rules, the RAM, the state file and the parameters, layer by layer: each may
# use only those before it.
subdir('core')
subdir('file')
base_dep = declare_dependency(link_with: static_library('twinlog-base',
  'lib/clock.c', 'lib/fields.c', dependencies: jansson, pic: true))
file_dep = declare_dependency(dependencies: [file_dep, base_dep])
subdir('store')
subdir('state')
subdir('spool')
subdir('tls')
subdir('config')

# The rooms around them: what a node speaks with, and the node itself.  Each has
# a header of its name, which says what it is for and what it may call.
rooms = []
subdir('resources')
subdir('nbd')
subdir('mirror')
subdir('control')
subdir('outside')
subdir('node')

# The daemons, their helpers and their libraries, again layer by layer.  Except
# for the resource agents, client/meson.build links the executables.
subdir('lib')
subdir('attach')
subdir('serve')
subdir('probes')
subdir('history')
subdir('machine')
subdir('agent')
subdir('arbiter')
subdir('unit')
subdir('ocf', if_found: expat)
