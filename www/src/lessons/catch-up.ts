/** A follower crashes, comes back, and catches up: memory and disk. */
import type { NodeView } from '../core/core';
import {
  all,
  allCaughtUp,
  CLIENT,
  committedMore,
  downServer,
  exists,
  follower,
  happened,
  happenedWhere,
  LOGS,
  leader,
  leaderConnected,
  logElement,
  onServer,
  PLAY,
  playUntil,
  put,
  restart,
  selected,
  serverBehind,
  serverElement,
  stepUntil,
  storingFollower,
  voteNote,
  writeAcknowledged,
} from './conditions';
import type { Lesson, Note, RunState } from './lesson';

function nextNote({ id }: NodeView, run: RunState): Note | undefined {
  const known = leader(run)?.progress.find(({ node }) => node === id);
  return known && id !== leader(run)?.id ? { text: `next to send: ${known.next}` } : undefined;
}

export const lesson: Lesson = {
  id: 'catch-up',
  title: 'A follower catches up',
  opening: { scenario: 'lesson-three', at: 400_000 },
  steps: [
    {
      title: 'A follower goes down',
      text: [
        'Send `SET a 1` and wait for the answer. Then crash a follower. It will miss everything that happens next.',
      ],
      source: 'Raft paper, section 5.3',
      goals: [
        {
          says: 'Get a write acknowledged',
          when: writeAcknowledged,
          show: [put(1, 'a', '1')],
          highlight: [CLIENT],
        },
        {
          says: 'Crash a follower',
          when: all(exists(downServer), leaderConnected),
          show: [onServer(follower, 'crash')],
          highlight: [serverElement(follower)],
        },
      ],
      hint: 'Click a client and send `SET a 1`. Then click a follower and choose Crash.',
      speed: 1 / 30,
    },
    {
      title: 'What the disk keeps',
      text: [
        "The crash took the server's memory, and its cache with it. Its disk still has the term, its vote and its log. Write two more keys while it is down.",
      ],
      source: 'Raft paper, figure 2',
      logs: true,
      note: voteNote,
      goals: [
        {
          says: 'Commit two more entries',
          when: committedMore(2),
          show: [put(1, 'b', '2'), put(1, 'c', '3')],
          highlight: [CLIENT],
        },
      ],
      hint: 'The other two servers are a majority, so writes go on.',
      speed: 1 / 30,
    },
    {
      title: 'Restart',
      text: [
        'Restart the server. It reads its disk and continues in the term it remembers. If it forgot its vote, it could vote twice, and one term could get two leaders.',
      ],
      source: 'Raft paper, section 5.2 and figure 2',
      logs: true,
      endsOn: ['recovered'],
      note: voteNote,
      goals: [
        {
          says: 'Restart the server',
          when: happened('restarted'),
          show: [restart],
          highlight: [serverElement(downServer)],
        },
        {
          says: 'Click it to see what it found on its disk',
          when: selected(serverBehind),
          show: [{ select: serverBehind }],
          highlight: [serverElement(serverBehind)],
        },
      ],
      hint: 'Click it before you press Play. Its Recovery section lists what it found.',
    },
    {
      title: 'The follower rejects a message',
      text: [
        'The leader tracks which entry to send to each follower next, and names the entry before it. A follower that lacks that one rejects the message, and says where its log ends.',
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['append-rejected'],
      note: nextNote,
      goals: [
        {
          says: 'Play until the follower rejects a message',
          when: (run) => happened('append-rejected')(run) || allCaughtUp(run),
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play, and watch the answer of the restarted server.',
      speed: 1 / 100,
    },
    {
      title: 'Filling the gap',
      text: [
        'The leader goes back to the last entry that both have, and sends all after it. So logs that match at one entry match everywhere before it.',
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['applied'],
      goals: [
        {
          says: 'Play until all three servers are equal',
          when: allCaughtUp,
          highlight: [logElement(serverBehind), PLAY],
        },
      ],
      hint: 'Press Play and watch the shorter log grow.',
    },
    {
      title: 'Challenge: lose an entry, lose no write',
      text: [
        'Crash a server that has received an entry but not stored it. Then bring it back and get all three servers equal.',
      ],
      source: 'Raft paper, figure 2',
      logs: true,
      endsOn: ['applied'],
      goals: [
        {
          says: 'Crash a server before its disk has stored an entry',
          when: happenedWhere((facts) => facts.is === 'lost' && facts.bytes > 0),
          show: [
            put(1, 'd', '4'),
            stepUntil(exists(storingFollower)),
            onServer(storingFollower, 'crash'),
          ],
          highlight: [LOGS],
        },
        {
          says: 'Get all three servers running and equal',
          when: allCaughtUp,
          show: [playUntil(writeAcknowledged), restart],
          highlight: [serverElement(downServer)],
        },
      ],
      hint: 'Write a key, then step forward until a cell is dashed. Crash that server.',
    },
  ],
  close:
    'A crash takes everything that the disk had not stored. That is safe: a server reports an entry only after its disk has it.',
};
