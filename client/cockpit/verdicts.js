// What a crash would do.  The node gives both verdicts on one machine's crash,
// and their reasons; this file chooses a heading and a color for each word.
import {h} from './dom.js';
import {served} from './service.js';
import {doubleCrash} from './spool.js';
import {card, icon, state} from './widgets.js';

/** @typedef {{tone: Tone, short: string, long: string}} Look */

/** @type {Record<string, Look>} */
const SURVIVAL = {
  yes: {tone: 'good', short: 'Yes', long: 'The data would survive'},
  no: {tone: 'danger', short: 'No', long: 'The data is not redundant'},
  unknown: {tone: 'warning', short: 'Unknown',
            long: 'It is unknown whether the data would survive'},
};

/** @type {Record<string, Look>} */
const TAKEOVER = {
  'ready': {tone: 'good', short: 'Ready',
            long: 'The other machine would take over'},
  'not-ready': {tone: 'danger', short: 'Not ready',
                long: 'The other machine would not take over'},
  'unknown': {tone: 'warning', short: 'Unknown',
              long: 'It is unknown whether the other machine would take over'},
  'off': {tone: 'plain', short: 'Off',
          long: 'Takeover is left to you or your cluster manager'},
};

/** @type {Record<string, string>} */
const STEPS = {
  'wait': 'This machine waits',
  'refuse': 'This machine has no safe next step',
  'promote': 'Next step: make this node the primary',
  'fence': 'Next step: fence the other machine',
  'import': 'Next step: import the pools',
  'move': 'Next step: move the pools to the peer',
  'give-back': 'Next step: clear the disk reservations',
  'reset': 'Next step: reset this machine',
};

/**
 * A verdict that is stale, missing or of a later release is unknown.
 * @param {Record<string, Look>} looks
 * @param {string | undefined} word
 * @param {boolean} stale
 */
function look(looks, word, stale) {
  return (!stale && word && looks[word]) || looks.unknown;
}

/**
 * Both verdicts, for a table.
 * @param {Status} status
 * @param {boolean} stale
 */
export function shortVerdicts(status, stale) {
  return [look(SURVIVAL, status['survival-verdict'], stale),
          look(TAKEOVER, status['takeover-verdict'], stale)]
    .map(({tone, short}) => state(tone, short));
}

/**
 * @param {string} id
 * @param {Pick<Look, 'tone' | 'long'>} is
 * @param {...Child} reasons
 */
function verdict(id, is, ...reasons) {
  return h('div.verdict', {id}, icon(is.tone),
           h('div', {}, h('h3', {'aria-live': 'polite'}, is.long),
             h('ul', {}, ...reasons.map(text => text && h('li', {}, text)))));
}

/**
 * @param {Status} status
 * @param {boolean} stale
 */
export function crashCard(status, stale) {
  const outdated = ['the status is out of date'];
  const problems = status['takeover-problems'].map(({text}) => text);
  const survival = [status['survival-text']];
  const moved = status['takeover-verdict'] === 'ready' && served(status);
  const both = doubleCrash(status, stale);
  const takeover = [
    ...problems.length ? problems : [status['takeover-text']],
    moved && `it would serve ${moved}`,
    ...status['takeover-warnings'].map(({text}) => state('warning', text))];

  return card(
    'crash', 'If one machine crashes now', null,
    verdict('survival', look(SURVIVAL, status['survival-verdict'], stale),
            ...stale ? outdated : survival),
    verdict('takeover', look(TAKEOVER, status['takeover-verdict'], stale),
            ...stale ? outdated : takeover),
    verdict('both', both, ...stale ? outdated : [both.reason]),
    !stale && status.next && status.next !== 'nothing' &&
      verdict('next', {tone: 'info',
                       long: STEPS[status.next] || `Next step: ${status.next}`},
              status['next-text']));
}
