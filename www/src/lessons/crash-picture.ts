/**
 * What the first lesson follows: the write that the crash interrupts, and the two majorities that keep the earlier
 * ones. The leader may crash at any moment, so both are read from the run.
 */

import type { EventView, NodeView } from '../core/core';
import { hasKind } from '../core/event-kinds';
import { leader } from './conditions';
import type { Majority, Note, RunState } from './lesson';

/** The last request of c1 before its leader was replaced; until then, its newest one. */
export function followedRequest({ past }: RunState): EventView | undefined {
  let request: EventView | undefined;
  for (const event of past) {
    if (hasKind(event, 'leader') && request !== undefined) break;
    if (hasKind(event, 'asks') && event.place === 'c1') request = event;
  }
  return request;
}

/** The servers by which the last entry before the election was committed, and those that voted in it. */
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
