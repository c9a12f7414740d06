// The elements that all parts of the page use.
import {h} from './dom.js';

/** Each tone has its own shape, so that color is never the only sign. */
const DISC = 'M8 0a8 8 0 1 0 0 16A8 8 0 0 0 8 0';
const ICONS = {
  good: [DISC, 'M4.5 8.3l2.4 2.4 4.6-5'],
  warning: ['M8 .5l8 14.5H0z', 'M8 6v3.5M8 12.4v.1'],
  danger: [DISC, 'M8 4v4.7M8 11.8v.1'],
  info: [DISC, 'M8 7.3V12M8 4.2v.1'],
  plain: [DISC, 'M4.8 8h6.4'],
};

/** @param {Tone} tone */
export function icon(tone) {
  const [shape, mark] = ICONS[tone];

  return h(`svg.icon.${tone}`, {'viewBox': '0 0 16 16', 'aria-hidden': 'true'},
           h('path', {d: shape}), h('path.mark', {d: mark}));
}

/**
 * @param {Tone} tone
 * @param {string} text
 */
export function label(tone, text) {
  return h(`span.label.${tone}`, {}, text);
}

/**
 * @param {Tone} tone
 * @param {string} text
 */
export function state(tone, text) {
  return h('span.state', {}, icon(tone), h('span', {}, text));
}

/**
 * @param {string} id
 * @param {Tone} tone
 * @param {string} title
 * @param {...Child} lines
 */
export function notice(id, tone, title, ...lines) {
  return h(`div.notice.${tone}`, {id}, icon(tone),
           h('div', {}, h('strong', {role: 'alert'}, title),
             ...lines.map(line => line && h('p', {}, line))));
}

/**
 * @param {string} id
 * @param {string} title
 * @param {Child} aside next to the title
 * @param {...Child} children
 */
export function card(id, title, aside, ...children) {
  return h('section.card', {id, 'aria-labelledby': `${id}-title`},
           h('header', {}, h('h2', {id: `${id}-title`}, title), aside),
           ...children);
}

/**
 * @param {string} title
 * @param {number} percent
 * @param {string} detail
 */
export function progress(title, percent, detail) {
  return h('div.progress', {},
           h('p', {}, h('span', {}, title),
             h('span', {}, `${Math.floor(percent)}%`)),
           h('progress', {'max': 100, 'value': percent, 'aria-label': title}),
           h('p.note', {}, detail));
}

/** @param {...[string, Child]} rows those without a value are left out */
export function facts(...rows) {
  return h('dl', {}, ...rows.flatMap(([name, value]) =>
    value ? [h('dt', {}, name), h('dd', {}, value)] : []));
}
