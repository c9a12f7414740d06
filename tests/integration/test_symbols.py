"""If two static libraries define a name, the linker silently takes the first.
"""

import json
from pathlib import Path

from lib import pair


def test_unique():
    pair.requires_program('nm')
    targets = Path(pair.BUILD, 'meson-info/intro-targets.json').read_text()
    owners = {}
    for target in json.loads(targets):
        file = Path(target['filename'][0])
        if file.suffix != '.a' or not file.exists() or Path(
                target['defined_in']).is_relative_to(f'{pair.SOURCE}/tests'):
            continue
        for line in pair.run(['nm', '-gP', str(file)]).stdout.splitlines():
            name, kind, *_ = *line.split(), '', ''
            if kind in ('T', 'D', 'B', 'R') and not name.startswith('_'):
                owners.setdefault(name, []).append(file.name)
    pair.check('agent_run' in owners, 'the libraries were read')
    pair.equal({name: files for name, files in owners.items() if files[1:]}, {},
               'names with two definitions')


if __name__ == '__main__':
    pair.main(test_unique)
