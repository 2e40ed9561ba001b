/** The lesson on majorities: how many servers can fail, and what happens when too many do. */
import {
  all,
  allConnected,
  any,
  BREAK,
  CLIENT,
  candidate,
  downOrIsolated,
  downServer,
  exists,
  follower,
  happened,
  heal,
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
import type { Lesson } from './lesson';

export const lesson: Lesson = {
  id: 'commit',
  title: 'How many servers can fail?',
  opening: { scenario: 'lesson-five', at: 600_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Two servers down',
      text: [
        'Crash or isolate two of the five servers, but not the leader. Then write something. The other three are still a majority.',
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
          says: 'Get a write acknowledged',
          when: writeAcknowledged,
          show: [put(1, 'lamp', 'lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click a follower and choose Crash. Then click a client and send a SET.',
      speed: 1 / 20,
    },
    {
      title: 'One too many',
      text: [
        'Isolate a third server and write again. The leader adds the entry to its log, but two copies of five are not a majority. After 300 ms without a majority, the leader **steps down**.',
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
        'The remaining servers ask for votes and never get three. So the cluster acknowledges no write and answers no read, because its answer could be wrong. Restart the crashed servers and heal the network.',
      ],
      source: 'Raft paper, section 2',
      goals: [
        {
          says: 'Play until a server asks for votes',
          when: any(exists(candidate), happened('pre-candidate')),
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
        'Your client is still waiting. It sends its request again and again, always with the same number, and counts its tries. The next leader will answer it. The number makes sure that the write happens only once.',
      ],
      source: 'Raft paper, section 8',
      goals: [
        { says: 'Play until a leader is elected', when: exists(leader), highlight: [PLAY] },
        {
          says: 'Play until the write is acknowledged',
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
        'Crash or isolate two servers, one of them the leader. Get a write acknowledged before either comes back.',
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
          says: 'Get a write acknowledged before either comes back',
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
    'Any two majorities of five share a server, so no acknowledged write is forgotten. With three servers down, the cluster waits.',
};
