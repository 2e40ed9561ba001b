/**
 * What the first lesson draws: the write that the crash interrupts, and the two majorities that keep the earlier
 * ones. The leader may crash at any moment, so both are read from the run.
 */
import type { EntryView, EventView, NodeView } from '../core/core';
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

const followedKey = (run: RunState): string | undefined =>
  /key-\d+/.exec(followedRequest(run)?.caption ?? '')?.[0];

/** The entry of that write: in the log of this server, or else in any. */
export function followedEntry(run: RunState, server?: number): EntryView | undefined {
  const key = followedKey(run);
  return run.details
    .filter(({ id }) => server === undefined || id === server)
    .flatMap(({ log }) => log)
    .find(({ text }) => key !== undefined && text.includes(`${key} `));
}

/** How far that write has come on a server. */
export function followedNote(node: NodeView, run: RunState): Note | undefined {
  const key = followedKey(run);
  const up = node.status === 'up';
  // Of a crashed server, only the end of its log is known.
  const entry = followedEntry(run, up ? node.id : undefined);
  if (key === undefined || (!up && entry === undefined)) return undefined;
  if (entry === undefined || entry.index > node.last || entry.term > node.lastTerm)
    return { text: `${key}: missing` };
  if (entry.index > node.durable) return { text: `${key}: received` };
  return { text: `${key}: ${up && entry.index <= node.commit ? 'committed' : 'stored'}` };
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
      lines: ['first to store', `entry ${index}`],
    },
    { servers: voters.map((node) => node.id), term, lines: ['voted', `for n${id}`] },
  ];
}

export function sharedNote({ id }: NodeView, run: RunState): Note | undefined {
  const both = majorities(run).filter(({ servers }) => servers.includes(id)).length === 2;
  return both ? { text: 'in both majorities' } : undefined;
}
