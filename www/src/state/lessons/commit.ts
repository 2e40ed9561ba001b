/** The lesson on majorities: how many servers can fail, and what happens when too many do. */
import { serverNames } from '../../drawing/membership';
import {
  ANSWERED_EARLY,
  all,
  allConnected,
  BREAK,
  CLIENT,
  clientWaits,
  downOrIsolated,
  downServer,
  exists,
  firstOf,
  follower,
  happened,
  heal,
  isIsolated,
  isWriteRequest,
  LEADER_OUT,
  leader,
  leaderConnected,
  leaderDownOrIsolated,
  not,
  OPEN_ENTRY,
  onServer,
  PLAY,
  restart,
  send,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { Condition, Lesson, RunState } from './lesson';
import { A_FOLLOWER, HEALING, ONE_WRITE } from './moves';

/** Holds if a server has all pre-votes that the remaining servers can give, which is too few. */
const tooFewVotes: Condition = (run) => {
  const remaining = run.nodes.filter(({ id, status }) => status === 'up' && !isIsolated(run, id));
  return remaining.some(
    ({ role, votes }) =>
      role === 'preCandidate' &&
      votes?.granted.length === remaining.length &&
      remaining.length < votes.needed,
  );
};

/** Says how to bring back the servers that are out. */
function howToRepair(run: RunState): string {
  const heal = 'choose Heal network, under Break something';
  const down = run.nodes.filter(({ status }) => status !== 'up').map(({ id }) => id);
  return down.length > 0 ? `Now ${heal}, and restart ${serverNames(down)}.` : `Now ${heal}.`;
}

export const lesson: Lesson = {
  id: 'commit',
  title: 'How many servers can fail?',
  opening: { scenario: 'lesson-five', at: 600_000 },
  clients: 1,
  messages: ['request'],
  steps: [
    {
      title: 'Two servers down',
      text: [
        'This cluster has five servers, so a majority is three. Click a follower and crash it, or **isolate** it, which cuts all its links. Do that twice. Then click c1 to send a write.',
      ],
      source: 'Raft paper, section 5.3',
      goals: [
        {
          says: 'Crash or isolate two followers',
          result: 'Two servers are out. The other three still reach each other.',
          when: all(downOrIsolated(2), leaderConnected),
          allows: [{ verbs: ['crash', 'isolate'], target: A_FOLLOWER, count: 2 }],
          show: [onServer(follower, 'crash'), onServer(follower, 'crash')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Send a write, and play until the client gets its OK',
          result:
            'Three of five servers have stored the write, so the leader has committed it and said OK. The followers apply it a moment later.',
          when: writeAcknowledged,
          allows: [ONE_WRITE],
          show: [send(1, 'SET lamp lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click a follower and choose Crash. Then click c1, send `SET lamp lit` and press Play.',
      speed: 1 / 20,
    },
    {
      title: 'A third server fails',
      text: ['Isolate one more follower, and write again.'],
      source: 'Raft dissertation, section 6.2',
      logs: true,
      marks: [OPEN_ENTRY],
      goals: [
        {
          says: 'Isolate a third server, but not the leader',
          result: 'The leader reaches only one follower now. Two of five servers are no majority.',
          when: all(downOrIsolated(3), leaderConnected),
          allows: [{ verbs: ['isolate'], target: A_FOLLOWER }],
          missed: [LEADER_OUT],
          show: [onServer(follower, 'isolate')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Send a write',
          result: 'The write is on its way to the leader.',
          when: all(({ since }) => since.some(isWriteRequest), leaderConnected),
          allows: [ONE_WRITE],
          missed: [
            {
              when: not(leaderConnected),
              says: 'The leader has stepped down before your write. Send it before you press Play.',
            },
          ],
          show: [send(1, 'SET lamp out')],
          highlight: [CLIENT],
        },
        {
          says: 'Play, and watch the leader',
          result:
            'Two copies of five commit nothing, so the client has no answer. After 300 ms without a majority, the leader **steps down**: it becomes a follower. An isolated server hears no leader, and asks who would vote for it: it is a **pre-candidate**.',
          when: all(happened('quorum-lost'), clientWaits),
          highlight: [PLAY],
        },
      ],
      hint: 'Send the write before you press Play. The client gets no answer this time, and that is the point.',
      speed: 1 / 20,
    },
    {
      title: 'Without a leader',
      text: [
        'Can the servers elect another leader? A pre-candidate asks which servers would vote for it. Its dots count them, and it needs three.',
      ],
      source: 'Raft paper, section 2',
      logs: true,
      goals: [
        {
          says: 'Play until a connected server has asked for votes',
          result: (run) =>
            `No server finds more than two votes, so no election begins, and the client keeps trying. ${howToRepair(run)}`,
          when: all(tooFewVotes, clientWaits),
          highlight: [PLAY],
        },
        {
          says: 'Get all five servers running and connected',
          result: 'All five servers are back, and each has kept its log.',
          when: all(allConnected, clientWaits),
          allows: [HEALING, { verbs: ['restart'], count: 'any' }],
          missed: [ANSWERED_EARLY],
          show: [heal, restart, restart, restart],
          highlight: [(run) => (run.cuts.length > 0 ? BREAK(run) : serverElement(downServer)(run))],
        },
      ],
      hint: 'Play first. Then choose Break something, Heal network. If a server is down, click it and choose Restart.',
      speed: 1 / 20,
    },
    {
      title: 'The client keeps asking',
      text: [
        'Your client sends its write again until it gets an answer. It numbers its writes, and the logs now show that number after #. A repeated write keeps its number.',
      ],
      source: 'Raft paper, section 8',
      logs: true,
      numbersWrites: true,
      goals: [
        {
          says: 'Play until a leader is elected',
          result: 'A majority can vote again, so there is a leader, in a new term.',
          when: exists(leader),
          highlight: [PLAY],
        },
        {
          says: 'Play until the client gets its OK',
          result:
            'The write is committed at last. If two entries have the same number after #, the servers apply only the first.',
          when: writeAcknowledged,
          missed: [ANSWERED_EARLY],
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play. The client tries one server after the other.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: lose two, leader included',
      text: [
        'Crash or isolate two servers, one of them the leader. Get an OK for a write before either comes back.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Crash or isolate two servers, the leader among them',
          result: 'The leader is out, and one follower too. Three servers remain.',
          when: all(downOrIsolated(2), leaderDownOrIsolated),
          allows: 'anything',
          missed: [{ when: downOrIsolated(2), says: 'Two servers are out, but not the leader.' }],
          show: [onServer(leader, 'crash'), onServer(follower, 'crash')],
          highlight: [
            firstOf([[leaderDownOrIsolated, serverElement(follower)]], serverElement(leader)),
          ],
        },
        {
          says: 'Send a write, and play until the client gets its OK',
          result: 'The other three have a new leader, and the write is committed.',
          when: all(downOrIsolated(2), leaderConnected, writeAcknowledged),
          allows: [ONE_WRITE],
          show: [send(1, 'SET lamp "lit again"')],
          highlight: [CLIENT],
        },
      ],
      hint: 'The other three can elect a new leader. Give them time.',
      speed: 1 / 20,
    },
  ],
  close:
    'Any two majorities of five share a server, so no committed write is forgotten. Two of five can fail. A third would stop all writes.',
};
