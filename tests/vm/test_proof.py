"""twinlog check --prove-fence on real SCSI reservations, under NFS load."""

from lib import pair
from lib.vm import multipath, scsi, storage, takeover
from lib.vm.proof import PROVE, fence_is_proven, has_no_errors

AGENT = f'twinlog-pools@{storage.VOLUME}'


def proves(service):
    service.begin('the proof')
    fence_is_proven(service.active)
    service.stays()


def hold_proof(service):
    """Stop the serving agent while the standby has a key for the proof."""
    joined = (f'[ $(sg_persist -n -y -k {scsi.by_id(2)} | grep "^ *0x" |'
              ' sort -u | wc -l) = 2 ]')
    service.active.run(f'''
        agent=$(systemctl show -P MainPID {AGENT})
        systemd-run sh -c 'while {PROVE}; do :; done'
        until {joined} && kill -STOP $agent && sleep 1 && {joined}; do
            kill -CONT $agent
        done''')


def test_proof():
    site = multipath.Site()
    # With on-hang=move, systemd would replace the stopped agent.
    takeover.set_up(takeover.install(site), on_hang=None)
    service = takeover.Service(site, pause=0.2)
    proves(service)
    hold_proof(service)
    service.active.run('dd if=/dev/urandom of=/tank/data/more bs=1M count=8'
                       ' && zpool sync')
    has_no_errors(service.active)
    service.pull_the_plug('a power cut during the proof')
    service.restart_standby()
    takeover.await_ready(service.active)
    proves(service)


if __name__ == '__main__':
    pair.main(test_proof)
