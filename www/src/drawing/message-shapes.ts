/** The shapes of messages. */
import type { MessageKind } from '../engine/core';

const DIAMOND = 'm0-11 11 11-11 11-11-11z';
const SMALL_DIAMOND = 'm0-8 8 8-8 8-8-8z';
const SQUARE = 'm-4-8h8a4 4 0 0 1 4 4v8a4 4 0 0 1-4 4h-8a4 4 0 0 1-4-4v-8a4 4 0 0 1 4-4z';
const SMALL_SQUARE = 'm-2.5-4.5h5a2 2 0 0 1 2 2v5a2 2 0 0 1-2 2h-5a2 2 0 0 1-2-2v-5a2 2 0 0 1 2-2z';
const BOX = 'm-12-7h24v14h-24zm7 0v14m10-14v14';
const SMALL_BOX = 'm-8-5h16v10h-16z';
const TRIANGLE = 'm0-9 9 15h-18z';
const SMALL_TRIANGLE = 'm0-6 6 10h-12z';
const CIRCLE = 'm-7.5 0a7.5 7.5 0 1 0 15 0a7.5 7.5 0 1 0-15 0z';
const OCTAGON = 'm-8-3.5 4.5-4.5h7l4.5 4.5v7l-4.5 4.5h-7l-4.5-4.5z';
const HEXAGON = 'm-9 0 4.5-8h9l4.5 8-4.5 8h-9z';
const CROWN = 'm-9 7h18l2.5-14-6 6-5.5-9-5.5 9-6-6z';

/**
 * A request and its answer have the same shape: the request is filled, the answer hollow. Paths are
 * relative to the center, so that many messages can be one path.
 */
export const MESSAGE_SHAPES: Record<MessageKind, { path: string; answer: boolean }> = {
  preVoteRequest: { path: SMALL_DIAMOND, answer: false },
  preVoteResponse: { path: SMALL_DIAMOND, answer: true },
  timeoutNow: { path: CROWN, answer: false },
  voteRequest: { path: DIAMOND, answer: false },
  voteResponse: { path: DIAMOND, answer: true },
  append: { path: SQUARE, answer: false },
  heartbeat: { path: SMALL_SQUARE, answer: false },
  heartbeatResponse: { path: SMALL_SQUARE, answer: true },
  appendResponse: { path: SQUARE, answer: true },
  snapshot: { path: BOX, answer: false },
  snapshotResponse: { path: SMALL_BOX, answer: true },
  readIndex: { path: TRIANGLE, answer: false },
  readIndexResponse: { path: TRIANGLE, answer: true },
  request: { path: CIRCLE, answer: false },
  response: { path: CIRCLE, answer: true },
  question: { path: OCTAGON, answer: false },
  advice: { path: OCTAGON, answer: true },
  status: { path: SMALL_TRIANGLE, answer: false },
  statusResponse: { path: SMALL_TRIANGLE, answer: true },
  report: { path: SMALL_TRIANGLE, answer: false },
  reportResponse: { path: SMALL_TRIANGLE, answer: true },
  other: { path: HEXAGON, answer: false },
};

/** What a leader sends regularly, and the answers. They have no label: there are too many. */
const REGULAR: [MessageKind, ...MessageKind[]] = [
  'heartbeat',
  'heartbeatResponse',
  'status',
  'statusResponse',
  'report',
  'reportResponse',
];
export const isHeartbeat = (kind: MessageKind): boolean => REGULAR.includes(kind);

/** The length of the tail behind a message, in pixels. */
export const TAIL_LENGTH = 54;
/** The radius for clicks around the center of a message, in pixels. */
export const HIT_RADIUS = 16;

const group = (name: string, ...kinds: [MessageKind, ...MessageKind[]]) => ({
  name,
  kinds: kinds as readonly MessageKind[],
});

export const KIND_GROUPS = [
  group(
    'Elections',
    'preVoteRequest',
    'preVoteResponse',
    'voteRequest',
    'voteResponse',
    'timeoutNow',
  ),
  group('Entries', 'append', 'appendResponse'),
  group('Heartbeats', ...REGULAR),
  group('Snapshots', 'snapshot', 'snapshotResponse'),
  group('Reads', 'readIndex', 'readIndexResponse'),
  group('Clients', 'request', 'response'),
  group('Model', 'question', 'advice'),
] as const;
