"""The recipe "A power command" of twinlog-guide(7), as printed, with Debian's
fence agent and ipmitool.  The BMC is OpenIPMI's simulator.
"""

from lib import pair, printed, unpacked
from lib.pair import check, contains, equal
from lib.serving import Machine, read, sh

PASSWORD = 'only-for-root'
PACKAGES = ('fence-agents', 'python3-pexpect', 'python3-ptyprocess',
            'python3-pycurl', 'ipmitool', 'libfreeipmi17', 'openipmi',
            unpacked.known('libopenipmi0', 'libopenipmi0t64'), 'libpopt0',
            'strace', 'libunwind8')
LAN = f'''name "beta"
set_working_mc 0x20
startlan 1
  addr 192.0.2.102 623
  priv_limit admin
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "/run/chassis"
user 2 true "fence" "{PASSWORD}" admin 10 md5
'''
BOARD = '''mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
'''
CHASSIS = '''#!/bin/sh
case "$1 $2" in
  'get power') echo "power:$(cat /run/power)" ;;
  'set power') echo "$3" >/run/power ;;
esac
'''
# A look at the process list would miss a short process.
TRACE = 'strace -f -e trace=execve -s 999 -o /run/trace sh /run/command'


def with_bmc():
    root, machine = unpacked.unpack(*PACKAGES), Machine()
    sh(machine, f'''mount -t overlay -o lowerdir=/usr:{root}/usr none /usr
        mount -t tmpfs none /usr/local/sbin
        ip address add 192.0.2.102/32 dev lo; echo 1 >/run/power''')
    machine.write('/run/lan', LAN, 0o600)
    machine.write('/run/board', BOARD)
    machine.write('/run/chassis', CHASSIS, 0o755)
    sh(machine, 'ipmi_sim -n -c /run/lan -f /run/board -s /run/bmc &')
    pair.wait_for(lambda: sh(machine, 'ss -Hlun sport 623'), 'the BMC listens')
    return machine


def traced(machine, command, expect=0):
    machine.write('/run/command', command)
    said = machine.run(*TRACE.split(), expect=expect)
    trace = read(machine, '/run/trace')
    contains(trace, ['"/usr/bin/ipmitool"'], 'the trace')
    check(PASSWORD not in trace, f'an argument has the password: {trace}')
    return said


def test_bmc():
    install, lines, status, parameters = (
        example.replace('PASSWORD', PASSWORD)
        for example in printed.examples('twinlog-guide', 'A power command'))
    off = parameters.splitlines()[0].partition(' = ')[2]
    alpha = with_bmc()
    sh(alpha, f'apt() {{ :; }}\n{install}')
    # ipmitool would wait ten seconds for the simulator's list of ciphers.
    alpha.write('/run/lines', f'{lines}cipher=3\n')
    sh(alpha, 'cat /run/lines >/etc/twinlog/beta.bmc;'
       f' echo {PASSWORD} >/etc/twinlog/bmc.password')
    equal(sh(alpha, 'find /etc/twinlog -type f -perm /077'), '', 'open files')
    contains(traced(alpha, status), ['Status: ON'], 'the test of the password')
    for state in ('on', 'off'):
        traced(alpha, off)
        equal(read(alpha, '/run/power'), '0\n', f'the power, which was {state}')
    sh(alpha, 'echo wrong >/etc/twinlog/bmc.password')
    traced(alpha, off, expect=1)


if __name__ == '__main__':
    pair.main(test_bmc)
