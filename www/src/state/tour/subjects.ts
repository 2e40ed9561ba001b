/** The words of the tour: the parts of its progress line, and a question for each subject. */
import type { NextExperiment, TourSubject } from '../../engine/core';

export const PARTS: readonly { name: string; subjects: readonly TourSubject[] }[] = [
  { name: 'Replication', subjects: ['replication'] },
  { name: 'Crash', subjects: ['leaderCrash'] },
  { name: 'Catch-up', subjects: ['catchUpByEntries', 'catchUpBySnapshot'] },
  { name: 'Reconciliation', subjects: ['foreignSnapshot', 'skippedWrite'] },
];

/** Returns the question that an experiment answers. It must fit on one line of the panel. */
export function questionOf(subject: TourSubject, experiment: NextExperiment): string {
  const server = 'server' in experiment ? `n${experiment.server}` : 'a server';
  switch (subject) {
    case 'replication':
      return 'How does a write reach the caches?';
    case 'leaderCrash':
      return 'Will your write survive a crash?';
    case 'catchUpByEntries':
      return `How does ${server} get a write that it missed?`;
    case 'catchUpBySnapshot':
      return 'What if the leader drops old entries?';
    case 'foreignSnapshot':
      return `Will ${server} notice a wrong snapshot?`;
    case 'skippedWrite':
      return experiment.is === 'write'
        ? 'Will the next write reach every cache?'
        : `What if ${server} trusted the wrong snapshot?`;
  }
}
