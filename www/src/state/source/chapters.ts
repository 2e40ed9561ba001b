/** The section of the manual that explains each rule. */
const SECTIONS: Readonly<Record<string, string>> = {
  message_term: 'partition.html#the-old-leader-returns',
  vote: 'election.html#the-rule-for-a-vote',
  election: 'partition.html#only-one-side-has-a-majority',
  append: 'logs.html#one-comparison-checks-the-whole-log',
  merge: 'logs.html#the-leaders-log-wins',
  follower_commit: 'write.html#the-followers-apply-it-later',
  leader_commit: 'write.html#the-rule-for-a-commit',
  read: 'reads.html#ask-a-majority',
  lease: 'reads.html#a-lease-saves-the-round-trip',
  install: 'catch-up.html#when-the-entries-are-gone',
  change: 'catch-up.html#adding-a-server',
  stick_to_leader: 'partition.html#a-server-that-cant-win',
  hold_vote: 'snapshots.html#a-server-that-forgot-must-not-vote',
  heed_reports: 'snapshots.html#an-old-copy-of-a-disk',
  keep_committed: 'snapshots.html#what-recovery-cant-do',
  break_tie: 'election.html#timers-and-terms',
  file_owner: 'snapshots.html#a-snapshot-of-another-cluster',
  snapshot_named: 'snapshots.html#does-the-snapshot-fit-the-log',
  snapshot_fit: 'snapshots.html#does-the-snapshot-fit-the-log',
  recovery: 'snapshots.html#what-a-restart-finds',
};

export const chapterOf = (rule: string): string => `docs/how/${SECTIONS[rule]}`;
