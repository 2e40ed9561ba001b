/** The lesson on sessions and request numbers: a request that is sent twice is applied once. */
import { hasKind } from '../../engine/event-kinds';
import {
  ANSWERED_EARLY,
  all,
  CLIENT,
  dropMessage,
  entryElement,
  firstOf,
  happened,
  happenedWhere,
  incremented,
  leader,
  leaderChanged,
  leaderDownOrIsolated,
  messageElement,
  not,
  onServer,
  PLAY,
  send,
  sent,
  serverElement,
  stepUntil,
  valueRead,
} from './conditions';
import type { Condition, DemoStep, FindControl, Lesson, Move, Remark, RunState } from './lesson';
import { THE_LEADER, toSend } from './moves';

const increment: DemoStep = send(1, 'INCR visits');
const answered = (run: RunState): boolean => run.clients[0]?.current == null;
const answerInFlight = (run: RunState): boolean =>
  run.messages.some((message) => message.kind === 'response' && message.to === 'c1');
/** Holds during c1's first try, from its entry in the leader's log until the answer arrives. */
const answerIsNear: Condition = (run) => {
  const node = leader(run);
  const isOpen = node !== undefined && node.last > node.commit;
  return run.clients[0]?.attempts === 1 && (isOpen || answerInFlight(run));
};
/** Holds if the leader has found a write to be a repeated one since it was elected. */
const recognizedAfterElection: Condition = (context) => {
  const elected = context.since.findLast((event) => hasKind(event, 'leader'));
  const since = context.since.filter(({ id }) => elected && id > elected.id);
  return happened('duplicate', leader)({ ...context, since });
};

const ONE_VISIT = toSend('INCR visits', 1);
const DROP_ANSWER: Move = {
  verbs: ['drop'],
  value: (action) =>
    action.do === 'drop' && typeof action.message === 'object' && action.message.to === 'c1',
};
const ANSWER_ARRIVED: Remark = {
  when: incremented,
  says: 'The answer has reached c1. Drop it before you play on.',
};

/** The answer to c1, and while its card is open the button Drop. */
const ANSWER: FindControl = (run) => {
  const { selected, messages } = run;
  const answer = messages.find(({ kind }) => kind === 'response');
  const isOpen = selected && 'message' in selected && selected.message === answer?.id;
  return isOpen ? '[data-fault="drop"]' : messageElement('response')(run);
};
/** The entry of an increment, counted from the end of the leader's log. */
const incrementAt = (index: number) =>
  entryElement((run) => {
    const entries = run.stage?.entries.filter(({ key }) => key?.name === 'visits');
    return entries?.at(index)?.index;
  });

export const lesson: Lesson = {
  id: 'exactly-once',
  title: 'Count every visit once',
  opening: { scenario: 'lesson-three', at: 500_000 },
  clients: 1,
  messages: ['request', 'response'],
  steps: [
    {
      title: 'The first visit',
      text: [
        'A visitor opens your site. Click c1, and send `INCR visits`, which adds 1 to a counter.',
        "c1 is the Raft paper's client, which a Redis client is not. It numbers its writes, and the logs show that number after #. The servers remember the numbers of each client, in its **session**.",
      ],
      source: 'Raft dissertation, section 6.3',
      logs: true,
      key: 'visits',
      numbersWrites: true,
      goals: [
        {
          says: 'Send it, and play until the counter is 1',
          result:
            'The leader has applied write #1, and has answered with the new count, 1. The followers apply it a moment later.',
          when: happenedWhere((facts) => facts.is === 'counted' && facts.value === 1),
          allows: [ONE_VISIT],
          show: [increment],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click c1, type `INCR visits` and press Enter. Then press Play.',
      speed: 1 / 30,
    },
    {
      title: 'The answer gets lost',
      text: ['Count a second visit. This time, make the answer get lost on its way to c1.'],
      source: 'Raft dissertation, section 6.3',
      key: 'visits',
      numbersWrites: true,
      goals: [
        {
          says: 'Send `INCR visits`, and play until the leader answers',
          result: 'The leader has counted the visit. Its answer is the framed message beside it.',
          when: all(sent('INCR visits', 1), not(incremented), answerInFlight),
          allows: [ONE_VISIT],
          missed: [ANSWER_ARRIVED],
          slowWhile: answerIsNear,
          show: [increment, stepUntil(answerInFlight)],
          highlight: [CLIENT],
        },
        {
          says: 'Click the answer, and drop it',
          result: 'The answer is gone. The leader has counted the visit, but c1 still waits.',
          when: all(happened('dropped'), not(answerInFlight), not(answered)),
          allows: [DROP_ANSWER],
          missed: [ANSWER_ARRIVED],
          show: [dropMessage('response', 'c1')],
          highlight: [ANSWER],
        },
      ],
      hint: 'Click the marked message and choose Drop. Too late? Press Try again.',
      speed: 1 / 50,
    },
    {
      title: 'The client asks again',
      text: [
        "c1 can't know whether its write was lost, or only the answer. So after 500 ms it has to try again.",
      ],
      source: 'Raft paper, section 8',
      logs: true,
      numbersWrites: true,
      key: 'visits',
      goals: [
        {
          says: 'Play until c1 sends the request again',
          result:
            'c1 sends the write again, with the same number. It tries another server, in case the leader has failed.',
          when: happened('retries'),
          highlight: [PLAY],
        },
        {
          says: 'Play until a server recognizes it',
          result:
            'That server has sent c1 back to the leader, where the write has got a second entry. But the session has that number already, so the entry changes nothing.',
          when: happened('duplicate'),
          highlight: [PLAY],
        },
        {
          says: 'Play until c1 gets its answer',
          result: 'The leader has remembered the lost answer, and c1 has it now.',
          when: incremented,
          missed: [ANSWERED_EARLY],
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play. c1 does this by itself.',
      speed: 1 / 10,
    },
    {
      title: 'Check the count',
      text: [
        'The two marked entries have the same number after #. Send `GET visits` to confirm the count.',
      ],
      source: 'Raft dissertation, section 6.3',
      logs: true,
      key: 'visits',
      numbersWrites: true,
      marks: [incrementAt(-2), incrementAt(-1)],
      goals: [
        {
          says: 'Send `GET visits`, and play until c1 gets its answer',
          result: 'The count is right: the two marked entries have added only one visit.',
          when: all(sent('GET visits', 1), valueRead(1, '2')),
          show: [send(1, 'GET visits')],
          highlight: [CLIENT],
        },
        {
          asks: 'Suppose that the request was lost, and not its answer. What happens to the repeated request?',
          choices: [
            {
              text: 'It is skipped',
              right: false,
              because: 'The servers have never seen its number, so it is new to them.',
            },
            {
              text: 'It is applied',
              right: true,
              because:
                'Its number is new to the servers. So a client with a session may try again.',
            },
            {
              text: 'It is refused with an error',
              right: false,
              because: 'To the servers, it is a request like any other.',
            },
          ],
        },
      ],
      hint: 'Click c1, type `GET visits` and press Enter. Then press Play.',
      speed: 1 / 30,
    },
    {
      title: 'Challenge: a new leader',
      text: [
        'Count a visit, drop its answer, and crash the leader. Will the next leader recognize the write when c1 sends it again?',
      ],
      source: 'Raft dissertation, section 6.3',
      logs: true,
      key: 'visits',
      numbersWrites: true,
      goals: [
        {
          says: 'Make c1 repeat a write to a new leader',
          result:
            "The old leader's answer was lost, and c1 has sent its write to the new one. That server has applied the same log, so it knows the number too.",
          when: all(leaderChanged, recognizedAfterElection),
          allows: [ONE_VISIT, DROP_ANSWER, { verbs: ['crash'], target: THE_LEADER }],
          missed: [
            { when: incremented, says: 'c1 has its answer, so it will not send that write again.' },
          ],
          slowWhile: answerIsNear,
          pauses: [
            {
              when: all(answerIsNear, answerInFlight),
              says: "The leader's answer is on its way. Click it and choose Drop. Then crash the leader.",
            },
          ],
          show: [
            increment,
            stepUntil(answerInFlight),
            dropMessage('response', 'c1'),
            onServer(leader, 'crash'),
          ],
          highlight: [
            firstOf(
              [
                [all(answerIsNear, answerInFlight), ANSWER],
                [leaderDownOrIsolated, CLIENT],
                [happened('dropped'), serverElement(leader)],
              ],
              CLIENT,
            ),
          ],
        },
        {
          says: 'Play until c1 gets its answer',
          result:
            'c1 has the answer that the old leader had given, and the visit has counted once.',
          when: incremented,
          missed: [ANSWERED_EARLY],
          highlight: [PLAY],
        },
      ],
      hint: 'Increment, drop the answer, and crash the leader before c1 asks again.',
      speed: 1 / 20,
    },
  ],
  close:
    "A session numbers the writes, and every server remembers the answers. So a repeated write counts once. That holds for the Raft paper's client. A Redis client has no session, so its retry can count twice.",
};
