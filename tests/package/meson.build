# The Debian package, in a root folder of its own; some of the time goes into
# that.
test('package', python,
  args: files('test_package.py'),
  env: test_environment,
  depends: [bench_depends, twinlog_serve, twinlog_unit],
  suite: ['integration', 'build-package'])

foreach name : ['options', 'minimal', 'debug', 'minsize', 'release']
  test('builds-' + name, python,
    args: [files('test_builds.py'), 'test_' + name],
    env: test_environment,
    depends: [plugin, twinlog],
    suite: 'integration',
    # The compilers would make other tests miss their deadlines.
    is_parallel: name == 'options')
endforeach

# Other systems than this one.
foreach name : ['arm64', 'install_packages', 'tarball', 'unstable']
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: test_environment,
    depends: [plugin, twinlog, twinlog_sim],
    suite: 'integration',
    is_parallel: name == 'install_packages')
endforeach
