# `twinlog bench` and scripts/bench.

# What scripts/bench shows beside nbdkit's own memory plugin.
bench_depends = integration_depends
bench_depends += shared_module('nbdkit-bare-plugin', 'bare.c',
  name_prefix: '',
  gnu_symbol_visibility: 'hidden',
  dependencies: [
    nbdkit.partial_dependency(compile_args: true, includes: true),
    threads,
  ])

bench_environment = environment({
  'TWINLOG_BUILD': meson.project_build_root(),
  'TWINLOG_SOURCE': meson.project_source_root(),
  'PYTHONDONTWRITEBYTECODE': '1',
  'PYTHONPATH': meson.current_source_dir() / '..' / 'integration',
})
foreach name, seconds : {'bench_command': 120,
  'bench_installed': 120, 'compare': 240}
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: bench_environment,
    depends: bench_depends,
    suite: 'integration',
    timeout: seconds)
endforeach
