// Asks for the status of all volumes while the page is visible.
import {offset} from './format.js';

// Milliseconds.  A node that hangs delays an answer by the --timeout.
const PAUSE = 2000;
const STALE = 10000;
const GIVE_UP = 20000;
const COMMAND = ['twinlog', 'status', '--all', '--json', '--history',
                 '--timeout=3'];

export const source = {
  /** @type {Volume[] | null} null until the first answer */
  volumes: null,
  /** When the last answered question was asked. */
  time: 0,
  /** What the command said on standard error. */
  remark: '',
  /** Why the last question got no answer. */
  failure: '',
};

export function isStale() {
  return source.failure !== '' || Math.abs(Date.now() - source.time) > STALE;
}

/**
 * @param {string | undefined} output
 * @returns {Volume[] | null}
 */
function parse(output) {
  try {
    const volumes = JSON.parse(output || '');

    return Array.isArray(volumes) ? volumes : null;
  } catch (error) {
    return null;
  }
}

/** @param {() => void} changed */
export function poll(changed) {
  let asking = false;
  let next = 0;

  function ask() {
    if (asking || cockpit.hidden)
      return;
    const time = Date.now();
    const process = cockpit.spawn(COMMAND, {
      superuser: 'try', err: 'message',
      environ: [`TZ=UTC${offset('-+')}`]}); // POSIX counts to the west
    const limit = setTimeout(() => process.close('timeout'), GIVE_UP);
    /**
     * @param {string | undefined} output
     * @param {string} remark
     */
    const ended = (output, remark) => {
      const volumes = parse(output);

      clearTimeout(limit);
      asking = false;
      next = setTimeout(ask, PAUSE);
      Object.assign(source, volumes
        ? {volumes, time, remark, failure: ''}
        : {failure: remark || 'its output is not JSON'});
      changed();
    };

    asking = true;
    clearTimeout(next);
    // The exit status is not 0 if any node is down, but the list is complete.
    process.then(output => ended(output, ''),
                 (failure, output) => ended(output, failure.message));
  }

  cockpit.addEventListener('visibilitychange', ask);
  setInterval(() => source.volumes && isStale() && changed(), 1000);
  ask();
}
