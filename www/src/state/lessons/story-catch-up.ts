/** The short lesson "Your turn" after the story "A follower catches up". */

import type { NodeView } from '../../engine/core';
import {
  act,
  all,
  allCaughtUp,
  CLIENT,
  clientWaits,
  did,
  downServer,
  exists,
  firstOf,
  follower,
  happened,
  happenedWhere,
  inFlight,
  leader,
  not,
  onServer,
  PLAY,
  playUntil,
  restart,
  SECOND_CLIENT,
  send,
  serverElement,
  stepUntil,
  storingFollower,
  voteNote,
} from './conditions';
import type { DemoStep, FindControl, FindServer, Lesson, Note, RunState } from './lesson';
import { A_FOLLOWER, ANY_WRITES, ONE_RESTART, THE_CRASHED_SERVER } from './moves';

/** A server that is down, and once there is none, Play. */
const RESTART: FindControl = (run) => serverElement(downServer)(run) ?? PLAY(run);

const manyWrites: DemoStep = act(() => ({ do: 'write', client: 2, keys: 20, prefix: 'new-' }));

/** A server that has received a part of a snapshot. */
const receiver: FindServer = (run) => {
  const part = leader(run)?.progress.find(
    (progress) => progress.state === 'snapshot' && (progress.snapshot?.acknowledged ?? 0) > 0,
  );
  return run.nodes.find((node) => node.id === part?.node && node.status === 'up');
};

/** Tells whether the leader `node` has dropped the next entry that the crashed server needs. */
const entryDropped = (node: NodeView, run: RunState): boolean => {
  const down = downServer(run);
  const downProgress = node.progress.find((progress) => progress.node === down?.id);
  return downProgress !== undefined && node.first > downProgress.matched + 1;
};

/**
 * Says where the leader's log begins, and the next entry of a server that is down or needs an
 * earlier one.
 */
function gapNote(node: NodeView, run: RunState): Note | undefined {
  const currentLeader = leader(run);
  if (node.id === currentLeader?.id) return { text: `log starts at ${node.first}` };
  const behind = node.status !== 'up' || node.last + 1 < (currentLeader?.first ?? 0);
  return behind ? { text: `needs entry ${node.last + 1}` } : undefined;
}

export const lesson: Lesson = {
  id: 'story-catch-up',
  title: 'Your turn',
  opening: { scenario: 'lesson-three', at: 400_000 },
  steps: [
    {
      title: 'Lose an entry, lose no write',
      text: [
        'A crash leaves only what the disk has stored: the term, the vote and the log. Crash a server while its newest entry is still dashed, which means not stored. Then bring it back.',
      ],
      source: 'Raft paper, figure 2',
      logs: true,
      endsOn: ['applied'],
      note: voteNote,
      goals: [
        {
          says: 'Crash a server before its disk has stored an entry',
          when: happenedWhere((facts) => facts.is === 'lost' && facts.bytes > 0),
          allows: [ANY_WRITES, { verbs: ['crash'] }],
          missed: [{ when: exists(downServer), says: 'That disk had stored all of its entries.' }],
          slowWhile: inFlight('append'),
          pauses: [
            {
              when: exists(storingFollower),
              says: "A follower's newest entry is dashed. Crash that server now.",
              move: onServer(storingFollower, 'crash'),
            },
          ],
          show: [
            send(1, 'SET d 4'),
            stepUntil(exists(storingFollower)),
            onServer(storingFollower, 'crash'),
          ],
          highlight: [CLIENT],
        },
        {
          says: 'Get all three servers running and equal',
          when: allCaughtUp,
          allows: [ONE_RESTART],
          show: [playUntil(not(clientWaits)), restart],
          highlight: [RESTART],
        },
      ],
      hint: 'Write a key, and play. The run pauses when a cell is dashed. Crash that server.',
    },
    {
      title: 'Half a snapshot',
      text: [
        'These servers take a snapshot after 20 entries, and send it in pieces. A follower uses it only when it is complete and its checksum matches. Crash one before that.',
      ],
      open: { scenario: 'lesson-compaction', at: 900_000 },
      source: 'Raft paper, figure 13',
      logs: true,
      endsOn: ['snapshot-installed'],
      note: gapNote,
      goals: [
        {
          says: 'Crash a follower, and write until the leader drops the entry that it needs',
          when: exists(leader, entryDropped),
          show: [onServer(follower, 'crash'), manyWrites],
          allows: [{ verbs: ['crash'], target: A_FOLLOWER }, ANY_WRITES],
          highlight: [firstOf([[exists(downServer), SECOND_CLIENT]], serverElement(follower))],
        },
        {
          says: 'Restart it, and crash it when it has a part of the snapshot',
          when: all(
            exists(downServer),
            happened('snapshot-received'),
            not(happened('snapshot-installed')),
          ),
          allows: [ONE_RESTART, { verbs: ['crash'], target: THE_CRASHED_SERVER }],
          missed: [
            { when: happened('snapshot-installed'), says: 'It has got the whole snapshot.' },
            {
              when: all(did('crash'), exists(downServer)),
              says: 'It had no part of the snapshot yet. Play until the run pauses.',
            },
          ],
          pauses: [
            {
              when: exists(receiver),
              says: 'It has a part of the snapshot. Crash it now.',
              move: onServer(receiver, 'crash'),
            },
          ],
          show: [restart, stepUntil(exists(receiver)), onServer(receiver, 'crash')],
          highlight: [RESTART],
        },
        {
          says: 'Get all three servers running and equal',
          when: allCaughtUp,
          allows: [ONE_RESTART],
          show: [restart],
          highlight: [RESTART],
        },
      ],
      hint: 'Click c2, and choose Write 20 keys. After the restart, play: the run pauses when a piece has arrived.',
      speed: 1 / 20,
    },
  ],
  close:
    'A crash takes everything that the disk had not stored. That is safe: a server reports an entry or a snapshot only after its disk has it.',
};
