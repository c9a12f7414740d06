// The charts of the history that the node keeps.
import {h} from './dom.js';
import {bytes, latency, number} from './format.js';
import {card} from './widgets.js';

const SPAN = 300; // seconds

/** @type {[Cause, string][]} */
const CAUSES = [['node', 'This node'], ['link', 'The link'],
                ['partner', 'The peer'], ['spool', 'The spool']];

/**
 * A series has no value, and so a gap, where VALUE returns null.
 * @typedef {{name: string, value: (of: Interval) => number | null}} Series
 */

/** @param {Interval} interval */
export function rate(interval) {
  return interval.writes / interval.seconds;
}

/**
 * The ticks are evenly spaced from top to bottom.  A height is from 0 to 1.
 * @typedef {{ticks: string[], height: (value: number) => number}} Scale
 * @typedef {object} Axis
 * @property {(value: number) => string} format
 * @property {(values: number[]) => Scale} scale
 */

/**
 * Linear, up to the next round number whose half is round too.
 * @type {Axis}
 */
const RATES = {
  format: number,
  scale(values) {
    const peak = Math.max(1, ...values);
    const power = 10 ** Math.floor(Math.log10(peak));
    const top = power * ([2, 4, 6, 8].find(step => step * power >= peak) || 10);

    return {ticks: [top, top / 2, 0].map(number), height: value => value / top};
  },
};

/**
 * Logarithmic, because p99 is often a hundred times p50.  Each decade has a
 * tick.
 * @type {Axis}
 */
const LATENCIES = {
  format: latency,
  scale(values) {
    /** @param {number} value */
    const log = value => Math.log10(Math.max(1, value));
    const logs = values.length ? values.map(log) : [1];
    const low = Math.floor(Math.min(...logs));
    const decades = Math.max(1, Math.ceil(Math.max(...logs)) - low);
    const ticks = [...Array(decades + 1).keys()].reverse()
      .map(i => latency(10 ** (low + i)));

    return {ticks, height: value => (log(value) - low) / decades};
  },
};

/**
 * The points of SERIES in a box of SPAN by 100, as runs without a gap.
 * @param {Interval[]} history
 * @param {Series} series
 * @param {Scale} scale
 */
function runs(history, series, scale) {
  /** @type {number[][][]} */
  const all = [[]];

  for (const interval of history) {
    const value = series.value(interval);

    if (value === null)
      all.push([]);
    else
      all[all.length - 1].push([Math.max(0, SPAN - interval['seconds-ago']),
                                100 - 100 * scale.height(value)]);
  }
  return all.filter(run => run.length);
}

/**
 * @param {number[][]} run
 * @param {number} color
 */
function curve(run, color) {
  const line = `M${run.join('L')}`;

  return [h(`path.area.color${color}`,
            {d: `${line}V100H${run[0][0]}z`}),
          h(`path.curve.color${color}`, {d: `${line}h0`})];
}

/**
 * @param {number} color
 * @param {string} name
 * @param {string} value
 */
function key(color, name, value) {
  return h(`span.key.color${color}`, {}, `${name} `, h('strong', {}, value));
}

/**
 * @param {string} id
 * @param {string} title
 * @param {Interval[]} history
 * @param {Axis} axis
 * @param {...Series} all
 */
function chart(id, title, history, axis, ...all) {
  const values = all.flatMap(series => history.map(series.value))
    .flatMap(value => value === null ? [] : [value]);
  const peak = axis.format(Math.max(0, ...values));
  const scale = axis.scale(values);
  const grid = scale.ticks.map(
    (_, i) => `M0 ${100 * i / (scale.ticks.length - 1)}H${SPAN}`);
  const keys = all.map((series, i) => {
    const value = series.value(history[history.length - 1]);

    return key(i, series.name, value === null ? '–' : axis.format(value));
  });

  return h(
    'figure', {id}, h('figcaption', {}, h('h3', {}, title), ...keys),
    h('div.chart',
      {'role': 'img', 'aria-label': `${title}, at most ${peak}`},
      h('div.scale', {}, ...scale.ticks.map(y => h('span', {}, y))),
      h('svg', {viewBox: `0 0 ${SPAN} 100`, preserveAspectRatio: 'none'},
        h('path.grid', {d: grid.join('')}),
        ...all.flatMap((series, i) =>
          runs(history, series, scale).flatMap(run => curve(run, i)))),
      h('div.times', {}, ...['−5 min', '−4', '−3', '−2', '−1', 'now']
        .map(x => h('span', {}, h('span', {}, x))))));
}

/** @param {Interval[]} history */
function waits(history) {
  const times = CAUSES.map(([cause]) => history.reduce(
    (sum, interval) => sum + interval['write-waits-us'][cause], 0));
  const total = times.reduce((sum, time) => sum + time);
  const shares = times.map(time => 100 * time / total);
  let x = 0;

  return total > 0 && h(
    'figure', {id: 'waits'},
    h('figcaption', {}, h('h3', {}, 'Writes wait for'),
      ...CAUSES.map(([, name], i) =>
        key(i, name, `${Math.round(shares[i])}%`))),
    h('svg.shares', {'viewBox': '0 0 100 1', 'preserveAspectRatio': 'none',
                     'aria-hidden': 'true'},
      ...shares.map((width, i) => {
        x += width;
        return h(`rect.color${i}`, {x: x - width, width, height: 1});
      })));
}

/**
 * Why there is nothing to draw, or else an empty string.
 * @param {Status} status
 * @param {Interval[]} history
 */
function excuse(status, history) {
  if (status.role !== 'Primary' && !history.some(({writes}) => writes))
    return 'This node has served no write. Only the primary serves writes.';
  return history.length ? '' : 'The node has just started.';
}

/** @param {Status} status */
export function writesCard(status) {
  const history = (status.history || [])
    .filter(interval => interval['seconds-ago'] <= SPAN);
  const last = history[history.length - 1];
  const nothing = excuse(status, history);

  if (nothing)
    return card('writes', 'Writes', null, h('p.note', {}, nothing));
  return card(
    'writes', 'Writes',
    h('span.note', {}, `${bytes(last['bytes-written'] / last.seconds)}/s, ` +
      `${status.clients} ${status.clients === 1 ? 'client' : 'clients'}`),
    h('div.charts', {},
      chart('rate', 'Writes per second', history, RATES,
            {name: 'Now', value: rate}),
      chart('latency', 'Latency', history, LATENCIES,
            {name: 'p50', value: at => at.writes ? at.p50 : null},
            {name: 'p99', value: at => at.writes ? at.p99 : null})),
    waits(history));
}
