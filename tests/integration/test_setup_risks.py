"""What twinlog setup says can still go wrong, and the remedies that it offers.
The firewalls are real, and a client's connection confirms each verdict.
"""

import re
import sys

from lib import file_disks, fresh, mounts, pair
from lib.mounts import zfs
from lib.pair import REFUSED, check, contains, equal

FLOATING = '192.0.2.10'
NFS = ('rpc.nfsd', 'rpc.mountd', 'exportfs', 'nfsdcld', 'rpc.statd',
       'sm-notify', 'rpcbind')
# The forms that firewalld and ufw generate; {} is a port that they open.
FIREWALLD = '''table inet firewalld {{
  chain allow {{ tcp dport {{ 22, {} }} ct state {{ new, untracked }} accept
                ip6 daddr fe80::/64 udp dport 546 accept; }}
  chain public {{ jump allow; meta l4proto {{ icmp, ipv6-icmp }} accept
                 reject with icmpx admin-prohibited; }}
  chain trusted {{ accept; }}
  chain zones {{ iifname "eth1" goto trusted; goto public; }}
  chain input {{ type filter hook input priority 10
    ct state {{ established, related }} accept; ct status dnat accept
    iifname "lo" accept; ct state invalid drop; jump zones; reject; }}
}}'''
UFW = '''*filter
:INPUT DROP [0:0]
:before - [0:0]
:not-local - [0:0]
:user - [0:0]
-A INPUT -j before
-A before -i lo -j ACCEPT
-A before -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A before -p icmp -m icmp --icmp-type 8 -j ACCEPT
-A before -j not-local
-A before -j user
-A not-local -m addrtype --dst-type LOCAL -j RETURN
-A not-local -j DROP
-A user -s 192.0.2.0/24 -p tcp --dport {} -m comment --comment "a b" -j ACCEPT
COMMIT
'''
CONNECT = f'import socket; socket.create_connection(("{FLOATING}", 2049), 1)'


def risks(machine, *words):
    said = machine.setup(*words, '--dry-run')
    return ' '.join(said.partition('What can still go wrong:')[2].split())


def lacks(text, *parts):
    for part in parts:
        check(part not in text, f'{part!r} is in {text}')


def with_nfs():
    site = mounts.install(fresh.Site())
    for machine in site.nodes:
        for program in NFS:
            machine.write(f'bin/{program}', '')
    return site


def test_remedies():
    """They are added to a setup that has begun, and reach the peer."""
    site = fresh.Site()
    a, b = site.nodes
    said = a.setup(*site.words, '--no-wait').partition('[y/N]')[0]
    check(re.search(r'(?s)go wrong:\n- A power failure.*last seconds.*until '
                    r'root.*\n- A machine resets.*hangs.*\nMake these changes',
                    said), said)
    lacks(said, 'Warning', 'tls=off')
    lacks(risks(b, *a.for_peer()), 'spool=', 'on-log-loss=')
    spool, accept = re.findall(r'(?m)^    (\S+=\S+)  ', said)
    equal(spool, 'spool=/var/lib/twinlog/slog0.spool', 'the offer')
    # The node has no root of its own, and creates the state file's directory.
    spool, state = 'spool=~/new/slog0.spool', 'state=~/new/slog0.state'
    site.words[site.words.index('state=~/node.state')] = state

    text = risks(a, *site.words, spool, 'spool-lag=2', 'on-hang=warn')
    contains(text, ['up to 2 s', 'until root', accept], 'with a spool')
    lacks(text, 'spool=', 'hangs', 'write-through')
    contains(risks(a, *site.words, spool.replace('=', '@a=')),
             ['last seconds'], 'with one spool')
    lacks(risks(a, *site.words, spool, 'spool-lag=0',
                'on-spool-failure=freeze'), 'power')
    contains(risks(a, *site.words, 'tls=off'), ['With tls=off, every user'],
             'with a plain link')

    a.begin(*site.words, spool, accept)
    b.setup(*a.for_peer())
    lacks(a.end(), 'until root')
    for machine in site.nodes:
        machine.node.twinlog('wait', '--for', 'Spooled', '--timeout', '60',
                             expect=pair.DONE)
        contains(machine.read('etc/twinlog/slog0.conf'),
                 ['on-log-loss = accept'], 'the file')
    equal(risks(a, *site.words), '', 'risks without a change')


def test_address_in_use():
    for family, prefix, other in ((4, 24, FLOATING), (6, 64, 'fd00::10')):
        site = fresh.Site(family)
        a, b = site.nodes
        address = [f'{other}/{prefix}', 'dev', 'cable']
        words = [*site.words, '--address', address[0]]
        site.until(lambda a=a: not a.space.run(
            'ip', 'address', 'show', 'tentative').stdout, 'IPv6 is up')
        b.space.run('ip', 'address', 'add', *address, 'nodad')
        before = site.contents()
        contains(a.setup(*words, expect=REFUSED),
                 [f'another host on cable has {other};'], 'the refusal')
        equal(site.contents(), before, 'the machines')
        b.space.run('ip', 'address', 'del', *address)
        lacks(a.setup(*words, '--no-wait'), 'cannot probe')
        a.space.run('ip', 'address', 'add', *address, 'nodad')  # as if serving
        b.setup(*a.for_peer(), '--dry-run')
        a.setup(*words, '--dry-run')


def test_one_link():
    site = fresh.Site()
    a = site.a
    a.space.run('sh', '-ec', '''ip link add eth0 type veth peer name far
                                ip link set eth0 up; ip link set far up''')
    contains(risks(a, *site.words, '--address', f'{FLOATING}/24'),
             ["Warning: replication shares the clients' link, cable."], 'setup')
    words = [*site.words, 'watch-link=eth0']
    lacks(risks(a, *words), 'Warning')
    for name in ('cable/lower_en0', 'en0/device', 'eth0/lower_en1',
                 'en1/device'):
        a.write(f'sys/class/net/{name}', '')
    lacks(risks(a, *words), 'Warning')
    a.write('sys/class/net/eth0/lower_en0', '')
    contains(risks(a, *words), ["clients' link, eth0."], 'VLANs of one port')


def test_exports():
    site = with_nfs()
    a = site.a
    address = ['--address', f'{FLOATING}/24']
    zfs(a, 'create tank/data', 'mount -a')
    lacks(risks(a, *site.words), 'NFS')
    a.write('etc/exports', '/tank/data *(rw)\n')
    contains(risks(a, *site.words), ['add --address ADDRESS/PREFIX --nfs.'],
             '/etc/exports')
    a.write('etc/exports', '')
    zfs(a, 'create sharenfs=on tank/shared', 'mount -a', 'share -a')
    contains(risks(a, *site.words, *address), ['locks', 'add --nfs.'],
             'sharenfs')
    lacks(risks(a, *site.words, *address, '--nfs'), 'NFS')
    a.write('etc/twinlog/other.conf', 'name = other\nserve-nfs = /vault/nfs\n')
    lacks(risks(a, *site.words), '--nfs')


def test_firewall():
    site = with_nfs()
    a, b = site.nodes
    a.setup(*site.words, '--address', f'{FLOATING}/24', '--nfs', '--no-wait')
    words = a.for_peer()
    b.write('sys/module/nf_tables/refcnt', '1\n')
    for program, rules in (('nft -f', FIREWALLD), ('iptables-restore', UFW)):
        for port in (10810, 2049):
            b.space.run('nft', 'flush', 'ruleset')
            b.space.run(*program.split(), b.write('rules', rules.format(port)))
            said = b.setup(*words, '--dry-run')
            equal('TCP port 2049 on cable' in said, port != 2049, said)
            equal(is_reached(a, b), port == 2049, f'a client, after {program}')


def is_reached(client, server):
    """Without a listener, an open port refuses the connection."""
    address = [f'{FLOATING}/24', 'dev', 'cable']
    server.space.run('ip', 'address', 'add', *address)
    said = client.space.run(sys.executable, '-c', CONNECT, may_fail=True).stderr
    server.space.run('ip', 'address', 'del', *address)
    return 'ConnectionRefusedError' in said


def test_name_with_blank():
    site = fresh.Site()
    a = site.a
    disks = file_disks.make_pool(site.shelf, 'Tank 2.0', 2222)
    parts = [fresh.blank(f'{disk.path}-part9') for disk in disks]
    a.zpool('import', '-d', site.shelf, 'Tank 2.0')
    words = ['Tank 2.0', *site.words[1:]]
    a.setup(*words, '--no-wait')
    equal(a.for_peer()[0], 'Tank 2.0', 'the command for the peer')
    contains(a.setup(*words, f'arbiter-disks={parts[1]}', expect=REFUSED),
             ["twinlog setup 'Tank 2.0' --undo"], 'the hint')


if __name__ == '__main__':
    pair.main(test_remedies, test_address_in_use, test_one_link, test_exports,
              test_firewall, test_name_with_blank)
