// The details of one volume.
import {h} from './dom.js';
import {bytes} from './format.js';
import {pairCard, peerName} from './pair.js';
import {serviceCard} from './service.js';
import {spoolCard} from './spool.js';
import {crashCard} from './verdicts.js';
import {notice} from './widgets.js';
import {writesCard} from './writes.js';

/** @type {Record<string, [Tone, string]>} */
const WRITE_THROUGH = {
  starting: ['warning', 'Write-through is not on yet'],
  refused: ['danger', 'Write-through is refused'],
  on: ['info', 'Write-through is on'],
  stopping: ['info', 'Write-through is ending'],
};

/** @type {Record<string, Tone>} */
const LEVELS = {ok: 'good', notice: 'info', critical: 'danger'};

/**
 * A stale headline must not reassure.
 * @param {Status} status
 * @param {boolean} stale
 */
export function headline(status, stale) {
  const is = !stale && status.headline;

  return is
    ? {tone: LEVELS[is.level] || 'warning', title: is.text,
       status: `Status: ${is['status-text']}`,
       action: is['action-text'] && `Action: ${is['action-text']}`}
    : {tone: /** @type {Tone} */ ('warning'), status: '', action: '',
       title: 'It is unknown whether the clients are served'};
}

/**
 * The warnings of the status, the most urgent first.
 * @param {Status} status
 */
export function warnings(status) {
  const spool = status.spool, service = status.service;
  const through = status['write-through'];
  const look = through && WRITE_THROUGH[through.state];
  /** @type {[string, Tone, string, string | false | null | undefined][]} */
  const all = [
    ['suspended', 'danger', 'Requests wait or fail',
     status.suspended && (status['suspended-reason'] || 'suspended')],
    ['log-loss', 'danger', 'A loss of writes is on record',
     status['log-loss'] && `${status['log-loss']}; check the clients’ data, ` +
       `then run twinlog acknowledge-loss ${status.name}`],
    ['address-down', 'danger', 'The floating address is down',
     service && ['down', 'unreachable'].includes(service.address) &&
       service['address-text']],
    ['nfs-down', 'danger', 'NFS is down',
     service && service.nfs === 'down' && service['nfs-text']],
    ['spool-failed', 'danger', 'The spool has failed',
     spool && spool.state === 'failed' && (spool.trouble || spool.path)],
    ['trouble', 'warning', 'The node needs attention', status.trouble],
    ['restored', 'warning', 'The data was restored from the spool',
     spool && spool.restored && status['may-promote-reason']],
  ];

  if (through && look)
    all.splice(look[0] === 'danger' ? 1 : all.length, 0,
               ['write-through', ...look,
                through.text || 'the logs return to the volume']);
  return all.flatMap(([id, tone, title, text]) =>
    text ? [{id, tone, title, text}] : []);
}

/**
 * @param {Volume} volume
 * @param {string} obstacle why the page cannot start a move, or empty
 */
export function volumeTitle(volume, obstacle) {
  const title = h('h1', {}, volume.name);

  if ('error' in volume)
    return [title];
  const view = volume.view.number;
  const reason = obstacle ||
    (volume.role !== 'Primary' ? 'A move starts on the primary'
      : volume['peer-role'] === 'Unknown' ? 'The peer is not connected' : '');

  return [
    title,
    h('span.note', {},
      `${bytes(volume.size)}, ${view ? `view ${view}` : 'not created'}`),
    h('div.actions', {}, h('span.note', {id: 'obstacle'}, reason),
      h('button', {'id': 'ask-to-move', 'data-action': 'move',
                   'disabled': reason !== '', 'aria-describedby': 'obstacle'},
        `Move to ${peerName(volume)}…`))];
}

/**
 * @param {Volume} volume
 * @param {boolean} stale
 */
export function volumeCards(volume, stale) {
  if ('error' in volume)
    return [notice('down', 'danger', 'The node gives no status', volume.error,
                   'The peer may be serving the volume. See ' +
                   'twinlog-recovery(7), "The node does not answer".')];
  const top = headline(volume, stale);

  return [
    notice('headline', top.tone, top.title, top.status, top.action),
    ...warnings(volume).map(({id, tone, title, text}) =>
      notice(id, tone, title, text)),
    pairCard(volume), crashCard(volume, stale), serviceCard(volume, stale),
    writesCard(volume), spoolCard(volume)];
}
