// The dialog of a planned move.  twinlog move decides whether the move is safe:
// in a dry run, again whenever the findings change, and when it is confirmed.
import {h, onClick, update} from './dom.js';
import {peerName} from './pair.js';
import {notice} from './widgets.js';

/** @typedef {'checking' | 'checked' | 'refused'} Check */
/** @typedef {'moving' | 'moved' | 'failed' | 'lost'} Outcome */

/** @type {Record<Check | Outcome, [Tone, string]>} */
const STAGES = {
  checking: ['info', 'Checking the move…'],
  checked: ['good', 'The checks have passed. These steps will run:'],
  refused: ['danger', 'The move is not possible now. Nothing was changed.'],
  moving: ['info', 'Moving. The move continues if you close this page.'],
  moved: ['good', 'twinlog move has finished'],
  failed: ['danger', 'The move did not complete'],
  lost: ['warning', 'The connection was lost. The move may still be running.'],
};

const ASKING = ['checking', 'checked', 'refused'];
// The dry run itself causes these findings, and they hide the others.
const PASSING = ['busy', 'not-inspected'];

const dialog = /** @type {HTMLDialogElement} */ (
  document.getElementById('move'));

/**
 * @typedef {object} Move
 * @property {Status} status at the last check
 * @property {string} basis what must change for another check
 * @property {Check | Outcome} stage
 * @property {string} output
 * @property {Process} [dryRun]
 */

/** @type {Move | undefined} */
let current;

/**
 * With takeover=, twinlog move finds the pools.  Without it, they are those
 * that twinlog-pools has reported.
 * @param {Status} status
 */
function command(status) {
  const pools = status.takeover === 'off' && status.machine &&
    status.machine.pools;

  return ['twinlog', 'move', status.name,
          ...(pools || []).filter(({place}) => place === 'here')
            .map(({name}) => `--pool=${name}`)];
}

/** @param {Move} move */
function show(move) {
  const {status, stage, output} = move;
  const asking = ASKING.includes(stage);

  if (move !== current)
    return;
  update(
    dialog,
    h('h2', {id: 'move-title'}, `Move ${status.name} to ${peerName(status)}` +
      (asking ? '?' : '')),
    h('p', {}, `The services of the pools stop on ${status.node}, and their ` +
      `clients wait until ${peerName(status)} serves them.`),
    notice('move-stage', ...STAGES[stage]),
    output && h('pre', {'tabindex': 0, 'aria-label': 'Output of twinlog move'},
                output.replace(/^twinlog(-move)?: /gm, '')),
    h('footer', {},
      asking && h('button.primary',
                  {'id': 'confirm', 'data-action': 'confirm',
                   'disabled': stage !== 'checked'}, 'Move'),
      h('button.link', {'id': 'close', 'data-action': 'close',
                        'autofocus': true}, asking ? 'Cancel' : 'Close')));
}

/**
 * @param {Move} move
 * @param {string[]} words
 * @param {(failure?: Failure) => Check | Outcome} outcome
 */
function run(move, words, outcome) {
  const process = cockpit.spawn(words, {superuser: 'require', err: 'out'});
  /** @param {Failure} [failure] */
  const ended = failure => {
    if (failure && failure.problem)
      move.output += failure.message;
    move.stage = outcome(failure);
    show(move);
  };

  move.output = '';
  show(move);
  process.stream(output => {
    move.output += output;
    show(move);
  }).then(() => ended(), ended);
  return process;
}

/** @param {Status} status */
function findings(status) {
  return status['takeover-problems'].map(({reason, node}) => reason + node)
    .join();
}

/**
 * @param {Status} status
 * @param {string} obstacle
 */
function check(status, obstacle) {
  const earlier = current?.dryRun;

  current = {status, basis: obstacle || findings(status), output: obstacle,
             stage: obstacle ? 'refused' : 'checking'};
  earlier?.close('cancelled');
  if (obstacle)
    show(current);
  else
    current.dryRun = run(current, [...command(status), '--dry-run'],
                         failure => failure ? 'refused' : 'checked');
}

/** @param {Status} status */
export function askToMove(status) {
  check(status, '');
  dialog.showModal();
}

/**
 * @param {Volume | undefined} volume as it is now
 * @param {string} obstacle why the page cannot start a move, or empty
 */
export function followMove(volume, obstacle) {
  if (!current || !ASKING.includes(current.stage))
    return;
  const status = volume?.name === current.status.name && !('error' in volume)
    ? volume : current.status;
  const waits = !obstacle && current.dryRun &&
    status['takeover-problems'].some(({reason}) => PASSING.includes(reason));

  if (!waits && current.basis !== (obstacle || findings(status)))
    check(status, obstacle);
}

// Cockpit terminates its child when the page goes away, as it does if the
// browser is connected to the address that moves.  That child is only setsid.
onClick('confirm', () => {
  if (!current || current.stage !== 'checked')
    return;
  current.stage = 'moving';
  run(current, ['setsid', '--fork', '--wait', ...command(current.status)],
      failure => !failure ? 'moved' : failure.problem ? 'lost' : 'failed');
  /** @type {HTMLElement} */ (document.getElementById('close')).focus();
});

onClick('close', () => dialog.close());

dialog.addEventListener('close', () => {
  const move = current;

  if (dialog.open)
    return; // opened again before this event came
  current = undefined;
  if (move && move.dryRun)
    move.dryRun.close('cancelled');
});
