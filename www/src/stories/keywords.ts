/** The words of the Raft paper and of operators that find a scenario, although its description lacks them. */
export const SCENARIO_KEYWORDS: Readonly<Record<string, string>> = {
  'story-write':
    'commitIndex lastApplied commit index last applied AppendEntries quorum state machine',
  'story-crash': 'failover currentTerm votedFor RequestVote election timeout',
  'story-catch-up':
    'nextIndex matchIndex prevLogIndex prevLogTerm lastApplied commitIndex InstallSnapshot lag',
  'story-reconcile': 'stale snapshot old outdated foreign lastIncludedIndex restore backup',
  'story-conflict': 'log matching prevLogTerm truncate divergent conflict uncommitted',
  'story-read': 'ReadIndex linearizable stale read split brain deposed leader partition',
  'two-data-centers': 'data center datacenter region zone site wan geo latency disaster outage',
  'never-catches-up': 'slow follower lagging replica lag bandwidth snapshot loop InstallSnapshot',
  'hanging-disk': 'hung stalled frozen stuck disk fsync gray failure',
  'small-messages': 'mtu black hole jumbo frames stuck connection gray failure',
  'distant-site': 'replace a dead server failed node add new member learner data center',
  'behind-a-compacted-log': 'InstallSnapshot lastIncludedIndex compaction slow follower',
  'older-disk': 'stale snapshot restore backup',
  'wiped-disk': 'replace a dead disk',
  'log-conflict': 'log matching prevLogTerm truncate divergent',
  'minority-leader': 'split brain stale leader',
  'growing-and-shrinking': 'joint consensus configuration change membership scale',
  'four-ways-to-read': 'ReadIndex linearizable stale read',
  'transfer-under-load': 'TimeoutNow leadership transfer',
  'exactly-once': 'idempotent duplicate linearizable semantics',
};
