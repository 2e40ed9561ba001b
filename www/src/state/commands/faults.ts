/** The faults that a person can cause. Each is for a server, a message or the network. */
import AlarmClock from '@lucide/svelte/icons/alarm-clock';
import Camera from '@lucide/svelte/icons/camera';
import Clock from '@lucide/svelte/icons/clock';
import Copy from '@lucide/svelte/icons/copy';
import Funnel from '@lucide/svelte/icons/funnel';
import Gauge from '@lucide/svelte/icons/gauge';
import HardDrive from '@lucide/svelte/icons/hard-drive';
import Hourglass from '@lucide/svelte/icons/hourglass';
import OctagonX from '@lucide/svelte/icons/octagon-x';
import Pause from '@lucide/svelte/icons/pause';
import Power from '@lucide/svelte/icons/power';
import Replace from '@lucide/svelte/icons/replace';
import Scissors from '@lucide/svelte/icons/scissors';
import SkipForward from '@lucide/svelte/icons/skip-forward';
import Snowflake from '@lucide/svelte/icons/snowflake';
import Split from '@lucide/svelte/icons/split';
import Timer from '@lucide/svelte/icons/timer';
import Trash from '@lucide/svelte/icons/trash';
import Unplug from '@lucide/svelte/icons/unplug';
import type {
  Action,
  CutView,
  MessageView,
  NodeDetail,
  NodeView,
  StageServer,
} from '../../engine/core';
import type { Icon } from '../../ui/icon';

export interface Choice {
  id: string;
  name: string;
}

interface FaultType<On extends string, Id extends string> {
  id: Id;
  name: string;
  /** A tooltip with what the name doesn't say. */
  tip?: string;
  key?: string;
  icon: Icon;
  on: On;
  /** The variants of the fault. The first one is the default. */
  choices?: readonly Choice[];
}
export type ServerFault = FaultType<
  'server',
  | 'crash'
  | 'kill'
  | 'pause'
  | 'slow'
  | 'throttle'
  | 'isolate'
  | 'limit'
  | 'clock'
  | 'disk'
  | 'hang'
  | 'foreign'
  | 'time_out'
  | 'snapshot'
>;
export type MessageFault = FaultType<'message', 'drop' | 'delay' | 'duplicate' | 'deliver'>;
export type NetworkFault = FaultType<'network', 'partition' | 'cut'>;
export type Fault = ServerFault | MessageFault | NetworkFault;

export const SERVER_FAULTS: readonly ServerFault[] = [
  {
    id: 'crash',
    name: 'Crash',
    tip: 'The power fails: what the disk has not stored yet is lost',
    key: 'C',
    icon: Power,
    on: 'server',
  },
  {
    id: 'kill',
    name: 'Kill',
    tip: 'Only the process ends: all of its files stay',
    icon: OctagonX,
    on: 'server',
  },
  { id: 'pause', name: 'Pause', key: 'Z', icon: Pause, on: 'server' },
  {
    id: 'slow',
    name: 'Slow down',
    icon: Hourglass,
    on: 'server',
    choices: [
      { id: '5', name: '5 ms per message' },
      { id: '20', name: '20 ms per message' },
      { id: '1', name: 'normal speed' },
    ],
  },
  {
    id: 'throttle',
    name: 'Throttle',
    tip: 'As with a CPU limit: it runs for 75 ms, then pauses for 250 ms, again and again',
    icon: Gauge,
    on: 'server',
  },
  { id: 'isolate', name: 'Isolate', key: 'I', icon: Unplug, on: 'server' },
  {
    id: 'limit',
    name: 'Limit messages',
    tip: 'As with a wrong MTU: heartbeats pass, and a larger message stalls its connection',
    icon: Funnel,
    on: 'server',
    choices: [
      { id: '200', name: 'to 200 bytes' },
      { id: '1400', name: 'to 1.4 kB' },
      { id: 'none', name: 'no limit' },
    ],
  },
  {
    id: 'clock',
    name: 'Change clock',
    icon: Clock,
    on: 'server',
    choices: [
      { id: 'fast', name: '5% fast' },
      { id: 'slow', name: '5% slow' },
      { id: 'forward', name: '400 ms forward' },
      { id: 'back', name: '400 ms back' },
      { id: 'normal', name: 'normal speed' },
    ],
  },
  {
    id: 'disk',
    name: 'Damage disk',
    icon: HardDrive,
    on: 'server',
    choices: [
      { id: 'flip', name: 'flip a bit' },
      { id: 'sync', name: 'next fsync fails' },
      { id: 'full', name: 'full' },
      { id: 'slow', name: 'slow' },
      { id: 'normal', name: 'normal' },
    ],
  },
  {
    id: 'hang',
    name: 'Hang disk',
    tip: 'No fsync returns, and none fails, until you resume the disk',
    icon: Snowflake,
    on: 'server',
    choices: [
      { id: 'all', name: 'all writes' },
      { id: 'log', name: 'only log writes' },
      { id: 'snapshot', name: 'only snapshot writes' },
      { id: 'reads', name: 'only reads for followers' },
    ],
  },
  {
    id: 'foreign',
    name: 'Restart with a snapshot of another cluster',
    tip: 'It finds that snapshot beside its log. Its recovery is shown step by step',
    icon: Replace,
    on: 'server',
  },
  {
    id: 'time_out',
    name: 'Time out',
    tip: 'Its election timer runs out now. With leases, it first keeps its promise to its leader',
    icon: AlarmClock,
    on: 'server',
  },
  { id: 'snapshot', name: 'Take snapshot', icon: Camera, on: 'server' },
];

const NETWORK_FAULTS: readonly NetworkFault[] = [
  { id: 'partition', name: 'Partition', icon: Split, on: 'network' },
  { id: 'cut', name: 'Cut links', icon: Scissors, on: 'network' },
];

export const MESSAGE_FAULTS: readonly MessageFault[] = [
  { id: 'drop', name: 'Drop', key: 'O', icon: Trash, on: 'message' },
  {
    id: 'delay',
    name: 'Delay',
    icon: Timer,
    on: 'message',
    choices: [
      { id: '20ms', name: 'by 20 ms' },
      { id: '100ms', name: 'by 100 ms' },
      { id: '500ms', name: 'by 500 ms' },
    ],
  },
  { id: 'duplicate', name: 'Duplicate', icon: Copy, on: 'message' },
  { id: 'deliver', name: 'Deliver now', icon: SkipForward, on: 'message' },
];

export const FAULTS: readonly Fault[] = [...SERVER_FAULTS, ...NETWORK_FAULTS, ...MESSAGE_FAULTS];

/** What a fault needs to know of a server. */
export interface FaultContext {
  node: NodeView;
  detail?: NodeDetail | undefined;
  /** The faults of the server's machine, such as throttling or a hanging disk. */
  machine?: StageServer | undefined;
  servers: number;
  cuts: readonly CutView[];
}

const cutsAt = ({ node, cuts }: FaultContext): CutView[] =>
  cuts.filter((cut) => cut.from === node.id || cut.to === node.id);
/** Tells whether no message reaches or leaves the server. */
export const isIsolated = (context: FaultContext): boolean =>
  context.servers > 1 && cutsAt(context).length >= 2 * (context.servers - 1);

/** Tells whether a server's disk hangs, or a part of it. */
export const hasHangingDisk = (machine: StageServer | undefined): boolean =>
  machine !== undefined && (machine.diskHangs || machine.hangingParts.length > 0);

/** Returns a fault's variants. A hanging disk has none, because it is resumed as a whole. */
export const faultChoices = (
  { id, choices }: ServerFault,
  { machine }: FaultContext,
): readonly Choice[] | undefined =>
  id === 'hang' && hasHangingDisk(machine) ? undefined : choices;

/**
 * Returns a fault's name for this server. Some faults are undone by using them again, so their name
 * changes.
 */
export function faultName({ id, name }: ServerFault, context: FaultContext): string {
  if ((id === 'crash' || id === 'kill') && context.node.status !== 'up') return 'Restart';
  if (id === 'pause' && context.node.paused) return 'Resume';
  if (id === 'throttle' && context.machine?.isThrottled) return 'Stop throttling';
  if (id === 'hang' && hasHangingDisk(context.machine)) return 'Resume disk';
  return id === 'isolate' && isIsolated(context) ? 'Heal its links' : name;
}

export const needsRunning = ({ id }: ServerFault): boolean =>
  ['pause', 'snapshot', 'time_out'].includes(id);

/**
 * Returns the actions that cause or undo a fault, or a sentence that says why that is impossible
 * now.
 */
export function serverActions(
  fault: ServerFault,
  choice: string,
  context: FaultContext,
): Action[] | string {
  const { node, machine } = context;
  const up = node.status === 'up';
  if (!up && needsRunning(fault)) return `n${node.id} is down. Restart it first.`;
  switch (fault.id) {
    case 'crash':
    case 'kill':
      return [{ do: up ? fault.id : 'restart', node: node.id }];
    case 'pause':
      return [{ do: node.paused ? 'resume' : 'pause', node: node.id }];
    case 'isolate':
      if (!isIsolated(context)) return [{ do: 'isolate', node: node.id }];
      return cutsAt(context).map(({ from, to }) => ({ do: 'mend', from, to }));
    case 'slow':
      return [{ do: 'slow_server', node: node.id, factor: Number(choice) }];
    case 'throttle':
      if (machine?.isThrottled) return [{ do: 'stop_throttling', node: node.id }];
      return [{ do: 'throttle', node: node.id, runs: '75ms', stands: '250ms' }];
    case 'hang':
      if (hasHangingDisk(machine)) return [{ do: 'resume_disk', node: node.id }];
      return choice === 'log' || choice === 'snapshot' || choice === 'reads'
        ? [{ do: 'hang_disk_part', node: node.id, part: choice }]
        : [{ do: 'hang_disk', node: node.id }];
    case 'limit':
      if (choice === 'none') return [{ do: 'limit_messages', node: node.id }];
      return [{ do: 'limit_messages', node: node.id, bytes: Number(choice) }];
    case 'clock':
      return [clockAction(node.id, choice)];
    case 'disk':
      return diskActions(context, choice);
    case 'foreign':
      return [
        ...(node.status === 'down' ? [] : [{ do: 'crash', node: node.id } as const]),
        { do: 'add_foreign_snapshot', node: node.id },
        { do: 'restart', node: node.id },
      ];
    case 'time_out':
      return [{ do: 'time_out', node: node.id }];
    case 'snapshot':
      return [{ do: 'take_snapshot', node: node.id }];
  }
}

export function messageAction({ id }: MessageFault, choice: string, message: MessageView): Action {
  return id === 'delay'
    ? { do: 'delay', message: message.id, by: choice }
    : { do: id, message: message.id };
}

function clockAction(node: number, choice: string): Action {
  if (choice === 'forward') return { do: 'jump_clock', node, forward: '400ms' };
  if (choice === 'back') return { do: 'jump_clock', node, back: '400ms' };
  const ppm = { fast: 50_000, slow: -50_000 }[choice] ?? 0;
  return { do: 'drift_clock', node, ppm };
}

function diskActions({ node: { id }, detail }: FaultContext, choice: string): Action[] | string {
  if (choice === 'slow') return [{ do: 'slow_disk', node: id, factor: 20 }];
  if (choice === 'sync') return [{ do: 'fail_syncs', node: id, count: 1 }];
  if (choice === 'normal') {
    return [
      { do: 'slow_disk', node: id, factor: 1 },
      { do: 'resize_disk', node: id },
    ];
  }
  if (detail === undefined) return `n${id} hasn't started yet. Press Play.`;
  if (choice === 'full') return [{ do: 'resize_disk', node: id, bytes: detail.disk.used }];
  const segments = detail.disk.files.filter((file) => file.kind === 'segment' && file.bytes > 0);
  const newest = segments.at(-1);
  if (newest === undefined) return `n${id}'s log is empty, so there is no bit to flip.`;
  return [{ do: 'corrupt', node: id, file: newest.name, offset: Math.floor(newest.bytes / 2) }];
}
