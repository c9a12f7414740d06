"""A client with sec=krb5p continues through a takeover and a move.  The server
has rpc.svcgssd before it gets twinlog, and Debian's KDC runs on machine b.
"""

from pathlib import Path

from lib import pair, printed
from lib.pair import equal
from lib.vm import debian, iscsi, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME

MODULES = ('rpcsec_gss_krb5', 'cts', 'ecb')
KRB5_CONF = """[libdefaults]
default_realm = EXAMPLE.ORG
dns_lookup_kdc = false
permitted_enctypes = aes256-cts-hmac-sha1-96
[realms]
EXAMPLE.ORG = {
  kdc = 192.0.2.2
}
"""
KDC = """set -e; mkdir -p /var/lib/krb5kdc /etc/krb5kdc
kdb5_util create -s -P secret
for host in tank c; do
  kadmin.local -q "addprinc -randkey nfs/$host.example.org"
  kadmin.local -q "ktadd -k /run/$host.keytab nfs/$host.example.org"
done
systemd-run -u kdc krb5kdc -n
"""
GSSD = ('tar -C / -ch /usr/sbin/rpc.gssd $(ldd /usr/sbin/rpc.gssd |'
        ' grep -o "/[^ ]*") /etc/gss 2>/dev/null')


def prepare(site):
    a, b = site.nodes
    everyone = (a, b, site.client)
    release = a.text('uname -r')
    archive = Path(site.path('kerberos.modules'))
    debian.outside(Path(pair.SOURCE, 'tests/vm/more-modules'), release, archive,
                   *MODULES)
    for machine in everyone:
        machine.run(f'tar -C /lib/modules/{release} -x && depmod && modprobe -a'
                    f' {" ".join(MODULES)}', data=archive.read_bytes())
        machine.run('cat >/etc/krb5.conf', data=KRB5_CONF.encode())
        machine.run(f'printf "%s\\n" "{site.floating} tank.example.org"'
                    ' "192.0.2.3 c.example.org c" >>/etc/hosts')
    iscsi.unpack([b], 'krb5-kdc', 'krb5-admin-server')
    b.run(KDC)
    for machine, host in zip(everyone, ('tank', 'tank', 'c')):
        machine.run('cat >/etc/krb5.keytab',
                    data=b.run(f'cat /run/{host}.keytab').output)
    for machine in site.nodes:
        machine.run(printed.examples('twinlog-services', 'Kerberos')[0]
                    + 'sync -f /etc')
    site.client.run('mkdir /tmp/gssd && tar -C /tmp/gssd -x',
                    data=b.run(GSSD).output)
    site.client.run(
        'mkdir -p /run/rpc_pipefs && mount -t rpc_pipefs none /run/rpc_pipefs'
        ' && LD_LIBRARY_PATH=/tmp/gssd/lib/x86_64-linux-gnu'
        ' /tmp/gssd/usr/sbin/rpc.gssd -p /run/rpc_pipefs >/dev/null 2>&1')


def results(client):
    return [words[2] for words in map(
        str.split, client.text('cat /tmp/notes').splitlines())
        if len(words) == 4]


def continues(site, server):
    before = results(site.client).count('ack')
    pair.wait_for(lambda: results(site.client).count('ack') > before + 3,
                  'the client continues', SLOW / 2, 2)
    notes = results(site.client)
    equal(set(notes), {'ack'}, "the client's results")
    equal(server.text('nfs-writer verify append /tank/secure/file'
                      f' {len(notes)}'), '0', 'lost records')


def test_kerberos():
    site = takeover.install(Site())
    a, b = site.nodes
    prepare(site)
    takeover.create_pool(a)
    a.run(f'zfs create -o sharenfs=sec=krb5p,rw=@{site.clients} tank/secure &&'
          ' chmod 1777 /tank/secure && systemctl start nfs-server')
    takeover.adopt(site, takeover.setup_command(site))
    site.client.run('mkdir -p /mnt/k && mount.nfs tank.example.org:/tank/secure'
                    ' /mnt/k -o hard,vers=4.2,sec=krb5p')
    site.client.spawn('nfs-writer write append /mnt/k/file 500', '/tmp/notes')
    continues(site, a)
    a.power_cut()
    takeover.await_service(b)
    continues(site, b)
    a.start()
    takeover.await_pair(b)
    takeover.await_ready(b)
    b.run(f'twinlog move {VOLUME}')
    continues(site, a)


if __name__ == '__main__':
    pair.main(test_kerberos)
