// What `twinlog history` says about the volume that is shown.
import {h} from './dom.js';
import {moment} from './format.js';
import {card, state} from './widgets.js';

// Milliseconds.
const PAUSE = 10000;
const GIVE_UP = 90000;
const RELIEF = ['protected', 'ready', 'served', 'node-up'];

/** @type {Map<string, Chronicle>} */
const known = new Map();
/** @type {Map<string, number>} */
const due = new Map();

/**
 * @param {string} name
 * @param {() => void} changed
 */
function ask(name, changed) {
  const process = cockpit.spawn(['twinlog', 'history', '--json', '--', name],
                                {superuser: 'try', err: 'message'});
  const limit = setTimeout(() => process.close('timeout'), GIVE_UP);
  /** @param {Chronicle} result */
  const ended = result => {
    clearTimeout(limit);
    known.set(name, result);
    due.set(name, performance.now() + PAUSE);
    changed();
  };
  /** @param {string} why */
  const failed = why =>
    ended({events: [], notes: [`twinlog history failed: ${why}`]});

  due.set(name, Infinity);
  process.then(output => {
    try {
      const {events, notes} = JSON.parse(output);

      ended({events: [...events], notes: [...notes]});
    } catch (error) {
      failed('its output is not a history');
    }
  }, failure => failed(failure.message));
}

/** What the user may read has changed. */
export function forgetHistory() {
  known.clear();
  due.clear();
}

/** @param {Happening} event */
function row(event) {
  const time = new Date(event['time-ms']);

  return h('li', {}, h('time', {datetime: time.toISOString()}, moment(time)),
           event.alert
             ? state(RELIEF.includes(event.event) ? 'good' : 'warning',
                     event.text)
             : h('span', {}, event.text),
           h('span.note', {}, event.node));
}

/**
 * It also asks again when that is due, and then calls CHANGED.
 * @param {string} name
 * @param {boolean} limited the user may be unable to read the journal
 * @param {() => void} changed
 */
export function historyCard(name, limited, changed) {
  const {events, notes} = known.get(name) || {events: [], notes: ['Loading…']};

  if (!cockpit.hidden && performance.now() >= (due.get(name) || 0))
    ask(name, changed);
  if (limited && !events.length)
    return null;
  return card(
    'history', 'History of both machines', null,
    ...notes.map(note => h('p.note', {}, note)),
    h('ol.events', {'tabindex': 0, 'aria-labelledby': 'history-title'},
      ...events.map(row).reverse()));
}
