/**
 * The two overlapping majorities that `story-crash.ts` draws. They are read from the run, because
 * the learner may crash the leader at any moment.
 */

import type { Majority } from '../../drawing/notes';
import type { NodeView } from '../../engine/core';
import { leader } from './conditions';
import type { Note, RunState } from './lesson';

/**
 * Returns the servers by which the last entry before the election was committed, and those that
 * voted in it.
 */
export function majorities(run: RunState): readonly Majority[] {
  const elected = leader(run);
  const commit = run.stage?.inherited;
  if (elected === undefined || !commit) return [];
  const { index, servers } = commit;
  const { id, term } = elected;
  const voters = run.nodes.filter((node) => node.term === term && node.votedFor === id);
  return [
    {
      servers,
      // `recentTerms` ends with the term of the last entry, so the position counts back from its
      // end.
      term: elected.recentTerms.at(index - elected.last - 1) ?? 0,
      entry: index,
      lines: ['first to store', `entry ${index}`],
    },
    { servers: voters.map((node) => node.id), term, lines: ['voted', `for n${id}`] },
  ];
}

export function sharedNote({ id }: NodeView, run: RunState): Note | undefined {
  const both = majorities(run).filter(({ servers }) => servers.includes(id)).length === 2;
  return both ? { text: 'in both majorities' } : undefined;
}
