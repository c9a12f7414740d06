// The state of the spools.
import {h} from './dom.js';
import {bytes, duration, moment} from './format.js';
import {peerName} from './pair.js';
import {card, facts, progress, state} from './widgets.js';

/** @type {Record<string, [Tone, string]>} */
const STATES = {
  follows: ['good', 'In sync'],
  filling: ['warning', 'Filling'],
  reading: ['info', 'Restoring'],
  waiting: ['plain', 'Waiting for data'],
  failed: ['danger', 'Failed'],
  none: ['plain', 'No spool'],
  unknown: ['plain', 'Unknown'],
};

/** @param {string} word */
function spoolState(word) {
  return state(...STATES[word] || ['plain', word]);
}

/**
 * @param {Spool} spool
 * @param {number} size of the volume
 */
function work(spool, size) {
  const read = spool['read-bytes'] || 0;
  const unread = spool['unread-bytes'] || 0;
  const behind = spool['bytes-behind'] || 0;

  if (spool.state === 'reading')
    return progress('Restoring from the spool',
                    100 * read / (read + unread || 1), `${bytes(unread)} left`);
  // The backlog does not include the data that the disk is writing now.
  return spool.state === 'filling' &&
    progress('Copying to the spool', Math.min(99, 100 * (1 - behind / size)),
             behind ? `${bytes(behind)} left` : 'Waiting for the disk');
}

/**
 * The cost of a crash of both machines, by write-through and the spools.
 * @param {Status} status
 * @param {boolean} stale
 * @returns {{tone: Tone, long: string, reason?: string}}
 */
export function doubleCrash(status, stale) {
  const unknown = 'If both crash, the loss is unknown';
  const lost = 'If both crash, the volume’s data may be lost';
  const own = status.spool;
  const through = status['survival-reason'] === 'write-through';
  const current = [
    {name: status.node, disk: status['disk-state'], set: status.parameters,
     spool: own ? own.state : 'none'},
    {name: peerName(status), disk: status['peer-disk-state'],
     set: status['peer-parameters'],
     spool: status['peer-spool-state'] || 'unknown'},
  ].filter(({disk}) => disk === 'UpToDate');
  const synced = current.filter(({spool}) => spool === 'follows');
  const lags = synced.map(({set}) => set && set['spool-lag'])
    .flatMap(lag => typeof lag === 'number' ? [lag] : []);

  if (stale || !['yes', 'no'].includes(status['survival-verdict'] || '') ||
      status['survival-reason'] === 'split-brain')
    return {tone: 'warning', long: unknown};
  if (through)
    return {tone: 'good', long: 'If both crash, no write would be lost',
            reason: 'write-through is on'};
  // The peer does not report its medium, which is probably the same.
  if (own && own.volatile)
    return {tone: 'warning', long: lost,
            reason: `the spool of ${status.node} is in RAM`};
  if (lags.length) {
    const lag = Math.max(...lags);

    return {tone: 'info',
            long: lag ? `If both crash, up to ${lag} s of writes may be lost`
              : 'If both crash, the spool has every write',
            reason: 'the spool is in sync on ' +
              `${synced.map(({name}) => name).join(' and ')}; ` +
              'this assumes a durable disk'};
  }
  if (synced.length || !current.length ||
      current.some(({spool}) => spool === 'unknown'))
    return {tone: 'warning', long: unknown};
  return {tone: 'warning', long: lost,
          reason: 'no spool is in sync, and write-through is not on'};
}

/** @param {Status} status */
export function spoolCard(status) {
  const spool = status.spool;
  const lag = spool ? spool['seconds-behind'] : null;

  return card(
    'spool', 'Spool', null,
    h('p.note', {}, 'The copy on disk, for a crash of both machines'),
    facts([status.node, spoolState(spool ? spool.state : 'none')],
          [peerName(status),
           spoolState(status['peer-spool-state'] || 'unknown')],
          ['Lag', spool && lag !== null &&
           `${duration(lag)}, ${bytes(spool['bytes-behind'] || 0)}`],
          ['Last failure', spool && spool.trouble],
          ['Restored as of', spool && spool.restored &&
           moment(new Date(spool.restored.time))],
          ['Path', spool && spool.path]),
    spool && work(spool, status.size));
}
