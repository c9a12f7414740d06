// The pools, the floating address and NFS on both machines.
import {h} from './dom.js';
import {peerName} from './pair.js';
import {card, state} from './widgets.js';

/** @type {Record<string, [Tone, string]>} */
const LOOKS = {
  unknown: ['plain', 'Unknown'],
  off: ['plain', 'Not configured'],
  stopped: ['plain', 'Stopped'],
  up: ['good', 'Up'],
  degraded: ['warning', 'Degraded'],
  unreachable: ['danger', 'Unreachable'],
  down: ['danger', 'Down'],
  away: ['plain', 'Not imported'],
  importing: ['info', 'Importing'],
  here: ['info', 'Imported'],
  ONLINE: ['good', 'Online'],
  DEGRADED: ['warning', 'Degraded'],
};

/**
 * @param {string} word
 * @param {string} [detail]
 */
function look(word, detail) {
  const [tone, text] = LOOKS[word] || ['danger', word];

  return state(tone, detail ? `${text}: ${detail}` : text);
}

/**
 * @param {Service} service
 * @param {string} name
 */
function poolWord(service, name) {
  const pool = (service.pools || []).find(one => one.name === name);

  if (!pool)
    return 'unknown';
  return pool.health === 'unknown' ? pool.place : pool.health;
}

/** @param {Status} status */
function address(status) {
  return ((status.parameters || {})['serve-address'] || '').split(', ')
    .map(entry => entry.split('/')[0]).join(', ');
}

/**
 * @param {Status} status
 * @param {boolean} stale
 */
export function serviceCard(status, stale) {
  const own = status.service, peer = status['peer-service'];

  if (!own || !peer)
    return null;
  const machines = [{name: status.node, is: own},
                    {name: peerName(status), is: peer}];
  const pools = new Set([...own.pools || [], ...peer.pools || []]
    .map(({name}) => name));

  /**
   * @param {string} title
   * @param {(is: Service) => string[]} read the word, and perhaps a detail
   */
  function row(title, read) {
    return h('tr', {}, h('th', {scope: 'row'}, title),
             ...machines.map(({name, is}) => {
               const [word, detail] = stale ? ['unknown'] : read(is);

               return h('td', {'data-label': `On ${name}`}, look(word, detail));
             }));
  }

  return card(
    'service', 'Pools and services', null,
    h('table', {},
      h('thead', {}, h('tr', {}, h('th', {scope: 'col'}, 'Name'),
                       ...machines.map(({name}) =>
                         h('th', {scope: 'col'}, `On ${name}`)))),
      h('tbody', {},
        ...[...pools].map(name =>
          row(`Pool ${name}`, is => [poolWord(is, name)])),
        row(`Address ${address(status)}`,
            is => [is.address, is['address-text']]),
        row('NFS', is => [is.nfs, is['nfs-text']]))));
}
