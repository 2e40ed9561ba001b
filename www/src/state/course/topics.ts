/**
 * What Home and Find anything offer, in the eight chapters of the course. A scenario that only
 * serves a test, or repeats a subject, is not listed here, and opens by its address.
 */
import type { Pitfall } from '../../engine/core';

/** A story, another scenario, a lesson or an exercise. */
export interface Subject {
  /** The parameter of the address that names it. */
  readonly kind: 'scenario' | 'lesson' | 'exercise';
  readonly id: string;
  /** The searches for which it comes first. `app/commands/synonyms.ts` has other words for them. */
  readonly terms: readonly string[];
}

export interface Topic {
  readonly name: string;
  /** The name of its file in `docs/how`, and of its drawing in `Picture.svelte`. */
  readonly chapter: string;
  /** At most three subjects, in the order in which the course leads through them. */
  readonly course: readonly Subject[];
  /** The subjects that Home has under More. */
  readonly more: readonly Subject[];
  /** The scenarios that only Find anything offers. */
  readonly unlisted: readonly Subject[];
}

const ofKind =
  (kind: Subject['kind']) =>
  (id: string, ...lines: string[]): Subject => ({
    kind,
    id,
    terms: lines.flatMap((line) => line.split(', ')),
  });
const scenario = ofKind('scenario');
const lesson = ofKind('lesson');
const exercise = ofKind('exercise');

/** The runs of the stale snapshot incident, and the words that find all of them together. */
export const INCIDENT = {
  runs: [
    'another-life',
    'another-life-believed',
    'both-followers-stale',
    'fifty-writes',
    'follower-recovery',
  ],
  keywords: 'incident stale snapshot 1119 1,119 287 30 + 20 keys 50 writes verdict',
};

/** The stories "Your application", by what goes wrong in each. They stand beside the course. */
export const APPLICATION: Readonly<Record<Pitfall, Subject>> = {
  countedTwice: scenario(
    'counted-twice',
    'application, your application, redis client, client library, reconnect, lost reply',
    'counter, incr, rate limit, rate limiter, applied twice',
  ),
  ownLock: scenario('own-lock', 'application, stuck lock, lock token, set nx'),
  lostJob: scenario('job-disappears', 'application, queue, job queue, lost job, worker, brpop'),
  missedMessage: scenario(
    'missed-message',
    'application, pub/sub, pubsub, subscribe, subscriber, publish, stream, missed message',
  ),
};

export const TOPICS: readonly Topic[] = [
  {
    name: 'Replication',
    chapter: 'write',
    course: [
      scenario(
        'story-write',
        'replication, log replication, raft, consensus, write, log entry, entry, index, append',
        'store, commit, commit index, apply, acknowledge, state machine, replicated state machine',
      ),
      lesson(
        'commit',
        'majority, majority lost, fault tolerance, availability, step down',
        'odd number of servers, cluster size',
      ),
      lesson('exactly-once', 'retry, client retry, exactly once, session, duplicate request'),
    ],
    more: [
      scenario('concurrent-writes', 'concurrent writes, concurrency, message loss'),
      exercise('reorder-writes'),
    ],
    unlisted: [
      scenario('fifty-writes', '50 writes, fifty concurrent writes'),
      scenario('retry-storm', 'retry, retry storm, overload'),
    ],
  },
  {
    name: 'Crashes and elections',
    chapter: 'election',
    course: [
      scenario(
        'story-crash',
        'crash, leader crash, failover, election, leader election, rule for a vote, up to date',
        'safety, state machine safety, leader completeness, committed entry lost',
      ),
      lesson(
        'election',
        'election, leader election, leader, candidate, term, vote, leader heartbeat, election timer',
        'random timeout, pre-vote, pre-candidate, election safety, two leaders',
      ),
      exercise('repair-the-vote'),
    ],
    more: [
      scenario('slow-disk-elections', 'slow disk, short election timeout'),
      scenario('longest-log-wins'),
      scenario('rolling-restart', 'graceful shutdown, upgrade'),
    ],
    unlisted: [
      scenario('return-with-pre-vote', 'pre-vote'),
      scenario('return-without-pre-vote', 'pre-vote, disruptive server'),
      scenario('transfer-under-load', 'hand over'),
    ],
  },
  {
    name: 'Catching up',
    chapter: 'catch-up',
    course: [
      scenario(
        'story-catch-up',
        'catch up, follower, follower crash, follower recovery, lag, next index, match index',
        'drop the entries, sends its snapshot, persistence',
      ),
      scenario('never-catches-up', 'lag, slow follower, bandwidth, snapshot loop'),
    ],
    more: [],
    unlisted: [
      scenario('follower-recovery', '30 keys, 20 keys, 30 + 20 keys'),
      scenario('snapshots-in-turn', 'bandwidth'),
      scenario('distant-site', 'replace a dead server'),
    ],
  },
  {
    name: 'Snapshots and recovery',
    chapter: 'snapshots',
    course: [
      scenario(
        'story-reconcile',
        'snapshot, recovery, snapshot of another cluster, stale snapshot, cluster id, founding',
        'vote on hold',
      ),
      scenario('old-volumes', 'stale snapshot, snapshot ahead of the leader, backup, restore'),
    ],
    more: [
      scenario('another-life', 'recovery, snapshot of another cluster, stale snapshot, 1119'),
      scenario('another-life-believed', 'stale snapshot, 1119'),
      scenario('hanging-disk', 'disk, disk failure, sync, fsync, gray failure'),
      scenario('one-old-disk', 'old disk, one bad disk, rolled back disk, start check'),
      scenario('majority-forgot', 'data loss'),
    ],
    unlisted: [
      scenario('both-followers-stale', 'stale snapshot, two stale followers'),
      scenario('snapshot-in-pieces'),
      scenario('wiped-disk', 'incarnation, disk failure, replace a disk'),
      scenario('older-disk', 'backup, restore'),
      scenario('old-disk-old-leader', 'deposed leader'),
      scenario('log-lost', 'data loss'),
    ],
  },
  {
    name: 'Logs that disagree',
    chapter: 'logs',
    course: [
      scenario(
        'story-conflict',
        'logs disagree, log matching, consistency check, log repair, overwrite, uncommitted entry',
        'leader append-only',
      ),
      scenario('story-figure-8', 'figure 8, commit of an older term, previous term, empty entry'),
    ],
    more: [scenario('story-figure-7', 'figure 7, log repair')],
    unlisted: [],
  },
  {
    name: 'Partitions and members',
    chapter: 'partition',
    course: [
      lesson('partitions', 'partition, network partition, minority, cap theorem'),
      exercise('predict-a-partition'),
      lesson('membership', 'member, change of members, joint consensus, learner, voter, scale'),
    ],
    more: [
      scenario('two-data-centers', 'data center, disaster'),
      scenario('partial-partition', 'partial partition, disruptive server, liveness'),
    ],
    unlisted: [
      scenario('one-way-partition', 'one-way partition, asymmetric partition, check quorum'),
      scenario('one-broken-link', 'partial partition'),
      scenario('small-messages', 'mtu, black hole, gray failure'),
      scenario('rough-weather', 'chaos'),
    ],
  },
  {
    name: 'Reads',
    chapter: 'reads',
    course: [
      scenario(
        'story-read',
        'read, stale read, linearizable, linearizable read, ask a majority, consistency',
        'stale leader, two leaders',
      ),
      lesson('leases', 'lease, leader lease, lease read, clock, clock drift'),
      exercise('stale-read'),
    ],
    more: [
      scenario('four-ways-to-read', 'follower read, read latency'),
      lesson('mistake'),
      exercise('name-the-bug'),
    ],
    unlisted: [],
  },
  {
    name: 'The cache',
    chapter: 'cache',
    course: [
      scenario('lost-lock', 'cache, lock, distributed lock, lost write'),
      lesson('advisor', 'eviction, cache eviction, machine learning'),
    ],
    more: [
      scenario('paused-lock-holder', 'lock, fencing token'),
      scenario(
        'model-down',
        'ml eviction, ml eviction fallback, eviction fallback, fallback, falling back',
        'model down',
      ),
    ],
    unlisted: [
      scenario('expiry', 'expiry, key expiry, log time'),
      scenario('cache-aside', 'cache aside, eviction'),
    ],
  },
];
