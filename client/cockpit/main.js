// The page: the list of volumes at "#/", and a volume at "#/NAME".  A machine's
// only volume is shown at once.  The manual is twinlog-status(5).
import {h, onClick, update} from './dom.js';
import {eventsCard, followJournal, openLogs} from './events.js';
import {duration, moment, offset} from './format.js';
import {forgetHistory, historyCard} from './history.js';
import {listCard} from './list.js';
import {askToMove, followMove} from './move.js';
import {isStale, poll, source} from './source.js';
import {volumeCards, volumeTitle} from './volume.js';
import {notice} from './widgets.js';

const page = /** @type {HTMLElement} */ (document.getElementById('page'));
const superuser = cockpit.dbus(null, {bus: 'internal'})
  .proxy('cockpit.Superuser', '/superuser');

function isLimited() {
  return superuser.Current === 'none';
}

function chosen() {
  const volumes = source.volumes || [];
  const [name] = cockpit.location.path;

  return volumes.find(volume =>
    name ? volume.name === name : volumes.length === 1);
}

/** What the page as a whole lacks. */
function notices() {
  const [name] = cockpit.location.path;
  const failure = source.failure && `twinlog status failed: ${source.failure}`;

  if (!source.volumes)
    return [failure ? notice('failed', 'danger', 'No status', failure)
      : h('p.note', {}, 'Loading…')];
  return [
    isStale() && notice(
      'stale', 'warning', 'This status is out of date',
      `It is from ${moment(new Date(source.time))}, ` +
      `${duration(Math.round(Math.abs(Date.now() - source.time) / 1000))} ago.`,
      failure),
    isLimited() && notice(
      'limited', 'info', 'This page needs administrative access',
      'Click “Limited access” at the top to turn it on. Without it you ' +
      'cannot move the pools.',
      'Members of the volume’s status-group= can still read its status, and ' +
      'members of systemd-journal its events.'),
    !source.volumes.length && notice(
      'empty', 'info', 'No volume was found on this machine', source.remark),
    name && !chosen() &&
      notice('unknown', 'warning', `This machine has no volume ${name}`)];
}

/**
 * Why the page cannot start a move, or empty.
 * @param {Volume | undefined} volume
 */
function obstacleOf(volume) {
  if (isLimited())
    return 'A move needs administrative access';
  if (isStale() || !volume || 'error' in volume)
    return 'The status is out of date';
  if (volume.role !== 'Primary')
    return 'A move starts on the primary';
  return volume['peer-role'] === 'Unknown' ? 'The peer is not connected' : '';
}

function render() {
  const volumes = source.volumes || [];
  const volume = chosen();
  const stale = isStale();
  const obstacle = obstacleOf(volume);

  followMove(volume, obstacle);
  update(
    page,
    h('header', {id: 'top'},
      volume && volumes.length > 1 &&
        h('nav', {'aria-label': 'Breadcrumb'},
          h('a', {href: '#/'}, 'Volumes'), h('span', {}, volume.name)),
      h('div.title', {},
        ...volume ? volumeTitle(volume, obstacle) : [h('h1', {}, 'twinlog')])),
    h(stale ? 'div.cards.stale' : 'div.cards', {}, ...notices(),
      ...volume ? volumeCards(volume, stale)
        : [volumes.length > 0 && listCard(volumes, stale)],
      source.volumes && eventsCard(volumes.map(({name}) => name),
                                   volume ? volume.name : '', isLimited()),
      volume && historyCard(volume.name, isLimited(), render),
      h('p.note', {id: 'zone'}, `Times are in UTC${offset()}.`)));
}

onClick('logs', openLogs);
onClick('move', () => {
  const volume = chosen();

  if (volume && !('error' in volume))
    askToMove(volume);
});
cockpit.addEventListener('locationchanged', render);
cockpit.addEventListener('visibilitychange', render);
superuser.addEventListener('changed', () => {
  forgetHistory();
  followJournal(render);
  render();
});
followJournal(render);
poll(render);
render();
