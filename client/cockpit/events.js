// The lines of twinlog in the system's journal.
import {h} from './dom.js';
import {moment} from './format.js';
import {card, state} from './widgets.js';

const PROGRAMS = ['nbdkit', 'twinlog', 'twinlog-failover', 'twinlog-move',
                  'twinlog-ocf', 'twinlog-pools', 'twinlog-serve',
                  'twinlog-unit'];
const COMMAND = [
  'journalctl', '--boot=all', '--quiet', '--all', '--output=json',
  '--output-fields=MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_SYSTEMD_UNIT',
  ...PROGRAMS.map(name => `--identifier=${name}`)];
const KEPT = 1000;
const SHOWN = 12;
const AGAIN = 10000; // milliseconds after a failure

/** @type {Entry[]} */
let entries = [];
let failure = '';
/** @type {Process | undefined} */
let reader;

/**
 * journalctl writes a message that is not printable as an array of bytes.
 * @param {string} line
 * @returns {Entry}
 */
function parse(line) {
  const fields = JSON.parse(line);
  const message = fields.MESSAGE || '';

  return {time: new Date(fields.__REALTIME_TIMESTAMP / 1000),
          cursor: fields.__CURSOR,
          program: String(fields.SYSLOG_IDENTIFIER),
          unit: String(fields._SYSTEMD_UNIT),
          text: Array.isArray(message)
            ? new TextDecoder().decode(Uint8Array.from(message)) : message,
          urgent: Number(fields.PRIORITY) <= 4};
}

/**
 * Read the last entries and then follow the journal, instead of any earlier
 * reader.  These are two commands, because journalctl --follow --lines skips
 * new entries if none matched at its start.
 * @param {() => void} changed
 */
export function followJournal(changed) {
  const earlier = reader;

  /**
   * @param {string[]} options
   * @param {() => void} done
   */
  function read(options, done) {
    const process = cockpit.spawn([...COMMAND, ...options],
                                  {superuser: 'try', err: 'message'});
    let rest = '';

    reader = process;
    process.stream(output => {
      const lines = (rest + output).split('\n');

      if (reader !== process)
        return;
      rest = lines.pop() || '';
      entries = entries.concat(lines.map(parse)).slice(-KEPT);
      changed();
    }).then(() => reader === process && done(),
            error => reader === process && failed(error.message));
  }

  /** @param {string} reason */
  function failed(reason) {
    const process = reader;

    failure = reason;
    changed();
    setTimeout(() => reader === process && followJournal(changed), AGAIN);
  }

  entries = [];
  failure = '';
  read([`--lines=${KEPT}`], () => read(
    ['--follow', '--no-tail',
     ...entries.slice(-1).map(({cursor}) => `--after-cursor=${cursor}`)],
    () => failed('journalctl has exited')));
  if (earlier)
    earlier.close('cancelled');
}

/**
 * A line begins with the name of its volume, or comes from that volume's unit.
 * @param {Entry} entry
 * @param {string[]} names of all volumes
 */
function attribute(entry, names) {
  const [start, name] = /^(?:twinlog: )?([\w.-]+): /.exec(entry.text) || [];
  const unit = /^twinlog[a-z-]*@(.+)\.service$/.exec(entry.unit);

  if (start && names.includes(name))
    return {...entry, volume: name, text: entry.text.slice(start.length)};
  return {...entry, volume: unit ? unit[1] : ''};
}

/**
 * @param {string[]} names of all volumes
 * @param {string} only the volume whose events to show; empty for all
 * @param {boolean} limited the user may be unable to read the journal
 */
export function eventsCard(names, only, limited) {
  // Other programs than twinlog use nbdkit too.
  const rows = entries.map(entry => attribute(entry, names))
    .filter(({volume, program}) =>
      volume ? !only || volume === only : program !== 'nbdkit')
    .slice(-SHOWN).reverse();

  if (limited && !rows.length)
    return null;
  return card(
    'events', 'Recent events',
    h('a', {'href': '#', 'data-action': 'logs'}, 'View all logs'),
    failure && state('warning', `Cannot follow the journal: ${failure}`),
    !failure && !rows.length &&
      h('p.note', {}, 'The journal shows no event of twinlog.'),
    h('ol.events', {}, ...rows.map(row => h(
      'li', {}, h('time', {datetime: row.time.toISOString()}, moment(row.time)),
      row.urgent ? state('warning', row.text) : h('span', {}, row.text),
      h('span.note', {},
        (!only && row.volume) || row.program.replace(/^nbdkit$/, 'node'))))));
}

/** Open Cockpit's page of logs, whose tag= takes only one name. */
export function openLogs() {
  cockpit.jump(`/system/logs#/?priority=debug&SYSLOG_IDENTIFIER=${PROGRAMS}`);
}
