# The rules: a unit test runs them on two cores, under random faults.
pacemaker_dep = declare_dependency(dependencies: rules_dep,
  include_directories: server_inc,
  link_with: static_library('twinlog-pacemaker', 'rules.c',
    dependencies: rules_dep))
if not expat.found()
  subdir_done()
endif

# The resource agents.
ocf_needs = [attach_dep, machine_dep, pacemaker_dep, expat]
ocf_dep = declare_dependency(dependencies: ocf_needs,
  link_with: static_library('twinlog-ocf', 'fencing.c', 'lost_log.c', 'ocf.c',
    'resource.c', dependencies: ocf_needs))
ocf_agents = []
foreach name, source : {'twinlog': 'volume.c', 'device': 'device.c'}
  ocf_agents += executable(name, source,
    c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
    dependencies: ocf_dep,
    install: true,
    install_dir: ocf_dir / 'resource.d/twinlog')
endforeach
