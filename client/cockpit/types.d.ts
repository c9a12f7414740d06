// The parts of twinlog-json(5) and of cockpit.js that the page uses.

type Tone = 'good' | 'warning' | 'danger' | 'info' | 'plain';
type Child = Node | string | false | null | undefined;
type Cause = 'node' | 'link' | 'partner' | 'spool';

interface Interval {
  'seconds-ago': number;
  seconds: number;
  writes: number;
  'bytes-written': number;
  p50: number;
  p99: number;
  'write-waits-us': Record<Cause, number>;
}

interface Spool {
  path: string;
  state: string;
  'seconds-behind': number | null;
  'bytes-behind': number | null;
  'read-bytes': number | null;
  'unread-bytes': number | null;
  trouble: string;
  volatile?: boolean;
  restored: {time: string} | null;
}

interface Service {
  pools: {name: string, place: string, health: string}[] | null;
  address: string;
  'address-text': string;
  nfs: string;
  'nfs-text': string;
}

interface Finding {
  reason: string;
  node: string | null;
  text: string;
}

interface Headline {
  level: string;
  text: string;
  'status-text': string;
  'action-text': string;
}

interface Status {
  headline?: Headline;
  name: string;
  node: string;
  size: number;
  role: string;
  'disk-state': string;
  'connection-state': string;
  'peer-node': string;
  'peer-role': string;
  'peer-disk-state': string;
  'peer-spool-state'?: string;
  view: {number: number};
  clients: number;
  'disconnect-reason': string;
  'out-of-sync': number;
  'percent-in-sync': number;
  'estimated-seconds-to-finish': number | null;
  listen?: string;
  peer?: string;
  transport?: string;
  rdma?: {device: string, reason: string};
  tls?: {expires?: number | null};
  arbiter: boolean;
  'arbiter-answers'?: boolean | null;
  'arbiter-reason'?: string;
  'survival-verdict'?: string;
  'survival-text': string;
  'write-through'?: {state: string} | null;
  takeover?: string;
  'takeover-verdict'?: string;
  'takeover-text': string;
  'takeover-problems': Finding[];
  'takeover-warnings': Finding[];
  machine?: {pools?: {name: string, place: string}[]} | null;
  service?: Service | null;
  'peer-service'?: Service | null;
  parameters?: {'serve-address'?: string | null};
  version: string;
  'peer-version'?: string | null;
  spool?: Spool | null;
  history: Interval[];
}

type Volume = Status | {name: string, error: string};

interface Entry {
  time: Date;
  cursor: string;
  program: string;
  unit: string;
  text: string;
  urgent: boolean;
}

interface Happening {
  'time-ms': number;
  node: string;
  event: string;
  text: string;
  alert: boolean;
}

interface Chronicle {
  events: Happening[];
  notes: string[];
}

interface Failure {
  problem: string | null;
  exit_status: number | null;
  message: string;
}

interface Process {
  then(done: (output: string) => void,
       failed: (failure: Failure, output?: string) => void): void;
  stream(callback: (output: string) => void): Process;
  close(problem: string): void;
}

interface Emitter {
  addEventListener(name: string, listener: () => void): void;
}

declare const cockpit: Emitter & {
  hidden: boolean;
  location: {path: string[]};
  jump(path: string): void;
  spawn(words: string[], options: object): Process;
  dbus(name: null, options: object): {
    proxy(name: string, path: string): Emitter & {Current?: string};
  };
};
