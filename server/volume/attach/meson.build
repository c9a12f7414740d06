ublk_sources = files('ublk_none.c')
if uring.found()
  ublk_sources = files('stand_in.c', 'ublk.c', 'ublk_control.c',
    'ublk_record.c')
endif

attach_needs = [blockdev_dep, facts_dep, libnbd, netlink]
attach_lib = static_library('twinlog-attach',
  'agent.c',
  'attach.c',
  'connect.c',
  'detach.c',
  'device.c',
  'device_name.c',
  'export.c',
  'export_ask.c',
  'hold.c',
  'kernel.c',
  'lock.c',
  'protect.c',
  'rules.c',
  'sectors.c',
  'watch.c',
  ublk_sources,
  dependencies: attach_needs)
attach_dep = declare_dependency(link_with: attach_lib,
  dependencies: attach_needs)
