/**
 * The numbers that a session gives to its writes, for the lessons that are about them. The core's
 * view of an entry has no such number, so this counts the writes in the log.
 */
import type { NodeView, StageEntry } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import { leader } from './conditions';
import type { Fact, RunState } from './lesson';

const MAX_ROWS = 3;

/**
 * Lists the last writes in the leader's log, or else in the longest one, with their numbers. The
 * list is empty if counting could be wrong: with several sessions, or without the log's start.
 */
export function numberedWrites(run: RunState): Fact[] {
  const node = leader(run) ?? run.nodes.toSorted((one, other) => other.last - one.last)[0];
  const entries = run.stage?.entries.filter((entry) => node && isInLog(entry, node)) ?? [];
  const sessions = run.clients.flatMap(({ session }) => session ?? []);
  // A session's id is the index of the entry that opened it.
  if (sessions.length !== 1 || !entries.some(({ index }) => index === sessions[0])) return [];

  const writes = entries.filter(({ key }) => key != null);
  const rows: Fact[] = [];
  let number = 0;
  for (const [at, { index, text }] of writes.entries()) {
    // Only applying an entry shows whether the same command is a repeat or a new write.
    const isRepeat = text === writes[at - 1]?.text && wasSkipped(index, run);
    if (isRepeat === undefined) break;
    if (!isRepeat) number += 1;
    rows.push([`Entry ${index}: ${text}`, `number ${number}${isRepeat ? ', skipped' : ''}`]);
  }
  return rows.slice(-MAX_ROWS);
}

const isInLog = ({ index, term }: StageEntry, { last, recentTerms }: NodeView): boolean =>
  index <= last && recentTerms.at(index - last - 1) === term;

/** Tells whether servers have skipped an entry or applied it; undefined if no event says so. */
function wasSkipped(index: number, { past }: RunState): boolean | undefined {
  const event = past.findLast(
    (event) => hasKind(event, 'applied', 'duplicate') && event.caption.includes(`entry ${index}:`),
  );
  return event && hasKind(event, 'duplicate');
}
