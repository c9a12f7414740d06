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
          ['Path', spool && spool.path + (spool.volatile ? ', in RAM' : '')]),
    spool && work(spool, status.size));
}
