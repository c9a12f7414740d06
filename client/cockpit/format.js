// Numbers and times as text.

/** @param {number} value */
export function number(value) {
  return value.toLocaleString(
    'en', {maximumFractionDigits: value < 10 ? 1 : 0});
}

/** @param {number} value */
export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;

  for (; value >= 1024 && unit < units.length - 1; unit++)
    value /= 1024;
  return `${number(value)} ${units[unit]}`;
}

/** @param {number} microseconds */
export function latency(microseconds) {
  if (microseconds < 1e3)
    return `${number(microseconds)} µs`;
  if (microseconds < 1e6)
    return `${number(microseconds / 1e3)} ms`;
  return `${number(microseconds / 1e6)} s`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 120)
    return `${number(seconds)} s`;
  if (seconds < 7200)
    return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

/**
 * The browser's present offset from UTC, such as "-05:00".  The page and the
 * headline give all times in it, since the server may not know its zone's name.
 * @param {string} [signs] for east and west
 */
export function offset(signs = '+-') {
  const west = new Date().getTimezoneOffset();

  return signs[Number(west > 0)] +
    new Date(Math.abs(west) * 60000).toISOString().slice(11, 16);
}

/**
 * The time of day, and the date unless it is today's.
 * @param {Date} time
 */
export function moment(time) {
  const now = new Date();
  const [[day, clock], [today]] = [time, now].map(one =>
    new Date(Number(one) - now.getTimezoneOffset() * 60000).toISOString()
      .split(/[T.]/));

  return day === today ? clock : `${day} ${clock}`;
}
