"""The commands of twinlog-pacemaker(7), as it prints them, and the cluster that
the page takes for granted.
"""

import re
import textwrap
from pathlib import Path

from lib.pair import SOURCE

FENCE_AGENT = Path(SOURCE, 'tests/pacemaker/fence_lab')
DEFAULT_TOKEN = 3000  # corosync's, in milliseconds


def blocks(heading):
    """The verbatim paragraphs below HEADING."""
    text = Path(SOURCE, 'man/twinlog-pacemaker.pod').read_text()
    section = re.search(rf'^=head\d {heading}\n\n(.*?)^=head', text,
                        re.M | re.S)
    return [textwrap.dedent(paragraph) + '\n'
            for paragraph in section[1].split('\n\n') if paragraph[:1] == ' ']


def configuration(**changes):
    """The volume's file.  A parameter that is None is left out."""
    parameters = dict(line.split(' = ')
                      for line in blocks('The volume')[0].splitlines())
    parameters.update((key.replace('_', '-'), value)
                      for key, value in changes.items())
    return ''.join(f'{key} = {value}\n' for key, value in parameters.items()
                   if value is not None)


def standby(tool, name):
    """The commands that put machine NAME into standby, and take it out."""
    return [line.replace('alpha', name).split('# or:')[tool == 'crm'].strip()
            for line in blocks('PLANNED WORK')[1].splitlines()]


def corosync(addresses, token):
    """Its configuration, for ADDRESSES by name."""
    nodes = ''.join(f' node {{\n  name: {name}\n  nodeid: {number}\n'
                    f'  ring0_addr: {address}\n }}\n' for number,
                    (name, address) in enumerate(addresses.items(), 1))
    return f'''totem {{
 version: 2
 cluster_name: lab
 token: {token}
}}
system {{
 move_to_root_cgroup: no
 sched_rr: no
 priority: max
}}
logging {{
 to_syslog: no
 to_stderr: yes
}}
quorum {{
 provider: corosync_votequorum
 two_node: 1
}}
nodelist {{
{nodes}}}
'''


def fence_device(switch, names):
    """The command that creates it."""
    values = {'switch': switch, 'pcmk_host_list': ' '.join(names),
              'pcmk_host_argument': 'plug'}
    pairs = ''.join(f'<nvpair id="power-{key}" name="{key}" value="{value}"/>'
                    for key, value in values.items())
    return ("cibadmin --create --scope resources --xml-text '"
            '<primitive id="power" class="stonith" type="fence_lab">'
            f'<instance_attributes id="power-values">{pairs}'
            "</instance_attributes></primitive>'")
