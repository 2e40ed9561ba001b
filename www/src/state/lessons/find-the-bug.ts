/**
 * The lesson Find the bug. Its servers have an injected bug, which the learner exposes and names.
 */
import {
  act,
  any,
  CLIENT,
  checkFailed,
  exists,
  isolatedServer,
  leader,
  oldLeader,
  onServer,
  PLAY,
  put,
  SECOND_CLIENT,
  STATUS,
  serverElement,
  valueRead,
  writeAcknowledged,
} from './conditions';
import type { Lesson } from './lesson';

export const lesson: Lesson = {
  id: 'mistake',
  title: 'Find the bug',
  opening: { scenario: 'lesson-something-is-wrong', at: 600_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Everything works',
      text: [
        'Send `SET door open`, and then `GET door`. Everything works. But these servers have one bug, and you are going to find it.',
      ],
      source: 'Raft dissertation, section 6.4',
      goals: [
        {
          says: 'Get a write acknowledged',
          when: writeAcknowledged,
          show: [put(1, 'door', 'open')],
          highlight: [CLIENT],
        },
        {
          says: 'Read the value back',
          when: valueRead,
          show: [act(() => ({ do: 'get', client: 1, key: 'door' }))],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click c1, send a SET, then a GET.',
      speed: 1 / 30,
    },
    {
      title: 'Make something fail',
      text: [
        'Most rules of Raft matter only when something fails. So isolate the leader, and play until two servers lead.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Isolate the leader',
          when: exists(isolatedServer, (node) => node.role === 'leader'),
          show: [onServer(leader, 'isolate')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Play until two servers lead, in two terms',
          when: exists(oldLeader),
          highlight: [PLAY],
        },
      ],
      hint: 'Click the leader and choose Isolate. Then press Play.',
      speed: 1 / 50,
    },
    {
      title: 'Change the value',
      text: [
        'The new leader can commit writes. Send `SET door closed` with client c2. From now on, every correct read returns `closed`.',
      ],
      source: 'Raft dissertation, section 6.4',
      goals: [
        {
          says: 'Get the new value acknowledged',
          when: writeAcknowledged,
          show: [put(2, 'door', 'closed')],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'Click c2, send `SET door closed`, then play until it gets its answer.',
      speed: 1 / 50,
    },
    {
      title: 'Challenge: catch it',
      text: ['Get a stale read: make c1 read `open`. Then say which bug these servers have.'],
      source: 'Raft dissertation, section 6.4',
      key: 'door',
      goals: [
        {
          says: 'Get a stale read, so that a check fails',
          when: any(checkFailed('Reads are fresh'), checkFailed('Linearizable')),
          show: [
            act((run) => {
              const node = oldLeader(run) ?? isolatedServer(run);
              return node && { do: 'get', client: 1, key: 'door', node: node.id };
            }),
          ],
          highlight: [STATUS, serverElement(oldLeader)],
        },
        {
          asks: 'Which bug is it?',
          choices: [
            {
              text: 'They vote twice in a term',
              right: (context) =>
                context.violations.some((violation) => violation.check === 'One vote per term'),
              because: 'Then one term could have two leaders. You saw two terms.',
            },
            {
              text: 'They commit entries of older terms by counting copies',
              right: (context) =>
                context.violations.some((violation) => violation.check === 'State Machine Safety'),
              because: 'Then a committed entry could disappear. None did.',
            },
            {
              text: 'A leader answers reads without checking that it still leads',
              right: (context) =>
                context.violations.some((violation) => violation.check === 'Reads are fresh'),
              because: 'It may have been replaced. It has to ask a majority first.',
            },
            {
              text: 'They report entries that their disks have not stored',
              right: (context) =>
                context.violations.some(
                  (violation) => violation.check === 'Acknowledged is committed',
                ),
              because: 'No server crashed, so no disk lost anything.',
            },
          ],
        },
      ],
      hint: 'Which server still has `open`? Read from it while it still believes that it leads.',
      speed: 1 / 50,
    },
  ],
  close:
    'Two leaders in two terms are allowed. An old leader that answers reads without asking a majority is not.',
};
