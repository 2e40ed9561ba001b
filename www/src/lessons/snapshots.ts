/** Snapshots, and a follower that needs one because the log no longer has its next entry. */

import type { NodeView } from '../core/core';
import { hasKind } from '../core/event-kinds';
import {
  act,
  all,
  allCaughtUp,
  downServer,
  exists,
  follower,
  happened,
  leader,
  leaderConnected,
  onServer,
  PLAY,
  playUntil,
  restart,
  SECOND_CLIENT,
  serverElement,
  stepUntil,
} from './conditions';
import type { DemoStep, FindElement, FindServer, Lesson, Note, RunState } from './lesson';

const writes = (count: number): DemoStep =>
  act(() => ({
    do: 'workload',
    client: 2,
    for: `${count * 20}ms`,
    rate: 50,
    keys: 400,
    distribution: 'uniform',
    reads_percent: 0,
  }));

/** A server that has received a part of a snapshot. */
const receiver: FindServer = (run) => {
  const part = leader(run)?.progress.find(
    (known) => known.state === 'snapshot' && (known.snapshot?.acknowledged ?? 0) > 0,
  );
  return run.nodes.find((node) => node.id === part?.node && node.status === 'up');
};

/** The leader has dropped the next entry that the server that is down needs. */
const entryDropped = (node: NodeView, run: RunState): boolean => {
  const down = downServer(run);
  const known = node.progress.find((progress) => progress.node === down?.id);
  return known !== undefined && node.first > known.matched + 1;
};

/** Where the leader's log begins, and the next entry of a server that is down or needs an earlier one. */
function gapNote(node: NodeView, run: RunState): Note | undefined {
  const leads = leader(run);
  if (node.id === leads?.id) return { text: `log starts at ${node.first}` };
  const behind = node.status !== 'up' || node.last + 1 < (leads?.first ?? 0);
  return behind ? { text: `needs entry ${node.last + 1}` } : undefined;
}

const leadersSnapshot: FindElement = (run) => {
  const node = leader(run);
  return node && `[data-log="${node.id}"] [data-snapshot]`;
};

export const lesson: Lesson = {
  id: 'snapshots',
  title: 'A snapshot replaces the log',
  opening: { scenario: 'lesson-compaction', at: 450_000 },
  steps: [
    {
      title: 'The log gets shorter',
      text: [
        'Twelve writes are about to arrive. After 20 entries, a server takes a **snapshot** of its cache and drops the entries it covers, except the last four. Write a few more keys and watch.',
      ],
      source: 'Raft paper, section 7',
      logs: true,
      endsOn: ['compacted'],
      note: gapNote,
      marks: [leadersSnapshot],
      goals: [
        {
          says: 'Play until a server drops entries',
          when: happened('compacted'),
          show: [writes(24)],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'Start a workload with a client to get to 20 entries quickly. Or click a server and choose Take snapshot, under More.',
      speed: 1 / 10,
    },
    {
      title: 'Too far behind',
      text: [
        'Crash a follower. Then write about 30 more keys, until the leader has dropped the entry that the follower needs next.',
      ],
      source: 'Raft paper, section 7',
      logs: true,
      endsOn: ['compacted'],
      note: gapNote,
      goals: [
        {
          says: 'Crash a follower',
          when: all(exists(downServer), leaderConnected),
          show: [onServer(follower, 'crash')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Write until the leader no longer has its next entry',
          when: exists(leader, entryDropped),
          show: [writes(40)],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'A workload writes 30 keys in a moment. Show me starts one for you.',
      speed: 1 / 10,
    },
    {
      title: 'A snapshot instead of entries',
      text: [
        'Restart the follower. The leader looks for the entry that it needs next, but that entry is gone. So the leader sends its snapshot, in pieces of 256 bytes.',
      ],
      source: 'Raft paper, section 7 and figure 13',
      logs: true,
      endsOn: ['snapshot-sent'],
      note: gapNote,
      marks: [leadersSnapshot],
      goals: [
        {
          says: 'Restart the follower',
          when: happened('restarted'),
          show: [restart],
          highlight: [serverElement(downServer)],
        },
        {
          says: 'Play until the leader sends its snapshot',
          when: happened('snapshot-sent'),
          highlight: [PLAY],
        },
      ],
      hint: 'Click the crashed server and choose Restart.',
      speed: 1 / 40,
    },
    {
      title: 'All or nothing',
      text: [
        'The follower keeps its old state while the pieces arrive. The snapshot takes over only when it is complete, its checksum matches, and the disk has stored it.',
      ],
      source: 'Raft paper, figure 13',
      logs: true,
      endsOn: ['snapshot-installed'],
      note: gapNote,
      goals: [
        {
          says: 'Play until the snapshot is installed',
          when: happened('snapshot-installed'),
          highlight: [serverElement(receiver), PLAY],
        },
        { says: 'Play until all three servers are equal', when: allCaughtUp, highlight: [PLAY] },
      ],
      hint: 'Click the leader and open Other servers to see how many bytes the follower has received.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: half a snapshot',
      text: [
        'Crash a server while it is receiving a snapshot. Then get all three servers equal again.',
      ],
      source: 'Raft paper, figure 13',
      logs: true,
      endsOn: ['snapshot-installed'],
      note: gapNote,
      goals: [
        {
          says: 'Crash a server that has received part of a snapshot',
          when: (context) => {
            const was = receiver(context.before);
            const half = context.since.some((event) => hasKind(event, 'snapshot-received'));
            const whole = context.since.some((event) => hasKind(event, 'snapshot-installed'));
            const down = downServer(context);
            return (
              down !== undefined && ((was !== undefined && was.id === down.id) || half) && !whole
            );
          },
          show: [
            onServer(follower, 'crash'),
            writes(40),
            playUntil(exists(leader, entryDropped)),
            restart,
            stepUntil(exists(receiver)),
            onServer(receiver, 'crash'),
          ],
          highlight: [serverElement(receiver)],
        },
        {
          says: 'Get all three servers running and equal',
          when: allCaughtUp,
          show: [restart],
          highlight: [serverElement(downServer)],
        },
      ],
      hint: 'Crash a follower, write 30 keys and restart it. Step forward until pieces have arrived, then crash it again.',
      speed: 1 / 20,
    },
  ],
  close:
    'A snapshot replaces the entries that it covers. It keeps logs short and brings any server up to date, however far behind it is.',
};
