/** A server restarts with a snapshot of another cluster. */
import {
  act,
  all,
  downServer,
  exists,
  happened,
  happenedWhere,
  leader,
  logElement,
  onServer,
  PLAY,
  playUntil,
  put,
  restart,
  SECOND_CLIENT,
  selected,
  server,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { FindElement, FindServer, Lesson } from './lesson';

const third = server(3);
/** A voter with a new incarnation: it had lost its data, and the entry that restores its vote is committed. */
const renewedVoter: FindServer = (run) =>
  run.nodes.find(
    ({ status, incarnation, standing, membership }) =>
      status === 'up' && incarnation > 1 && standing === 'voter' && membership.committed,
  );

const itsLog = logElement(third);
const NEXT: FindElement = (run) => (run.playing ? undefined : '[data-recovery-next]');

export const lesson: Lesson = {
  id: 'another-life',
  title: 'The snapshot from the future',
  opening: { scenario: 'another-life-believed', at: 8_450_000 },
  steps: [
    {
      title: 'Index 1119',
      text: [
        'n3 has just taken a snapshot that covers 1119 entries: the long bar in its row of the logs. Now it loses power.',
      ],
      logs: true,
      source: 'Raft paper, section 7',
      goals: [
        {
          says: 'Click n3',
          when: selected(third),
          show: [{ select: third }],
          highlight: [serverElement(third)],
        },
        {
          says: 'Play until n3 loses power',
          when: happened('crashed', third),
          highlight: [itsLog, PLAY],
        },
      ],
      hint: 'Click n3, then press Play.',
      speed: 1 / 50,
    },
    {
      title: 'A new cluster',
      text: [
        'While n3 is down, an operator wipes the other two servers and starts a new cluster. Clients write new keys. The new log reaches index 287.',
        'n3 still has the snapshot of the old cluster on its disk. It is drawn hatched.',
      ],
      logs: true,
      source: 'Raft paper, section 7',
      goals: [
        {
          says: 'Play until the new cluster starts',
          when: happened('recreated'),
          highlight: [itsLog, PLAY],
        },
        {
          says: 'Play until its log reaches index 287',
          when: exists(leader, (node) => node.commit >= 287),
          highlight: [logElement(leader), PLAY],
        },
      ],
      endsOn: ['committed'],
      hint: 'Press Play. This takes about two simulated seconds.',
      speed: 1 / 2,
    },
    {
      title: 'n3 comes back',
      text: [
        'n3 starts with its old disk and trusts the snapshot it finds. It believes that it has applied everything up to index 1119. So it skips every entry of the new cluster.',
      ],
      logs: true,
      source: 'Raft paper, figure 2 (lastApplied)',
      goals: [
        {
          says: 'Play until n3 is running again',
          when: happened('restarted', third),
          highlight: [PLAY],
        },
        {
          says: 'Go through its steps until n3 has skipped entry 287',
          when: exists(
            third,
            (node) => Math.min(node.commit, node.durable) >= 287 && node.applied > node.commit,
          ),
          highlight: [NEXT],
        },
      ],
      hint: 'Press Next in the steps of n3, or the right arrow key. Watch its row in the logs.',
      speed: 1 / 5,
    },
    {
      title: 'No error, no data',
      text: [
        'n3 follows the leader, stores entries and votes. It reports no error. Now send `GET new-1-2` to n3: the other two servers have this key.',
      ],
      logs: true,
      source: 'Raft paper, section 8',
      goals: [
        {
          says: 'Get the answer nil from n3',
          when: happenedWhere((facts) => facts.is === 'found' && facts.value === undefined),
          show: [act(() => ({ do: 'get', client: 2, key: 'new-1-2', node: 3 }))],
          highlight: [SECOND_CLIENT],
        },
        {
          says: 'Play until n3 raises an alert',
          when: exists(third, (node) =>
            node.alerts.some((alert) => alert.name === 'apply-stalled'),
          ),
          highlight: [serverElement(third)],
        },
        {
          asks: 'What should n3 have checked when it started?',
          choices: [
            {
              text: "The snapshot's checksum",
              right: false,
              because: 'The checksum is right. The snapshot is intact, byte for byte.',
            },
            {
              text: 'Which cluster the snapshot belongs to',
              right: true,
              because:
                'Every cluster counts from 1, so an index alone proves nothing. The file must name its cluster.',
            },
            {
              text: 'Whether 1119 is too high',
              right: false,
              because: "A server that was away can't know how far the others are.",
            },
          ],
        },
      ],
      endsOn: ['alert'],
      hint: 'Click c2, choose GET, enter `new-1-2`, and pick n3 as the server to ask.',
      speed: 1 / 5,
    },
    {
      title: 'The same story, fixed',
      text: [
        'Now every file and every message names its cluster. n3 sees that its data belongs to another one and sets it aside, without deleting anything. It votes again only after it has caught up.',
      ],
      logs: true,
      source: 'docs/reference/recovery.md',
      open: { scenario: 'another-life', at: 12_450_000 },
      goals: [
        {
          says: 'Play until n3 restarts and checks its disk',
          when: happened('set-aside', third),
          highlight: [itsLog, PLAY],
        },
        {
          says: 'Go through its steps until n3 has caught up and can vote',
          when: exists(renewedVoter),
          highlight: [NEXT],
        },
      ],
      hint: 'Press Next in the steps of n3, or the right arrow key. Back shows a step again.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: do it yourself',
      text: [
        'Bring a server back with data from an old cluster, and watch it recover. Crash n3, start a new cluster without it, then restart it.',
      ],
      logs: true,
      source: 'docs/reference/recovery.md',
      open: { scenario: 'lesson-three', at: 600_000 },
      goals: [
        {
          says: 'Start a new cluster while a server is down',
          when: all(happened('recreated'), exists(downServer)),
          show: [
            put(1, 'old', 'life'),
            playUntil(writeAcknowledged),
            onServer(third, 'crash'),
            act(() => ({ do: 'recreate_cluster', except: [3] })),
          ],
          highlight: [serverElement(third)],
        },
        {
          says: 'Restart the server, so that it checks its disk',
          when: happened('set-aside'),
          show: [
            playUntil(exists(leader)),
            put(2, 'new', 'life'),
            playUntil(writeAcknowledged),
            restart,
          ],
        },
        {
          says: 'Go through its steps until it can vote again',
          when: exists(renewedVoter),
          highlight: [NEXT],
        },
      ],
      hint: 'Write a key first, so that n3 has data. "New cluster without n3" is in n3\'s Disk section.',
      speed: 1 / 20,
    },
  ],
  close:
    'An index says nothing without its cluster. So every file names its cluster, and a server sets aside what is not its own.',
};
