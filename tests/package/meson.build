# The Debian package, in a root folder of its own; some of the time goes into
# that.
test('package', python,
  args: files('test_package.py'),
  env: test_environment,
  depends: [bench_depends, twinlog_serve, twinlog_unit],
  suite: 'integration',
  timeout: 1200)
