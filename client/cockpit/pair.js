// The picture of both nodes and the replication link.
import {h} from './dom.js';
import {bytes, duration, moment} from './format.js';
import {card, facts, label, progress, state} from './widgets.js';

/** @type {Record<string, Tone>} */
const DISKS = {UpToDate: 'good', Consistent: 'warning', DUnknown: 'plain'};

/** @type {Record<string, [Tone, string]>} */
const LINKS = {
  Connected: ['good', 'Connected'],
  SyncSource: ['info', 'Resyncing'],
  SyncTarget: ['info', 'Resyncing'],
  Connecting: ['danger', 'Disconnected'],
  StandAlone: ['danger', 'Split brain'],
};

/**
 * @param {Status} status
 * @returns {[Tone, string]}
 */
export function link(status) {
  const word = status['connection-state'];

  return LINKS[word] || ['plain', word];
}

/** @param {Status} status */
export function peerName(status) {
  return status['peer-node'] || 'peer';
}

/** @param {string} role */
export function roleLabel(role) {
  return label(role === 'Primary' ? 'info' : 'plain', role);
}

function server() {
  return h('svg.server', {'viewBox': '0 0 56 40', 'aria-hidden': 'true'},
           ...[1, 22].flatMap(y => [
             h('rect', {x: 1, y, width: 54, height: 17, rx: 3}),
             h('circle', {cx: 10, cy: y + 8.5, r: 2}),
             h('path', {d: `M34 ${y + 5}v7m5 -7v7m5 -7v7m5 -7v7`})]));
}

/**
 * @param {string} id
 * @param {string} where
 * @param {{name: string, role: string, disk: string, address?: string}} node
 */
function box(id, where, {name, role, disk, address}) {
  return h('div.node', {id, 'data-role': role},
           h('span.note', {}, where), server(), h('h3', {}, name),
           roleLabel(role),
           state(DISKS[disk] || 'danger',
                 disk === 'DUnknown' ? 'Data unknown' : disk),
           h('span.note', {}, address));
}

/** @param {Status} status */
function cable(status) {
  const [tone, text] = link(status);
  const rdma = status.rdma || {device: '', reason: ''};
  const flow = status['peer-role'] === 'Unknown' ? 'none'
    : status.role === 'Primary' ? 'out'
      : status['peer-role'] === 'Primary' ? 'in' : 'idle';

  return h(`div.cable.${tone}`, {'id': 'link', 'data-flow': flow},
           h('strong', {}, text), h('span.line'),
           h('span.note', {}, flow !== 'none' && status.transport &&
             (status.transport === 'tls' ? 'TLS' : 'Not encrypted'),
             rdma.device && ', RDMA',
             rdma.reason && h('span', {title: rdma.reason}, ', no RDMA')));
}

/** @param {Status} status */
function resync(status) {
  const word = status['connection-state'];
  const eta = status['estimated-seconds-to-finish'];

  return word.startsWith('Sync') && progress(
    `Resync to ${word === 'SyncSource' ? peerName(status) : status.node}`,
    status['percent-in-sync'], `${bytes(status['out-of-sync'])} left` +
      (eta === null ? '' : `, about ${duration(Math.ceil(eta))}`));
}

/** @param {Status} status */
function arbiter(status) {
  const answers = status['arbiter-answers'];

  if (!status.arbiter)
    return 'None';
  if (typeof answers !== 'boolean')
    return 'No answer yet';
  return answers ? state('good', 'Answers')
    : state('danger', status['arbiter-reason'] || 'Unusable');
}

/** @param {Status} status */
function versions(status) {
  return `${status.node} ${status.version}, ` +
    `${peerName(status)} ${status['peer-version'] || 'unknown'}`;
}

/** @param {Status} status */
export function pairCard(status) {
  const expires = status.tls && status.tls.expires;
  const through = status['write-through']?.state;

  return card(
    'pair', 'Nodes', null,
    h('div.picture', {},
      box('own', 'This machine',
          {name: status.node, role: status.role, disk: status['disk-state'],
           address: status.listen}),
      cable(status),
      box('peer', 'Peer',
          {name: peerName(status), role: status['peer-role'],
           disk: status['peer-disk-state'], address: status.peer})),
    resync(status),
    facts(['Arbiter', arbiter(status)],
          ['Write-through', through !== 'off' && through],
          ['Versions', versions(status)],
          ['Last disconnect',
           status['peer-role'] === 'Unknown' && status['disconnect-reason']],
          ['Certificates', !!expires &&
           `Valid until ${moment(new Date(expires * 1000))}`]));
}
