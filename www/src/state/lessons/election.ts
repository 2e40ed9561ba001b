/** The lesson on elections: timers, votes, terms, heartbeats, and going back in time. */
import {
  act,
  all,
  any,
  atLeast,
  BACK,
  exists,
  halfway,
  happened,
  inFlight,
  leader,
  leadersAtOnce,
  messageElement,
  not,
  onServer,
  PLAY,
  playUntil,
  server,
  serverElement,
  voteNote,
  wentBack,
} from './conditions';
import type { Condition, Lesson, Remark } from './lesson';

const n1Leads = exists(leader, ({ id }) => id === 1);
const anotherAsks: Condition = ({ nodes }) =>
  nodes.some(({ id, role }) => id !== 1 && role !== 'follower');
/** With other settings, the timers run out in another order. */
const ANOTHER_IS_FIRST: Remark = {
  when: anotherAsks,
  says: "In this run, another server's timer has run out before that of n1.",
};

export const lesson: Lesson = {
  id: 'election',
  title: 'Electing a leader',
  opening: { scenario: 'lesson-three' },
  clients: 0,
  hidesCaches: true,
  messages: ['preVoteRequest', 'preVoteResponse', 'voteRequest', 'voteResponse', 'heartbeat'],
  steps: [
    {
      title: 'The first timer',
      text: [
        'Three servers have just started, and none of them leads. Each ring is an **election timer**, set to a random time between 150 and 300 ms. Press Play.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Play until a timer runs out',
          result:
            "n1's timer has run out first, and starts again. n1 asks the others whether they would vote for it. This question is a **pre-vote**, and n1 is a **pre-candidate**.",
          when: all(happened('pre-candidate', server(1)), not(anotherAsks)),
          missed: [ANOTHER_IS_FIRST],
          highlight: [PLAY],
        },
      ],
      hint: 'There is nothing else to do. The timers run by themselves.',
    },
    {
      title: 'Asking first',
      text: [
        'An election starts a new term, which makes any leader step down. A pre-vote starts none, so a server with a bad connection can ask without harm. The dots in n1 count the votes for it, its own included.',
      ],
      source: 'Raft dissertation, section 9.6',
      goals: [
        {
          says: 'Play until another server answers',
          result: 'The others know no leader either, so they give n1 their pre-votes.',
          when: any(halfway('preVoteResponse'), inFlight('voteRequest'), n1Leads),
          highlight: [PLAY],
        },
        {
          says: 'Play until n1 starts an election, and asks for votes',
          result:
            'A majority would vote for n1. So it becomes a **candidate**: it starts term 1, votes for itself, and asks for real votes.',
          when: any(halfway('voteRequest'), inFlight('voteResponse'), n1Leads),
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play. n1 needs one yes besides its own.',
    },
    {
      title: 'One vote per term',
      text: [
        'Each server votes once per term, as its note shows, and only for a log that is at least as new as its own. The log whose last entry has the later term is newer. In the same term, the longer one is.',
      ],
      source: 'Raft paper, sections 5.2 and 5.4.1',
      logs: true,
      note: voteNote,
      goals: [
        {
          says: 'Play until another server sends its vote',
          result:
            'All logs are empty, so the log of n1 is new enough. A server stores its vote on its disk before it sends it.',
          when: any(inFlight('voteResponse'), n1Leads),
          highlight: [PLAY],
        },
        {
          says: 'Play until n1 leads',
          result:
            'The first vote has arrived. With its own, n1 has two of three, and does not wait for the other. Like every new leader, it adds an entry to its log.',
          when: n1Leads,
          missed: [ANOTHER_IS_FIRST],
          highlight: [PLAY],
        },
      ],
      hint: 'n1 needs two of three votes, and its own is one of them.',
    },
    {
      title: 'Heartbeats',
      text: [
        "Every 50 ms, the leader sends a **heartbeat**, to show that it is alive. Each of its messages fills a follower's ring again, so no follower starts an election.",
      ],
      source: 'Raft paper, section 5.2',
      logs: true,
      goals: [
        {
          says: 'Play until both others have heard from n1',
          result: "n2 and n3 have got the leader's first entry, and their rings are full.",
          when: atLeast(2, (node) => node.role === 'follower' && typeof node.leader === 'number'),
          highlight: [PLAY],
        },
        {
          says: 'Play until n1 sends a heartbeat',
          result:
            'The rings have run down a little, and the heartbeats are on their way. They also say which entries are committed.',
          when: halfway('heartbeat'),
          slowWhile: inFlight('heartbeat'),
          highlight: [messageElement('heartbeat'), PLAY],
        },
      ],
      hint: 'Watch the rings. They fill up whenever a heartbeat arrives.',
    },
    {
      title: 'Go back in time',
      text: [
        'The playground records every moment, so you can look at the election again. Use the framed button below, or the ← key.',
      ],
      goals: [
        {
          says: 'Go back in time',
          when: wentBack,
          allowsPast: true,
          show: [{ backTo: 'leader' }],
          highlight: [BACK],
        },
      ],
      hint: 'The ← key goes back by one event. You can also click the timeline.',
    },
    {
      title: 'Challenge: two leaders at once',
      text: [
        'Raft allows one leader per term. But an old leader may not know yet that it was replaced. Cut its links, so that two servers lead at the same moment.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Have two leaders at the same moment, in different terms',
          result: "The old leader hasn't heard of the new term, and still wears its crown.",
          when: leadersAtOnce(2),
          allows: 'anything',
          allowsPast: true,
          missed: [
            {
              when: happened('quorum-lost'),
              says: 'Nearly: the old leader has noticed that it is alone, just before another server was elected. Try again: isolate it, then choose Break something, All faults, Spread timers.',
            },
          ],
          // Spread the timers, because with random ones the old leader may step down before a new
          // one is elected.
          show: [
            playUntil(exists(leader)),
            onServer(leader, 'isolate'),
            act(() => ({ do: 'spread_timers' })),
          ],
          highlight: [(run) => serverElement(leader)(run) ?? PLAY(run)],
        },
      ],
      hint: 'A crashed leader stops leading. An isolated one needs up to 300 ms to notice.',
      speed: 1 / 40,
    },
  ],
  close:
    'A term has at most one leader, because each server votes once per term and a leader needs a majority. An old leader may still believe that it leads, but it can commit nothing.',
};
