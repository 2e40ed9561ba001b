/** Times, amounts and states as texts. */

import type {
  CutView,
  MessageKind,
  MessageView,
  NodeView,
  Rule,
  SettingKind,
  SettingView,
  StageClient,
  StageView,
  Weight,
} from '../engine/core';
import { lettersOf } from './fit-text';
import { timeOfDay } from './time-of-day';

/** Formats a moment as `1.250 s`, or in a recording `14:02:31.250`. */
export const formatTime = (us: number): string => timeOfDay(us, 3) ?? `${(us / 1e6).toFixed(3)} s`;

/** Formats a duration as `0.4 ms`, `29 ms` or `2.1 s`. */
export function formatDuration(us: number): string {
  const ms = us / 1000;
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`;
  return `${ms === 0 || ms >= 10 ? Math.round(ms) : ms.toFixed(1)} ms`;
}

export function speedText(speed: number): string {
  if (!Number.isFinite(speed)) return 'Maximum speed';
  if (speed >= 0.995) return `${Number(speed.toFixed(speed < 9.95 ? 1 : 0))}× speed`;
  return `1/${Math.round(1 / speed)} speed`;
}

export const CANVAS_FONT = '"Inter Variable", system-ui, sans-serif';

export const formatCount = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`;

export const capitalize = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

/**
 * Cites a source, as in `Raft paper, section 5.2.` A file of the repository is left out: the
 * playground can't open it.
 */
export const sourceText = (source: string): string =>
  source.startsWith('docs/') ? '' : `${source}.`;

/** Names a rule with its source: `Election by majority. Raft paper, section 5.2.` */
export const ruleText = ({ name, source }: Rule): string =>
  `${name}. ${sourceText(source)}`.trimEnd();

const NUMBER_WORDS = 'zero one two three four five six seven eight nine'.split(' ');

/** Spells out numbers below ten, and leaves the others as digits. */
export const numberWord = (count: number): string => NUMBER_WORDS[count] ?? `${count}`;

/** Formats a size, such as `1.9 kB`. */
export function formatBytes(bytes: number): string {
  if (bytes < 1000) return formatCount(bytes, 'byte');
  return bytes < 1e6 ? `${(bytes / 1000).toFixed(1)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;
}

/** Cuts a text to at most `max` letters, including the ellipsis. */
export function shorten(text: string, max: number): string {
  if (text.length <= max) return text;
  const letters = lettersOf(text);
  return letters.length > max ? `${letters.slice(0, max - 1).join('')}…` : text;
}

/** Shortens the dots with which workloads pad their values, as in `SET k7 v17…`. */
export const withoutPadding = (text: string): string => text.replace(/\.{4,}…?/g, '…');

/** The names of the settings whose keys say too little without their table. */
const SETTING_NAMES: Readonly<Record<string, string>> = {
  'snapshot.entries': 'Entries between snapshots',
  'snapshot.log_bytes': 'Log size between snapshots',
  'cache.capacity_bytes': 'Cache capacity',
  'network.latency': 'Network latency',
  'network.loss_ppm': 'Message loss',
  'network.duplication_ppm': 'Message duplication',
  'network.reordering_ppm': 'Message reordering',
  'disk.sync_latency': 'Disk sync latency',
  'disk.capacity_bytes': 'Disk capacity',
  'disk.survival_ppm': 'Unsynced writes that survive',
  'disk.torn_ppm': 'Torn writes',
  'disk.name_survival_ppm': 'Unsynced file names that survive',
  'clients.count': 'Number of clients',
  'clients.timeout': 'Client timeout',
  'clients.window': 'Requests in flight',
  'clients.deadline': 'Client deadline',
};

/** Names a setting or a table: `raft.heartbeat_interval` is `Heartbeat interval`. */
export const settingName = (path: string): string =>
  SETTING_NAMES[path] ?? capitalize(path.slice(path.lastIndexOf('.') + 1).replaceAll('_', ' '));

const BINARY_UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Returns a value in a larger unit or with separators; undefined if it is readable as it is. */
export function readableValue(kind: SettingKind, text: string): string | undefined {
  if (kind === 'duration' || kind === 'latency') {
    const seconds = Number(/^(\d{1,15})s$/.exec(text)?.[1] ?? 0);
    return seconds > 0 && seconds % 60 === 0 ? `${seconds / 60}min` : undefined;
  }
  if (!/^\d{1,15}$/.test(text)) return undefined;
  let value = Number(text);
  if (kind === 'ppm') return value === 0 ? undefined : `${Number((value / 10_000).toFixed(4))}%`;
  if (kind === 'count') return value < 10_000 ? undefined : withThousands(value);
  if (kind !== 'bytes') return undefined;
  let unit = 0;
  while (value >= 1024 && value % 1024 === 0 && unit < BINARY_UNITS.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return unit === 0 ? undefined : `${value} ${BINARY_UNITS[unit]}`;
}

/** Returns the color of an answer. Only OK is green, because a value that was read may be stale. */
export function answerColor({ isOk, tone }: StageClient): string {
  if (tone !== 'plain') return `var(--${tone})`;
  return isOk ? 'var(--good)' : 'var(--ink)';
}

/** The first formatter takes long to make, so this one is made while the core downloads. */
const NUMBERS = new Intl.NumberFormat('en');
export const withThousands = (value: number): string =>
  NUMBERS.format(value).replaceAll(',', '\u202f');

export function defaultAndLimits({ kind, low, high, unit, default: usual }: SettingView): string {
  if (kind === 'choice') return `Default ${usual}.`;
  if (kind === 'switch') return `Default ${usual === 'true' ? 'on' : 'off'}.`;
  const [from, to, defaultText] = [low, high, usual].map(
    (text) => readableValue(kind, text) ?? text,
  );
  const each = kind === 'latency' ? 'each delay ' : '';
  const unitSuffix = kind === 'count' || to === high ? ` ${unit}`.trimEnd() : '';
  return `Default ${defaultText}; ${each}${from} to ${to}${unitSuffix}.`;
}

export const KIND_NAMES: Record<MessageKind, string> = {
  preVoteRequest: 'Pre-vote request',
  preVoteResponse: 'Pre-vote response',
  timeoutNow: 'TimeoutNow',
  voteRequest: 'Vote request',
  voteResponse: 'Vote response',
  append: 'Append entries',
  heartbeat: 'Heartbeat',
  heartbeatResponse: 'Heartbeat response',
  appendResponse: 'Append response',
  snapshot: 'Install snapshot',
  snapshotResponse: 'Snapshot response',
  readIndex: 'Read index request',
  readIndexResponse: 'Read index response',
  request: 'Client request',
  response: 'Client answer',
  question: 'Model question',
  advice: 'Model answer',
  status: 'Status request',
  statusResponse: 'Status response',
  report: 'Report request',
  reportResponse: 'Report',
  other: 'Message',
};

/** What each kind of message says. */
export const KIND_MEANINGS: Record<MessageKind, string> = {
  preVoteRequest: 'Would you vote for me?',
  preVoteResponse: 'Yes or no. It is not a vote yet.',
  timeoutNow: 'The leader hands over: start an election now.',
  voteRequest: 'Vote for me in this term.',
  voteResponse: 'Yes or no',
  append: "New entries of the leader's log",
  heartbeat: 'I still lead. Do you have my last entry?',
  heartbeatResponse: 'I still follow.',
  appendResponse: 'My disk has stored them, or I lack earlier ones.',
  snapshot: 'The saved cache, for a server that is far behind',
  snapshotResponse: 'How much of it has arrived',
  readIndex: 'A client reads from me. Which entry do I need?',
  readIndexResponse: 'The last committed entry',
  request: 'Read or write a key',
  response: 'The value, or that the write is committed',
  question: 'Which of these keys are worth least?',
  advice: 'A score for each key',
  status: 'What time is it, and is your data the same as mine?',
  statusResponse: 'My clock, my settings, or a digest of my data',
  report: 'I have just started. Where does your log end?',
  reportResponse: 'My term, my last entry, and my last committed one',
  other: 'In a trace, a message without a kind',
};

export const WEIGHTS: { id: Weight; name: string }[] = [
  { id: 'story', name: 'Story' },
  { id: 'detail', name: 'Detail' },
  { id: 'trace', name: 'All' },
];

const ROLES: Record<NodeView['role'], string> = {
  follower: 'follower',
  preCandidate: 'pre-candidate',
  candidate: 'candidate',
  leader: 'leader',
};

/** Names a server's state: `leader`, `down`, `vote on hold` and so on. */
export function roleText(node: NodeView, time: number, stage?: StageView): string {
  if (node.status === 'failed') return 'stopped';
  if (node.status === 'unrecorded') return 'not recorded';
  if (node.status !== 'up')
    return (
      stage?.down.find(([id]) => id === node.id)?.[1] ?? (time > 0 ? 'crashed' : 'not started')
    );
  if (node.shuttingDown) return 'shutting down';
  if (node.startCheck && node.standing === 'voter' && node.role === 'follower')
    return node.startCheck.awaitsReports ? 'awaits reports' : 'behind';
  if (node.standing === 'voter' || node.role === 'leader') return ROLES[node.role];
  if (node.standing === 'voteOnHold') return 'vote on hold';
  return node.standing === 'learner' ? 'learner' : 'non-member';
}

/** Like `roleText`, but a leader is `leader of term 2`. */
export const roleWithTerm = (node: NodeView, time: number, stage?: StageView): string =>
  node.status === 'up' && node.role === 'leader'
    ? `leader of term ${node.term}`
    : roleText(node, time, stage);

/** Describes for screen readers what the colors and shapes of a server show. */
export function nodeText(
  node: NodeView,
  time: number,
  stage?: StageView,
  server = `n${node.id}`,
): string {
  const name = `${server}, ${roleWithTerm(node, time, stage)}`;
  if (node.status === 'failed') return `${name} by an error: ${node.failure ?? 'unknown'}`;
  if (node.status !== 'up') return name;
  const term = node.role === 'leader' ? '' : ` in term ${node.term}`;
  const votes = node.votes
    ? `, ${node.votes.granted.length} of ${node.votes.needed} votes needed`
    : '';
  const slow = node.slowness > 1 ? ', slow' : '';
  const speed = node.paused ? ', paused' : slow;
  const alerts = node.alerts.map((alert) => alert.title).join(', ');
  return `${name}${term}${speed}${votes}, ${node.commit} of ${node.last} entries committed${
    alerts ? `. Alerts: ${alerts}` : ''
  }`;
}

type NameOf = (server: number) => string;

/** Names the leaders, including an old one that does not know yet that it was replaced. */
export function leadersText(nodes: readonly NodeView[], nameOf: NameOf): string {
  const leaders = nodes.filter((node) => node.status === 'up' && node.role === 'leader');
  if (leaders.length === 0) return 'There is no leader.';
  return `${leaders.map((node) => `${nameOf(node.id)} leads term ${node.term}`).join('. ')}.`;
}

/**
 * Returns the last entry that the cluster has committed: as its leader knows, or else the running
 * servers. The disk of a server that is down may have the log of another cluster.
 */
export function lastCommitted(nodes: readonly NodeView[]): number {
  const running = nodes.filter((node) => node.status === 'up');
  const leaders = running.filter((node) => node.role === 'leader');
  return Math.max(0, ...(leaders.length > 0 ? leaders : running).map((node) => node.commit));
}

export function cutsText(cuts: readonly CutView[], nameOf: NameOf): string[] {
  const isCut = (from: number, to: number): boolean =>
    cuts.some((cut) => cut.from === from && cut.to === to);
  return cuts.flatMap(({ from, to }) => {
    if (!isCut(to, from)) return [`Messages from ${nameOf(from)} to ${nameOf(to)} are cut.`];
    return from < to ? [`The link between ${nameOf(from)} and ${nameOf(to)} is cut.`] : [];
  });
}

/** Counts the messages in flight by kind, the most frequent first. */
export function messagesText(messages: readonly MessageView[]): string {
  if (messages.length === 0) return 'No messages in flight.';
  const kinds = new Map<MessageKind, number>();
  for (const { kind } of messages) kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
  const sorted = [...kinds].sort(([, one], [, other]) => other - one);
  const listed = sorted.map(([kind, count]) => `${KIND_NAMES[kind]}, ${count}`);
  return `${formatCount(messages.length, 'message')} in flight: ${listed.join('; ')}.`;
}
