/** The rules whose source the page shows, by their names in the core. */
import type { RuleName } from '../rules/texts';

interface Rule {
  /** The words that follow "The rule for" in its title. */
  subject: string;
  /** More words by which Find anything finds it. */
  keywords: string;
  /** The rule that a reader can write in its place. */
  own?: RuleName;
}

export const RAFT_RULES: Readonly<Record<string, Rule>> = {
  message_term: { subject: "a message's term", keywords: 'currentTerm stale newer' },
  vote: { subject: 'a vote', keywords: 'RequestVote election restriction', own: 'vote' },
  election: { subject: 'winning an election', keywords: 'counting majority votes' },
  append: { subject: 'an append', keywords: 'AppendEntries log matching', own: 'append' },
  merge: { subject: 'removing entries', keywords: 'truncate conflict' },
  follower_commit: { subject: "a follower's commit", keywords: 'leaderCommit' },
  leader_commit: { subject: "the leader's commit", keywords: 'matchIndex figure 8', own: 'commit' },
  read: { subject: 'confirming a read', keywords: 'ReadIndex majority' },
  lease: { subject: 'a lease', keywords: 'reading alone' },
  install: { subject: 'installing a snapshot', keywords: 'InstallSnapshot' },
  change: { subject: 'a change of members', keywords: 'configuration joint consensus' },
  stick_to_leader: { subject: 'sticking to a leader', keywords: 'stickiness vote' },
  hold_vote: { subject: 'a vote on hold', keywords: 'incarnation lost data' },
  break_tie: { subject: 'breaking a tie', keywords: 'split pre-vote' },
};

/** The table of cases. Only one of its rows is shown at a time. */
export const RECOVERY = 'recovery';

export const titleOf = (rule: string): string =>
  `The rule for ${RAFT_RULES[rule]?.subject ?? 'this recovery'}`;

/** Returns the path of a rule's Rust file, and a loader of its text, which the build bundles. */
export const fileOf = (rule: string): { path: string; load: () => Promise<{ default: string }> } =>
  rule === RECOVERY
    ? {
        path: 'core/storage/src/cases.rs',
        load: () => import('../../../core/storage/src/cases.rs?raw'),
      }
    : { path: 'core/raft/src/rules.rs', load: () => import('../../../core/raft/src/rules.rs?raw') };
