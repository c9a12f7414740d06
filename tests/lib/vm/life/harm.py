"""Harms the real programs on the server, to prove that their judges can fail.
The site is useless afterwards."""

from lib.pair import Failure, check, wait_for
from lib.vm.life.programs import FOLDER
from lib.vm.machines import SLOW


def complaint(judge):
    try:
        judge()
    except Failure as failure:
        return ' '.join(str(failure).split())[:200]
    return None


def lose_records(life):
    """The server gets older files, while all caches have the newer data."""
    programs, server = life.programs, life.active
    with programs.idle():
        before = programs.counts()
        server.run(f'mkdir /root/old && cd {FOLDER} && cp -a --parents qemu'
                   ' sqlite postgresql/pg_wal /root/old')
    programs.await_progress()
    with programs.idle():
        server.run(f'cp -a /root/old/* {FOLDER}')
        folder = programs.copy(server)
        for program, count in programs.counts().items():
            lost = program.lost(folder, count)
            check(lost and lost[0] == before[program],
                  f'{program.name} has lost {before[program]}, not {lost}')
            life.say(f'  {program.name} has lost the records {lost}')


def refuse_writes(life):
    life.active.run('zfs set readonly=on tank/data')
    for program in life.programs.all:
        life.say('  ' + wait_for(lambda: complaint(program.count),
                                 f'an error of {program.name}', SLOW / 2, 2))


def lose_block(life):
    life.active.run(f'dd if=/dev/zero of=/dev/zvol/{life.zvol} bs=4k count=1'
                    ' oflag=direct')
    said = complaint(life.initiator.is_unharmed)
    check('lost blocks' in str(said), f'the judge of iSCSI says {said}')
    life.say(f'  {said}')


def is_noticed(life):
    life.say('harm, which each judge must notice')
    lose_block(life)
    lose_records(life)
    refuse_writes(life)
