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
 * The time of day, and the date unless it is today's.
 * @param {Date} time
 */
export function moment(time) {
  return time.toDateString() === new Date().toDateString()
    ? time.toLocaleTimeString() : time.toLocaleString();
}
