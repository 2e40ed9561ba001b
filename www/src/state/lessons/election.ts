/** The lesson on elections: timers, votes, terms, heartbeats, and going back in time. */
import {
  act,
  any,
  atLeast,
  BACK,
  candidate,
  exists,
  halfway,
  happened,
  inFlight,
  leader,
  leadersAtOnce,
  messageElement,
  onServer,
  PLAY,
  playUntil,
  selected,
  serverElement,
  voteNote,
  wentBack,
} from './conditions';
import type { FindServer, Lesson } from './lesson';

/** Finds the candidate, or the leader if the election is already over when the learner clicks. */
const firstToAsk: FindServer = (run) => candidate(run) ?? leader(run);

export const lesson: Lesson = {
  id: 'election',
  title: 'Electing a leader',
  opening: { scenario: 'lesson-three' },
  hidesClients: true,
  steps: [
    {
      title: 'The first timer',
      text: [
        'Three servers have just started, and none of them leads. Each ring is an **election timer**, set to a random time between 150 and 300 ms. Press Play: whose ring runs out first? That server gets a thick outline, and its ring starts again.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        { says: 'Play until a timer runs out', when: happened('pre-candidate'), highlight: [PLAY] },
      ],
      hint: 'There is nothing else to do. The timers run by themselves.',
    },
    {
      title: 'Asking first',
      text: [
        "n1's timer ran out first, and runs again. n1 first becomes a **pre-candidate**: before it starts an election, it asks the others whether they would vote for it. This **pre-vote** changes nothing, so a server with a bad connection can't disturb a healthy cluster.",
      ],
      source: 'Raft dissertation, section 9.6',
      goals: [
        {
          says: 'Click the server that asks',
          when: selected(firstToAsk),
          show: [{ select: firstToAsk }],
          highlight: [serverElement(firstToAsk)],
        },
        {
          says: 'Play until it starts an election, and asks for votes',
          when: any(halfway('voteRequest'), inFlight('voteResponse'), exists(leader)),
          highlight: [PLAY],
        },
      ],
      hint: 'Its label says "pre-candidate".',
    },
    {
      title: 'One vote per term',
      text: [
        'n1 has become a **candidate**: it has started term 1 and voted for itself. Each server votes once per term, and only for a candidate whose log is at least as new as its own.',
      ],
      source: 'Raft paper, sections 5.2 and 5.4.1',
      logs: true,
      note: voteNote,
      goals: [
        {
          says: 'Play until another server sends its vote',
          when: any(inFlight('voteResponse'), exists(leader)),
          highlight: [messageElement('voteRequest'), PLAY],
        },
        { says: 'Play until n1 leads', when: exists(leader), highlight: [PLAY] },
      ],
      hint: 'n1 needs two of three votes, and its own is one of them.',
    },
    {
      title: 'Heartbeats',
      text: [
        "n1 leads term 1. Every 50 ms it sends a **heartbeat**, which says what is committed. Each one resets the followers' timers. While heartbeats arrive, no follower starts an election.",
      ],
      source: 'Raft paper, section 5.2',
      endsOn: ['sent'],
      goals: [
        {
          says: 'Play until both others have heard from n1',
          when: atLeast(2, (node) => node.role === 'follower' && typeof node.leader === 'number'),
          highlight: [PLAY],
        },
        {
          says: 'Play until n1 sends a heartbeat',
          when: halfway('heartbeat'),
          slowWhile: inFlight('heartbeat'),
          highlight: [messageElement('heartbeat')],
        },
      ],
      hint: 'Watch the rings. They fill up whenever a heartbeat arrives.',
    },
    {
      title: 'Go back in time',
      text: [
        'The playground records every moment. Go back in time to look at the election again. If you change something in the past, a new **branch** of the run begins, and the old one stays.',
      ],
      goals: [
        {
          says: 'Go back in time',
          when: wentBack,
          show: [{ backTo: 'leader' }],
          highlight: [BACK],
        },
      ],
      hint: 'The ← key goes back by one event. You can also click the timeline.',
    },
    {
      title: 'Challenge: two leaders at once',
      text: [
        'Raft allows one leader per term. But an old leader may not know yet that it was replaced. Make two servers lead at the same moment.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Have two leaders at the same moment, in different terms',
          when: leadersAtOnce(2),
          missed: {
            when: happened('quorum-lost'),
            says: 'Nearly: the old leader has noticed that it is alone, just before another server was elected. Try again: isolate it, then choose Break something, All faults, Spread timers.',
          },
          // Spread the timers, because with random ones the old leader may step down before a new
          // one is elected.
          show: [
            playUntil(exists(leader)),
            onServer(leader, 'isolate'),
            act(() => ({ do: 'spread_timers' })),
          ],
          highlight: [serverElement(leader)],
        },
      ],
      hint: 'A crashed leader stops leading. An isolated one needs up to 300 ms to notice.',
      speed: 1 / 40,
    },
  ],
  close:
    'A term has at most one leader, because each server votes once per term and a leader needs a majority. An old leader may still believe that it leads, but it can commit nothing.',
};
