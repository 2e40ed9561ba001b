/** The rules whose source the playground shows, by their names in the core. */
import type { RuleName } from '../rule-texts';

interface Rule {
  /** The words that follow "The rule for" in its title. */
  subject: string;
  /** More words by which Find anything finds it. */
  keywords: string;
  /** The rule that a reader can write in its place. */
  own?: RuleName;
}

const RAFT_RULES: Readonly<Record<string, Rule>> = {
  message_term: { subject: "a message's term", keywords: 'currentTerm stale newer' },
  vote: { subject: 'a vote', keywords: 'RequestVote election restriction', own: 'vote' },
  election: { subject: 'winning an election', keywords: 'counting majority votes' },
  append: { subject: 'an append', keywords: 'AppendEntries log matching', own: 'append' },
  merge: { subject: 'removing entries', keywords: 'truncate conflict' },
  keep_committed: { subject: 'keeping committed entries', keywords: 'stop old disks' },
  follower_commit: { subject: "a follower's commit", keywords: 'leaderCommit' },
  leader_commit: { subject: "the leader's commit", keywords: 'matchIndex figure 8', own: 'commit' },
  read: { subject: 'confirming a read', keywords: 'ReadIndex majority' },
  lease: { subject: 'a lease', keywords: 'reading alone' },
  install: { subject: 'installing a snapshot', keywords: 'InstallSnapshot' },
  change: { subject: 'a change of members', keywords: 'configuration joint consensus' },
  stick_to_leader: { subject: 'sticking to a leader', keywords: 'stickiness vote' },
  hold_vote: { subject: 'a vote on hold', keywords: 'incarnation lost data' },
  heed_reports: { subject: 'reports after a start', keywords: 'old disk start check vote' },
  break_tie: { subject: 'breaking a tie', keywords: 'split pre-vote' },
};

const SNAPSHOT_RULES: Readonly<Record<string, Rule>> = {
  file_owner: { subject: "a file's owner", keywords: 'reconcile recovery snapshot cluster ID' },
  snapshot_named: { subject: 'keeping a snapshot', keywords: 'reconcile recovery unfinished' },
  snapshot_fit: { subject: 'a snapshot and a log', keywords: 'reconcile recovery gap' },
};

export const SOURCE_RULES: Readonly<Record<string, Rule>> = { ...RAFT_RULES, ...SNAPSHOT_RULES };

/** The table of recovery's cases. A finding that none of the rules decides shows its row there. */
export const RECOVERY = 'recovery';

export const titleOf = (rule: string): string =>
  rule === RECOVERY ? 'This case of recovery' : `The rule for ${SOURCE_RULES[rule]?.subject}`;

/** Returns the path of a rule's Rust file, and a loader of its text, which the build bundles. */
export function fileOf(rule: string): { path: string; load: () => Promise<{ default: string }> } {
  if (rule === RECOVERY)
    return {
      path: 'core/storage/src/cases.rs',
      load: () => import('../../../../core/storage/src/cases.rs?raw'),
    };
  if (rule in SNAPSHOT_RULES)
    return {
      path: 'core/storage/src/rules.rs',
      load: () => import('../../../../core/storage/src/rules.rs?raw'),
    };
  return {
    path: 'core/raft/src/rules.rs',
    load: () => import('../../../../core/raft/src/rules.rs?raw'),
  };
}
