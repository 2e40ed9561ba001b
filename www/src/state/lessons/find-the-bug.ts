/**
 * The lesson Find the bug. Its servers have an injected bug, which the learner exposes and names.
 */
import {
  acknowledged,
  all,
  any,
  CLIENT,
  checkFailed,
  exists,
  isolatedServer,
  leader,
  oldLeader,
  onServer,
  PLAY,
  readFrom,
  SECOND_CLIENT,
  send,
  sent,
  serverElement,
  valueRead,
} from './conditions';
import type { Lesson } from './lesson';
import { THE_LEADER, toSend } from './moves';

export const lesson: Lesson = {
  id: 'mistake',
  title: 'Find the bug',
  opening: { scenario: 'lesson-something-is-wrong', at: 600_000 },
  steps: [
    {
      title: 'Everything works',
      text: [
        'Send `SET door open`, and then `GET door`. Everything works. But these servers have one bug, and you are going to find it.',
      ],
      source: 'Raft dissertation, section 6.4',
      goals: [
        {
          says: 'Send the write, and play until the client gets its OK',
          when: acknowledged('SET door open'),
          allows: [toSend('SET door open')],
          show: [send(1, 'SET door open')],
          highlight: [CLIENT],
        },
        {
          says: 'Send the read, and play until the client gets the value',
          when: all(sent('GET door'), valueRead()),
          show: [send(1, 'GET door')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click c1, type `SET door open` and press Enter. Play, and then do the same with `GET door`.',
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
          when: exists(isolatedServer, ({ role }) => role === 'leader'),
          allows: [{ verbs: ['isolate'], target: THE_LEADER }],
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
          says: 'Send the write, and play until c2 gets its OK',
          when: acknowledged('SET door closed', 2),
          allows: [toSend('SET door closed', 2)],
          show: [send(2, 'SET door closed')],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'Click c2, send `SET door closed`, then play until it gets its answer.',
      speed: 1 / 50,
    },
    {
      title: 'Challenge: catch it',
      text: [
        'Make c1 read the old value, `open`. Reads must be **linearizable**: each sees every write that was done before it began. So a check will fail. Then say which bug these servers have.',
      ],
      source: 'Raft dissertation, section 6.4',
      key: 'door',
      goals: [
        {
          says: 'Read the old value, so that a check fails',
          when: any(checkFailed('Reads are fresh'), checkFailed('Linearizable')),
          show: [readFrom((run) => oldLeader(run) ?? isolatedServer(run), 'GET door')],
          highlight: [CLIENT],
        },
        {
          asks: 'Which bug is it?',
          choices: [
            {
              text: 'Servers vote twice, so two leaders answer reads in one term',
              right: false,
              because: 'The two leaders have different terms.',
            },
            {
              text: 'A follower answers reads from its own cache',
              right: false,
              because: 'The server that gave the old value was a leader.',
            },
            {
              text: 'A leader answers reads without asking a majority',
              right: true,
              because: 'It may have been replaced, and only a majority can tell it.',
            },
            {
              text: 'A leader says OK before a majority has the write',
              right: false,
              because: 'Two of three servers had stored the new value before c2 got its OK.',
            },
          ],
        },
      ],
      hint: 'Which server still has `open`? Type `GET door`, and pick that server to ask.',
      speed: 1 / 50,
    },
  ],
  close:
    'Two leaders in two terms are allowed. An old leader that answers reads without asking a majority is not.',
};
