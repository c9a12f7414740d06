# A test's first suite is that of its folder.  Any further suite names a job of
# runner/builds.py that it needs.  The file `times` gives each test its tier.
# The multiplier turns meson's 30 seconds into the runner's 25 minutes.
add_test_setup('default', is_default: true, timeout_multiplier: 50,
  exclude_suites: ['coverage', 'explore', 'mutation', 'pacemaker', 'seeds',
    'vm'])

test_variables = {
  'TWINLOG_BUILD': meson.project_build_root(),
  'TWINLOG_SOURCE': meson.project_source_root(),
  'PYTHONDONTWRITEBYTECODE': '1',
  'PYTHONPATH': meson.current_source_dir(),
}
test_environment = environment(test_variables)

# scripts/quickstart needs these programs, but not Check.
subdir('integration/oracle')
if not with_tests
  subdir_done()
endif
subdir('lib/stand_ins')
subdir('unit')
subdir('sim')
subdir('explore')
subdir('ballot')
if not with_all_tests
  message('The tests with real nodes need etcd, pacemaker and ublk: left out')
  subdir_done()
endif
subdir('core')
subdir('fuzz')
subdir('threads')
subdir('integration')
subdir('fault')
subdir('vm')
subdir('contract')
subdir('pacemaker')
subdir('bench')
subdir('package')
