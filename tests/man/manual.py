"""The manual as its tests see it: pages, sections and marked words."""

import collections
import os
import re
import subprocess

SOURCE = os.environ.get('TWINLOG_SOURCE') or os.path.dirname(
    os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.environ.get('TWINLOG_BUILD') or os.path.join(SOURCE, 'build')
ENVIRONMENT = {**os.environ, 'LC_ALL': 'C',
               'TWINLOG_COMMAND': os.path.join(BUILD, 'client/twinlog'),
               'LD_PRELOAD': os.environ.get('TWINLOG_PRELOAD', '')}

Link = collections.namedtuple('Link', 'section page')


def source(path):
    with open(os.path.join(SOURCE, path), encoding='utf-8') as file:
        return file.read()


def run(*command):
    """What COMMAND prints; it has to succeed."""
    result = subprocess.run(command, stdin=subprocess.DEVNULL, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            timeout=60, env=ENVIRONMENT, check=False)
    if result.returncode != 0:
        raise SystemExit(f'{" ".join(command)}: status {result.returncode}: '
                         f'{result.stderr.strip()}')
    return result.stdout


def sections():
    """The section of the manual that each page belongs to."""
    return dict(re.findall(r"^  '([a-z.-]+)': '(\d)'",
                           source('man/meson.build'), re.MULTILINE))


def developer_pages():
    """The pages that are not installed."""
    listed = re.search(r'^developer_pages = {(.*?)}', source('man/meson.build'),
                       re.MULTILINE | re.DOTALL)
    return set(re.findall(r"'([a-z-]+)':", listed[1]))


def links():
    """The section of each name that is a link, and the page it leads to."""
    lines = re.findall(r"^  '([a-z-]+)\.(\d)': '([a-z.-]+)'",
                       source('man/meson.build'), re.MULTILINE)
    return {name: Link(section, page) for name, section, page in lines}


def page_of(name):
    """The page that `man NAME` shows."""
    link = links().get(name)
    return link.page if link else name


def all_sections():
    """The section of each name that `man` knows: pages and links."""
    return sections() | {name: link.section for name, link in links().items()}


def below(text, heading):
    """The section HEADING of a page, with its subsections."""
    found = re.search(rf'^=head(\d) {re.escape(heading)}\n', text, re.MULTILINE)
    if not found:
        return ''
    return re.split(rf'\n=head[1-{found[1]}] ', text[found.end():])[0]


def targets(text):
    """The headings and items that a link can name."""
    return {re.sub(r'[BCFI]<([^<>]*)>', r'\1', title) for title in
            re.findall(r'^=(?:head\d|item) (.*)', text, re.MULTILINE)}


def defined(text):
    """The items, and each single bold word."""
    return '\n'.join(item or word for item, word in re.findall(
        r'^=item (.*)|B<([^<>\s]*)>', text, re.MULTILINE))


def marked(text):
    """All that stands in code markup, or is an item."""
    return '\n'.join(item or code for item, code in re.findall(
        r'^=item (.*)|[BCFI]<([^<>]*)>', text, re.MULTILINE))
