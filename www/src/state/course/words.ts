/** What an ending says about subjects, by their ids. A lesson has its own last words. */

/** The question that leads to each subject of the course, and to each story about an application. */
export const QUESTIONS: Readonly<Record<string, string>> = {
  'story-write': 'How does a write reach the caches?',
  commit: 'What if more than one server fails?',
  'exactly-once': 'What if a client sends its write twice?',
  'story-crash': 'Does a write survive a crash?',
  election: 'Who decides which server leads?',
  'repair-the-vote': 'Can you write the rule for a vote?',
  'story-catch-up': 'How does a server get what it missed?',
  'never-catches-up': 'What if its link is slow?',
  'story-reconcile': 'Will a server notice a wrong snapshot?',
  'old-volumes': 'What if a majority goes back in time?',
  'story-conflict': 'What if two logs differ at one entry?',
  'story-figure-8': 'What if leaders crash in the middle of a write?',
  partitions: 'What if the servers split into two groups?',
  'predict-a-partition': 'Can you tell what a cut will do?',
  membership: 'How does a running cluster grow?',
  'story-read': 'May a leader answer from its own cache?',
  leases: 'Can a read skip the round trip?',
  'stale-read': 'Can you make a read miss a write?',
  'lost-lock': 'What does a lost write do to an application?',
  advisor: 'Which keys should a full cache drop?',
  'counted-twice': 'Can my counter be too high?',
  'own-lock': 'Can my lock be stuck?',
  'job-disappears': 'Can I lose a job?',
  'missed-message': 'Can I miss a message?',
};

/** What each story and exercise has shown. */
export const LEARNED: Readonly<Record<string, string>> = {
  'story-write': 'A client gets its OK only when a majority has the write on disk.',
  'story-crash':
    'A server votes only for a log that is at least as new as its own. So a new leader has every committed write.',
  'story-catch-up':
    'The leader sends what a follower lacks: entries while it still has them, and otherwise its snapshot.',
  'never-catches-up': 'A follower catches up only if its link carries more than the clients write.',
  'story-reconcile':
    'Every file names its cluster. A server sets aside foreign files, and gets the real log from the leader.',
  'old-volumes':
    'Raft relies on disks to keep their data. If a majority forgets, a server that remembers stops.',
  'story-conflict':
    "Where two logs differ, the leader's entry stays. The removed one was never committed.",
  'story-figure-7':
    "A new leader goes back until a follower's log matches its own, and replaces all that follows.",
  'story-figure-8':
    'A leader counts copies only for entries of its own term. Older entries are committed along with them.',
  'story-read': 'A leader answers a read only once a majority has confirmed that it still leads.',
  'lost-lock': 'A write that gets its OK before a majority has it can be lost, and a lock with it.',
  'counted-twice': 'A retry can run twice. Use commands that do no harm the second time.',
  'own-lock': 'Put a token into your lock, so that a retry can recognize it.',
  'job-disappears': 'Keep a job in a list until it is done, and be ready to do it twice.',
  'missed-message': 'If every message matters, use a stream and remember its last id.',
  'paused-lock-holder':
    'A lock can end while its holder is paused. Only a write that checks the token is safe.',
  'concurrent-writes':
    'The log puts all writes into one order, and a session keeps a repeated one from running twice.',
  'slow-disk-elections':
    'A vote must reach the disk first, so the election timeout must be longer than that takes.',
  'longest-log-wins':
    "A log's length doesn't show that it is new. The term of its last entry does.",
  'rolling-restart': 'A leader that hands over before it stops spares the others a timeout.',
  'another-life':
    "A higher index doesn't make a snapshot newer. A server first checks which cluster it is from.",
  'another-life-believed':
    "A server that trusts another cluster's snapshot looks healthy, but skips every new write.",
  'hanging-disk': "A leader whose disk hangs makes way, if the others' disks work.",
  'one-old-disk':
    'An old copy of a disk looks complete. So a server that starts first asks what the others have.',
  'majority-forgot': 'If a majority has lost its data, the cluster stops and waits for a person.',
  'two-data-centers': 'The site with the majority is fast, and the cluster stops without it.',
  'partial-partition':
    "With pre-vote, a server that can't win doesn't raise its term, so it disturbs no leader.",
  'four-ways-to-read': 'The fewer servers a read asks, the faster it is, and the less it promises.',
  'model-down': "Writes don't wait for the model: a fixed rule evicts until it answers again.",
  'predict-a-partition':
    'Only the side with a majority commits. A write on the other side waits, until its client tries again.',
  'repair-the-vote':
    "Compare the terms of the last entries first, and the logs' lengths only if those are equal.",
  'stale-read':
    "A server that doesn't ask the leader can't know what it has missed. No check fails, because c2 asked for a stale read.",
  'reorder-writes':
    'Writes that overlap may take effect in either order. The log decides, not the time of sending.',
  'name-the-bug':
    'Each rule of Raft prevents one failure, which shows only after the right faults.',
};
