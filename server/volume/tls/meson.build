tls_needs = [core_dep, file_dep, gnutls, threads]
tls = static_library('twinlog-tls',
  'certificates.c',
  'chain.c',
  'handshake.c',
  'keys.c',
  'own_key.c',
  'psk.c',
  'records.c',
  dependencies: tls_needs, pic: true)
tls_dep = declare_dependency(link_with: tls, dependencies: tls_needs)
