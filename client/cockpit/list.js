// The table of all volumes.
import {h} from './dom.js';
import {latency, number} from './format.js';
import {link, peerName, roleLabel} from './pair.js';
import {shortVerdicts} from './verdicts.js';
import {headline, warnings} from './volume.js';
import {card, state} from './widgets.js';
import {rate} from './writes.js';

const COLUMNS = ['Clients', 'Role here', 'Peer', 'Survives a crash', 'Takeover',
                 'Writes', 'Warnings'];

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
  const [first] = warnings(status);
  const top = headline(status, stale);
  const done = status['connection-state'].startsWith('Sync')
    ? ` ${Math.floor(status['percent-in-sync'])}%` : '';

  return [state(top.tone, top.title), roleLabel(status.role),
          state(tone, `${peerName(status)}: ${text}${done}`),
          ...shortVerdicts(status, stale), writes(status),
          first ? state(first.tone, first.title) : '–']
    .map((cell, i) => h('td', {'data-label': COLUMNS[i]}, cell));
}

/**
 * @param {Volume} volume
 * @param {boolean} stale
 */
function row(volume, stale) {
  return h('tr', {id: `volume-${volume.name}`},
           h('th', {scope: 'row'},
             h('a', {href: `#/${encodeURIComponent(volume.name)}`},
               volume.name)),
           ...'error' in volume
             ? [h('td', {colspan: COLUMNS.length},
                  state('danger', `No status: ${volume.error}`))]
             : cells(volume, stale));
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
