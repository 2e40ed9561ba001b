/** The words of the tour: the parts of its progress line, and a question for each subject. */
import type { TourOffer, TourSubject } from '../../engine/core';

interface Part {
  readonly name: string;
  readonly subjects: readonly TourSubject[];
  /** The story of the course that it covers. */
  readonly story: string;
}

export const PARTS: readonly Part[] = [
  { name: 'Replication', subjects: ['replication'], story: 'story-write' },
  { name: 'Crash', subjects: ['leaderCrash'], story: 'story-crash' },
  {
    name: 'Catch-up',
    subjects: ['catchUpByEntries', 'catchUpBySnapshot'],
    story: 'story-catch-up',
  },
  {
    name: 'Reconciliation',
    subjects: ['foreignSnapshot', 'skippedWrite'],
    story: 'story-reconcile',
  },
];

/** All subjects in the tour's order. Links name them by their position here. */
export const SUBJECTS: readonly TourSubject[] = PARTS.flatMap(({ subjects }) => subjects);

/** Returns the question that an offered experiment will answer. */
export function questionBefore({ subject, experiment }: TourOffer): string {
  if (subject === 'skippedWrite' && experiment.is === 'write')
    return 'Will the next write reach every cache?';
  return questionOf(subject, 'server' in experiment ? experiment.server : undefined);
}

/** Returns a subject's question about a server. It must fit on one line of the panel. */
export function questionOf(subject: TourSubject, id: number | undefined): string {
  const server = id === undefined ? 'a server' : `n${id}`;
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
      return `What if ${server} trusted the snapshot?`;
  }
}
