"""The examples of the manual, for tests that follow it."""

import os
import re
import textwrap

from lib import pair


def examples(page, heading):
    """The verbatim paragraphs between HEADING of PAGE and the next heading.
    As for man(1), PAGE may be a link to a page."""
    with open(os.path.join(pair.SOURCE, 'man/meson.build')) as file:
        link = re.search(rf"'{re.escape(page)}\.\d': '(.*)'", file.read())
    page = link[1] if link else page
    with open(os.path.join(pair.SOURCE, f'man/{page}.pod')) as file:
        found = re.search(rf'^=head\d {re.escape(heading)}\n(.*?)^=head',
                          file.read(), re.M | re.S)
    pair.check(found, f'{page} has no heading {heading!r}')
    return [textwrap.dedent(paragraph) + '\n'
            for paragraph in found[1].split('\n\n') if paragraph[:1] == ' ']


def readme_section(heading):
    with open(os.path.join(pair.SOURCE, 'README.md')) as file:
        found = re.search(rf'^## {re.escape(heading)}\n(.*?)^## ', file.read(),
                          re.M | re.S)
    pair.check(found, f'README.md has no heading {heading!r}')
    return found[1]


def readme(heading):
    """The fenced blocks of a section of README.md."""
    return readme_section(heading).split('```\n')[1::2]


def readme_table(heading):
    """The two columns of a section's table, without its head."""
    return dict(re.findall(r'^\| (.*) \| (.*) \|$', readme_section(heading),
                           re.M)[1:])


def setup_command(output):
    """The command for the peer in the OUTPUT of twinlog setup, or None."""
    found = re.search(r'^  (twinlog setup .*?)\n\n', output, re.M | re.S)
    return found and found[1]
