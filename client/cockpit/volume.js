// The details of one volume.  Only its headline says what to do.
import {h} from './dom.js';
import {bytes} from './format.js';
import {pairCard, peerName} from './pair.js';
import {serviceCard} from './service.js';
import {spoolCard} from './spool.js';
import {crashCard} from './verdicts.js';
import {notice} from './widgets.js';
import {writesCard} from './writes.js';

/** @type {Record<string, Tone>} */
const LEVELS = {ok: 'good', notice: 'info', critical: 'danger'};

/**
 * A stale headline must not reassure.
 * @param {Volume} volume
 * @param {boolean} stale
 * @returns {{tone: Tone, title: string, status?: string, action?: string}}
 */
export function headline(volume, stale) {
  const unknown = 'It is unknown whether the clients are served';

  if (!stale && 'error' in volume) {
    // For a silent node, the error is "HEADLINE (DETAIL); ACTION".
    const [, title, action] = /^([^(]+) \(.*\); (.+)$/.exec(volume.error) || [];

    return title
      ? {tone: 'warning', title, action, status: 'the node does not answer'}
      : {tone: 'warning', title: unknown, status: volume.error};
  }
  const is = !stale && !('error' in volume) && volume.headline;

  return is
    ? {tone: LEVELS[is.level] || 'warning', title: is.text,
       status: is['status-text'], action: is['action-text']}
    : {tone: 'warning', title: unknown};
}

/**
 * @param {Volume} volume
 * @param {boolean} stale
 */
function headlineNotice(volume, stale) {
  const {tone, title, status, action = ''} = headline(volume, stale);
  const [, prose = action, command] = /^(.*?\brun:) (.+)$/.exec(action) || [];

  return notice('headline', tone, title, status && `Status: ${status}`,
                prose && `Action: ${prose}`, command && h('code', {}, command));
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

  return [
    title,
    h('span.note', {},
      `${bytes(volume.size)}, ${view ? `view ${view}` : 'not created'}`),
    h('div.actions', {}, h('span.note', {id: 'obstacle'}, obstacle),
      h('button', {'id': 'ask-to-move', 'data-action': 'move',
                   'disabled': obstacle !== '', 'aria-describedby': 'obstacle'},
        `Move to ${peerName(volume)}…`))];
}

/**
 * @param {Volume} volume
 * @param {boolean} stale
 */
export function volumeCards(volume, stale) {
  return [
    headlineNotice(volume, stale),
    ...'error' in volume ? []
      : [pairCard(volume), crashCard(volume, stale), serviceCard(volume, stale),
         writesCard(volume), spoolCard(volume)]];
}
