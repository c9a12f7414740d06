// The table of all volumes.
import {h} from './dom.js';
import {latency, number} from './format.js';
import {link, peerName, roleLabel} from './pair.js';
import {shortVerdicts} from './verdicts.js';
import {headline} from './volume.js';
import {card, state} from './widgets.js';
import {rate} from './writes.js';

const COLUMNS = ['Clients', 'Role here', 'Peer', 'Survives a crash', 'Takeover',
                 'Writes'];

/** @param {Status} status */
function writes(status) {
  const last = (status.history || []).slice(-1)[0];

  if (!last || status.role !== 'Primary')
    return '–';
  return `${number(rate(last))}/s` +
    (last.writes ? `, p99 ${latency(last.p99)}` : '');
}

/**
 * @param {Status} status
 * @param {boolean} stale
 */
function cells(status, stale) {
  const [tone, text] = link(status);
  const done = status['connection-state'].startsWith('Sync')
    ? ` ${Math.floor(status['percent-in-sync'])}%` : '';

  return [roleLabel(status.role),
          state(tone, `${peerName(status)}: ${text}${done}`),
          ...shortVerdicts(status, stale), writes(status)];
}

/**
 * @param {Volume} volume
 * @param {boolean} stale
 */
function row(volume, stale) {
  const {tone, title} = headline(volume, stale);
  const all = [state(tone, title),
               ...'error' in volume ? [] : cells(volume, stale)];

  return h('tr', {id: `volume-${volume.name}`},
           h('th', {scope: 'row'},
             h('a', {href: `#/${encodeURIComponent(volume.name)}`},
               volume.name)),
           ...COLUMNS.map((name, i) =>
             h('td', {'data-label': name}, all[i] || '–')));
}

/**
 * @param {Volume[]} volumes
 * @param {boolean} stale
 */
export function listCard(volumes, stale) {
  return card(
    'volumes', 'Volumes', null,
    h('table', {},
      h('thead', {}, h('tr', {}, ...['Name', ...COLUMNS]
        .map(name => h('th', {scope: 'col'}, name)))),
      h('tbody', {}, ...volumes.map(volume => row(volume, stale)))));
}
