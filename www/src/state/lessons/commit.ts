/** The lesson on majorities: how many servers can fail, and what happens when too many do. */
import {
  all,
  allConnected,
  BREAK,
  CLIENT,
  downOrIsolated,
  downServer,
  exists,
  follower,
  happened,
  heal,
  isIsolated,
  leader,
  leaderConnected,
  leaderDownOrIsolated,
  OPEN_ENTRY,
  onServer,
  PLAY,
  put,
  restart,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { Condition, Lesson } from './lesson';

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

export const lesson: Lesson = {
  id: 'commit',
  title: 'How many servers can fail?',
  opening: { scenario: 'lesson-five', at: 600_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Two servers down',
      text: [
        'Crash two of the five servers, but not the leader. Or **isolate** them, which cuts all their links. Then click a client to send a write. The other three are still a majority.',
        'Before its first write, a client opens a **session**, which gives each of its writes a number.',
      ],
      source: 'Raft paper, section 5.3',
      goals: [
        {
          says: 'Crash or isolate two followers',
          when: all(downOrIsolated(2), leaderConnected),
          show: [onServer(follower, 'crash'), onServer(follower, 'crash')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Send a write, and play until the client gets its OK',
          when: writeAcknowledged,
          show: [put(1, 'lamp', 'lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click a follower and choose Crash. Then click a client, send a SET and press Play.',
      speed: 1 / 20,
    },
    {
      title: 'One too many',
      text: [
        'Isolate a third server and write again. The leader adds the entry to its log, but two copies of five are not a majority. After 300 ms without a majority, the leader **steps down**: it becomes a follower.',
        'A server that hears no leader becomes a **pre-candidate**: it asks who would vote for it.',
      ],
      source: 'Raft dissertation, section 6.2',
      logs: true,
      endsOn: ['quorum-lost'],
      marks: [OPEN_ENTRY],
      goals: [
        {
          says: 'Isolate a third server, but not the leader',
          when: all(downOrIsolated(3), leaderConnected),
          show: [onServer(follower, 'isolate')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Send a write',
          when: happened('asks'),
          show: [put(1, 'lamp', 'out')],
          highlight: [CLIENT],
        },
        {
          says: 'Play until the leader steps down',
          when: happened('quorum-lost'),
          highlight: [PLAY],
        },
      ],
      hint: 'Send the write before you press Play. The client gets no answer this time, and that is the point.',
      speed: 1 / 20,
    },
    {
      title: 'No answer beats a wrong answer',
      text: [
        'With three servers out, no election succeeds. A pre-candidate needs three servers that would vote for it, and finds at most two. Without a leader, the client gets no answer.',
        'Watch one such try. Then restart the crashed servers and heal the network.',
      ],
      source: 'Raft paper, section 2',
      goals: [
        {
          says: 'Play until a server finds too few votes',
          when: tooFewVotes,
          missed: {
            when: exists(leader),
            says: 'A majority is back too early, and has elected a leader. Try again, and play first.',
          },
          highlight: [PLAY],
        },
        {
          says: 'Get all five servers running and connected',
          when: allConnected,
          show: [heal, restart, restart, restart],
          highlight: [(run) => (run.cuts.length > 0 ? BREAK(run) : serverElement(downServer)(run))],
        },
      ],
      hint: 'Choose Break something, then Heal network. Click a crashed server and choose Restart.',
      speed: 1 / 20,
    },
    {
      title: 'The client keeps asking',
      text: [
        'Your client sends its write again until it gets an answer. A client numbers its writes, and a repeated write keeps its number. The logs show it after #.',
        'So the write may get a second entry. The servers see the same number, skip that entry, and apply the write only once.',
      ],
      source: 'Raft paper, section 8',
      logs: true,
      numbersWrites: true,
      goals: [
        { says: 'Play until a leader is elected', when: exists(leader), highlight: [PLAY] },
        {
          says: 'Play until the client gets its OK',
          when: writeAcknowledged,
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
          when: all(downOrIsolated(2), leaderDownOrIsolated),
          show: [onServer(leader, 'crash'), onServer(follower, 'crash')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Send a write, and play until the client gets its OK',
          when: all(downOrIsolated(2), writeAcknowledged),
          show: [put(1, 'lamp', 'lit again')],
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
