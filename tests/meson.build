# A test is in the suite of its folder.  With the suite `quick` beside that, it
# is part of `scripts/run-tests --quick`; with `long`, only of `--all`.  A name
# is unique across all suites.
add_test_setup('default', is_default: true,
  exclude_suites: ['long', 'vm'])

test_variables = {
  'TWINLOG_BUILD': meson.project_build_root(),
  'TWINLOG_SOURCE': meson.project_source_root(),
  'PYTHONDONTWRITEBYTECODE': '1',
  'PYTHONPATH': meson.current_source_dir(),
}
test_environment = environment(test_variables)

subdir('lib/stand_ins')
subdir('unit')
subdir('sim')
subdir('explore')
subdir('ballot')
subdir('integration/oracle')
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
