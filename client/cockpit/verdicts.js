// What a crash would do.  The node gives both verdicts on one machine's crash,
// and their reasons; this file chooses a heading and a color for each word.
import {h} from './dom.js';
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
          long: 'Automatic takeover is off'},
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
 * @param {Look} is
 * @param {...Child} reasons
 */
function verdict(id, is, ...reasons) {
  return h('div.verdict', {id}, icon(is.tone),
           h('div', {}, h('h3', {'aria-live': 'polite'}, is.long),
             h('ul', {}, ...reasons.map(text => text && h('li', {}, text)))));
}

/**
 * A finding without its remedy, which could contradict the headline's action.
 * @param {Finding} finding
 */
function fault({text}) {
  return text.split('; ')[0];
}

/**
 * @param {Status} status
 * @param {boolean} stale
 */
export function crashCard(status, stale) {
  const outdated = ['the status is out of date'];
  const problems = status['takeover-problems'].map(fault);
  const takeover = [
    ...problems.length ? problems : [status['takeover-text']],
    ...status['takeover-warnings'].map(one => state('warning', fault(one)))];

  return card(
    'crash', 'If one machine crashes now', null,
    verdict('survival', look(SURVIVAL, status['survival-verdict'], stale),
            ...stale ? outdated : [status['survival-text']]),
    verdict('takeover', look(TAKEOVER, status['takeover-verdict'], stale),
            ...stale ? outdated : takeover));
}
