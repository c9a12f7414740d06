# This subproject only holds the build's options: -Dwith:etcd=disabled.
project('with')

features = {}
foreach name : ['etcd', 'pacemaker', 'rdma', 'tests', 'ublk']
  features += {name: get_option(name)}
endforeach
