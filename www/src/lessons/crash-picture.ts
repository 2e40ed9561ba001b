/**
 * What the first lesson follows: the write that the crash interrupts, and the two majorities that keep the earlier
 * ones. The leader may crash at any moment, so both are read from the run.
 */
import type { EventView, NodeView } from '../core/core';
import { leader } from './conditions';
import type { Majority, Note, RunState } from './lesson';

/** The last request of c1 before its leader was replaced; until then, its newest one. */
export function followedRequest({ past }: RunState): EventView | undefined {
  let request: EventView | undefined;
  for (const event of past) {
    if (event.kind === 'leader' && request !== undefined) break;
    if (event.kind === 'asks' && event.place === 'c1') request = event;
  }
  return request;
}

/** The servers by which the last entry before the election was committed, and those that voted in it. */
export function majorities(run: RunState): readonly Majority[] {
  const elected = leader(run);
  const election = run.past.findLastIndex(({ kind }) => kind === 'leader');
  const commit = run.past.findLast(({ kind }, at) => kind === 'committed' && at < election);
  // `n1 has stored entry 10, n2 entry 9 and n3 entry 10.`
  const stored = [...(commit?.reason ?? '').matchAll(/n(\d+)(?: has stored)? entry (\d+)/g)].map(
    ([, server, index]) => ({ server: Number(server), index: Number(index) }),
  );
  const newestFirst = stored.map(({ index }) => index).sort((a, b) => b - a);
  const index = newestFirst[Math.floor(run.nodes.length / 2)];
  if (elected === undefined || index === undefined) return [];
  const { id, term } = elected;
  const voters = run.nodes.filter((node) => node.term === term && node.votedFor === id);
  return [
    {
      servers: stored.filter((one) => one.index >= index).map(({ server }) => server),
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
