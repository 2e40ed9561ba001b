/** The lesson on sessions and request numbers: a request that is sent twice is applied once. */
import {
  all,
  CLIENT,
  dropMessage,
  entryElement,
  happened,
  happenedWhere,
  incremented,
  leader,
  leaderChanged,
  messageElement,
  not,
  onServer,
  PLAY,
  request,
  serverElement,
  stepUntil,
  valueRead,
} from './conditions';
import type { Condition, DemoStep, Lesson, RunState } from './lesson';

const increment: DemoStep = request(1, { do: 'increment', key: 'visits' });
const answered = (run: RunState): boolean => run.clients[0]?.current == null;
const answerInFlight = (run: RunState): boolean =>
  run.messages.some((message) => message.kind === 'response' && message.to === 'c1');
/** Holds during c1's first try, from its entry in the leader's log until the answer arrives. */
const answerIsNear: Condition = (run) => {
  const node = leader(run);
  const isOpen = node !== undefined && node.last > node.commit;
  return run.clients[0]?.attempts === 1 && (isOpen || answerInFlight(run));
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
  needsRequests: true,
  steps: [
    {
      title: 'The first visit',
      text: [
        'A visitor opens your site. Send `INCR visits` with client c1: it adds 1 to a counter.',
        'Before its first write, c1 opens a **session**, which gives each of its writes a number.',
      ],
      source: 'Raft dissertation, section 6.3',
      key: 'visits',
      goals: [
        {
          says: 'Send it, and play until the counter is 1',
          when: happenedWhere((facts) => facts.is === 'counted' && facts.value === 1),
          show: [increment],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click c1, choose INCRBY, enter `visits` and send. Then press Play.',
      speed: 1 / 30,
    },
    {
      title: 'The answer gets lost',
      text: [
        'Increment again. The cluster counts the visit, and the run pauses when the leader answers. Drop that answer before it reaches c1.',
      ],
      source: 'Raft dissertation, section 6.3',
      key: 'visits',
      goals: [
        {
          says: 'Send `INCR visits`, and play until the leader answers',
          when: answerInFlight,
          slowWhile: answerIsNear,
          show: [increment, stepUntil(answerInFlight)],
          highlight: [CLIENT],
        },
        {
          says: 'Click the answer, and drop it',
          when: all(happened('dropped'), not(answerInFlight), not(answered)),
          show: [dropMessage('response', 'c1')],
          highlight: [messageElement('response')],
        },
      ],
      hint: 'Click the marked message and choose Drop. Too late? Press Try again.',
      speed: 1 / 50,
    },
    {
      title: 'The client asks again',
      text: [
        "c1 can't know whether its write was applied. After 500 ms it sends the write again, with the same number, #2. The write gets a second entry, but the servers know that number: they skip the entry, and the leader sends the lost answer again.",
      ],
      source: 'Raft paper, section 8',
      logs: true,
      numbersWrites: true,
      key: 'visits',
      goals: [
        {
          says: 'Play until c1 sends the request again',
          when: happened('retries'),
          highlight: [PLAY],
        },
        {
          says: 'Play until a server recognizes it',
          when: happened('duplicate'),
          highlight: [PLAY],
        },
        {
          says: 'Play until c1 gets its answer',
          when: incremented,
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play. c1 does this by itself.',
      speed: 1 / 10,
    },
    {
      title: 'Check the count',
      text: [
        'The log now contains the same increment twice: both entries are marked. Send `GET visits` to check the count.',
      ],
      source: 'Raft dissertation, section 6.3',
      logs: true,
      key: 'visits',
      numbersWrites: true,
      marks: [incrementAt(-2), incrementAt(-1)],
      goals: [
        {
          says: 'Send `GET visits`, and play until c1 gets its answer',
          when: valueRead,
          show: [request(1, { do: 'get', key: 'visits' })],
          highlight: [CLIENT],
        },
        {
          asks: 'What would the counter show without request numbers?',
          choices: [
            {
              text: 'One too few',
              right: false,
              because: 'Only an answer was lost, not the increment.',
            },
            {
              text: 'One too many',
              right: true,
              because:
                'The log contains the increment twice, and only its number shows that it is the same one.',
            },
            {
              text: 'The same',
              right: false,
              because: 'Without the number, the repeated request is an increment like any other.',
            },
          ],
        },
      ],
      hint: 'Click c1, choose GET and enter `visits`.',
      speed: 1 / 30,
    },
    {
      title: 'Challenge: the new leader remembers',
      text: ['Make a new leader recognize a request that the old leader has already applied.'],
      source: 'Raft dissertation, section 6.3',
      key: 'visits',
      goals: [
        {
          says: 'Have a new leader recognize a repeated request',
          when: all(leaderChanged, happened('duplicate', leader)),
          slowWhile: answerIsNear,
          pauses: [
            {
              when: all(answerIsNear, answerInFlight),
              says: 'The leader has applied the write, and its answer is on the way. Act now.',
            },
          ],
          show: [
            increment,
            stepUntil(answerInFlight),
            dropMessage('response', 'c1'),
            onServer(leader, 'crash'),
          ],
          highlight: [serverElement(leader), messageElement('response')],
        },
        {
          says: 'Play until c1 gets its answer',
          when: incremented,
          highlight: [PLAY],
        },
      ],
      hint: 'Increment, drop the answer, and crash the leader before c1 asks again.',
      speed: 1 / 20,
    },
  ],
  close:
    'Clients must repeat a write when its answer is lost. A session numbers the writes, and every server remembers the answers. So each write counts once.',
};
