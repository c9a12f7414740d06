# What a machine of a pair needs beside the command, under the names that the
# manual pages have for it.
install_data('prometheus/alerts.yml', 'prometheus/dashboard.json',
  install_dir: get_option('datadir') / 'twinlog')
install_data('systemd/twinlog-metrics.service', 'systemd/twinlog-metrics.timer',
  install_dir: get_option('prefix') / 'lib/systemd/system')

# twinlog-move runs itself on the other machine by this path, which is the same
# in every release.
shared = get_option('datadir') / 'twinlog'
completions = get_option('datadir') / 'bash-completion/completions'
install_data('completion/twinlog', install_dir: completions)
foreach script : ['twinlog-failover', 'twinlog-move', 'twinlog-pools']
  install_data(script, install_dir: shared)
  install_symlink(script, install_dir: get_option('bindir'),
    pointing_to: '..' / shared / script)
  install_symlink(script, install_dir: completions, pointing_to: 'twinlog')
endforeach
foreach program : ['disk', 'etcd', 'seed', 'test']
  install_symlink('twinlog-arbiter-' + program, install_dir: completions,
    pointing_to: 'twinlog')
endforeach

# udev and systemd look here where the prefix is /usr or /usr/local: all that
# is in these folders.
lib = get_option('prefix') / 'lib'
install_subdir('udev', install_dir: lib / 'udev/rules.d',
  strip_directory: true)
install_subdir('systemd', install_dir: lib / 'systemd/system',
  strip_directory: true)

install_symlink('twinlog-generator',
  install_dir: lib / 'systemd/system-generators',
  pointing_to: '../../..' / get_option('bindir') / 'twinlog-serve')

# `twinlog attach` needs this module of the kernel.
install_data('modules-load.conf', rename: 'twinlog.conf',
  install_dir: lib / 'modules-load.d')

# The user of the nodes.  A package makes it when it is installed.
install_data('sysusers.conf', rename: 'twinlog.conf',
  install_dir: lib / 'sysusers.d')
if system_wide
  meson.add_install_script('sh', '-c', '[ -n "$DESTDIR" ] || '
    + '[ "$(id -u)" != 0 ] || [ ! -d /run/systemd/system ] || systemd-sysusers')
endif

# What is configured is in /etc, for a prefix of /usr/local too.
etc = get_option('sysconfdir')
if get_option('prefix') == '/usr/local'
  etc = '/etc'
endif
install_data('example.conf', install_dir: etc / 'twinlog')
install_data('needrestart.conf', rename: 'twinlog.conf',
  install_dir: etc / 'needrestart/conf.d')
