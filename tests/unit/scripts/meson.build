arbiter_file = meson.project_source_root() / 'scripts/twinlog-arbiter-file'
test('scripts-arbiter-file', find_program('test-arbiter-file.sh'),
  args: [arbiter_file], suite: 'unit')
test('scripts-arbiter-file-full', with_tmpfs,
  args: ['64k', files('test-arbiter-file-full.sh'), arbiter_file],
  suite: 'unit')
if not curl.found()
  subdir_done()
endif
test('scripts-completion', find_program('test-completion.sh'),
  args: [meson.project_source_root() / 'scripts/completion/twinlog',
    twinlog.full_path()],
  depends: [twinlog, twinlog_arbiter_disk, twinlog_arbiter_etcd,
    twinlog_arbiter_seed],
  suite: 'unit')
