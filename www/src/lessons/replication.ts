/** How a write is stored: leader's log, appends, disks, majority, answer. */
import {
  act,
  all,
  atLeast,
  CLIENT,
  entryElement,
  exists,
  follower,
  happened,
  inFlight,
  isolatedServer,
  leader,
  messageElement,
  OPEN_ENTRY,
  onServer,
  PLAY,
  put,
  serverElement,
  storingFollower,
  writeAcknowledged,
} from './conditions';
import type { Lesson } from './lesson';

const newEntry = entryElement((run) => leader(run)?.last);

export const lesson: Lesson = {
  id: 'replication',
  title: 'How a write is stored',
  opening: { scenario: 'lesson-write', at: 400_000 },
  steps: [
    {
      title: 'A write arrives',
      text: [
        'Client c1 wants to write a value. Click it, and send `SET fruit pear`. The leader adds your write to its **log** as a new entry.',
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['delivered'],
      marks: [OPEN_ENTRY],
      goals: [
        {
          says: 'Send the write',
          when: happened('asks'),
          show: [put(1, 'fruit', 'pear')],
          highlight: [CLIENT],
        },
        {
          says: 'Play until the leader has a new entry',
          when: exists(leader, (node) => node.last > node.commit),
          highlight: [PLAY],
        },
      ],
      hint: 'Click c1 and send `SET fruit pear`.',
    },
    {
      title: 'Copies',
      text: [
        "The leader sends the entry to both followers and writes it to its own disk at the same time. A dashed cell is an entry that a server's disk has not stored yet.",
      ],
      source: 'Raft paper, section 5.3; dissertation, section 10.2.1',
      logs: true,
      endsOn: ['appended'],
      marks: [newEntry],
      goals: [
        {
          says: 'Play until the leader sends the entry',
          when: inFlight('append'),
          highlight: [messageElement('append'), PLAY],
        },
        {
          says: 'Play until a follower has received it but not stored it',
          when: exists(storingFollower),
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play, and watch the marked cells in the logs.',
    },
    {
      title: 'Disk first',
      text: [
        'If a follower with a dashed cell lost power now, that entry would be gone. So it waits for its disk, and only then tells the leader that the entry is **stored**.',
      ],
      source: 'Raft paper, figure 2',
      logs: true,
      endsOn: ['sent'],
      marks: [newEntry],
      goals: [
        {
          says: 'Play until a follower answers "stored"',
          when: inFlight('appendResponse'),
          highlight: [PLAY],
        },
      ],
      hint: 'Click the message to read it.',
    },
    {
      title: 'Two of three',
      text: [
        'Once the leader knows that two of three servers have stored the entry, it is **committed**: every future leader will have it. The leader applies it to its cache and answers the client. Now the write is **acknowledged**.',
      ],
      source: 'Raft paper, sections 5.3 and 5.4',
      logs: true,
      marks: [newEntry],
      key: 'fruit',
      goals: [
        {
          says: 'Play until the leader commits the entry',
          when: happened('committed'),
          highlight: [PLAY],
        },
        {
          says: 'Play until the client gets its answer',
          when: writeAcknowledged,
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play. Why? lists which servers have stored the entry.',
      speed: 1 / 40,
    },
    {
      title: 'The followers find out',
      text: [
        "The followers have the entry but don't know yet that it is committed. The leader tells them in its next message. Then they apply it too, and all three caches are equal.",
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['applied'],
      marks: [newEntry],
      key: 'fruit',
      goals: [
        {
          says: 'Play until all three servers have applied the entry',
          when: atLeast(3, (node, run) => {
            const last = leader(run)?.last ?? -1;
            return node.commit === last && node.applied === last;
          }),
          highlight: [PLAY],
        },
      ],
      hint: 'The next heartbeat is at most 50 ms away.',
    },
    {
      title: 'Challenge: two copies are enough',
      text: ['Get a write acknowledged while one running server has never received it.'],
      source: 'Raft paper, section 5.3',
      logs: true,
      key: 'fruit',
      goals: [
        {
          says: 'Isolate a follower, then get a write acknowledged',
          when: all(writeAcknowledged, (context) =>
            context.nodes.some(
              (node) => node.status === 'up' && node.last < (leader(context)?.commit ?? 0),
            ),
          ),
          show: [
            onServer(follower, 'isolate'),
            act(() => ({ do: 'put', client: 1, key: 'fruit', value: 'plum' })),
          ],
          highlight: [(run) => (isolatedServer(run) ? CLIENT(run) : serverElement(follower)(run))],
        },
      ],
      hint: 'The leader needs one follower, not both. Isolate the other one and write again.',
    },
  ],
  close:
    'A write is safe once a majority has it on disk, and the client gets its answer only then. Slow servers catch up later.',
};
