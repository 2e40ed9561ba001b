/** Runs to the next or previous event of a kind, or until the cluster is idle. */

import type { EventFilter } from '../core/core';
import { REPLACED } from './replaced';
import type { Session } from './session.svelte';

const SEARCHING = 'Looking …';

export const seekNext = (session: Session, filter: EventFilter): Promise<void> =>
  showResult(session, session.way('seekNext', filter));

export const seekPrevious = (session: Session, filter: EventFilter): Promise<void> =>
  showResult(session, session.way('seekPrevious', filter));

/** Idle: no message is in flight, and no client waits. */
export const runUntilIdle = (session: Session): Promise<void> =>
  showResult(session, session.way('runUntilIdle'));

/** Shows the result as a notice, unless the caption says it or another command has halted the search. */
async function showResult(session: Session, search: Promise<boolean>): Promise<void> {
  session.notice = SEARCHING;
  const result = (await search) ? await session.ask('searchResult') : undefined;
  const sentence = result === REPLACED ? undefined : result?.sentence;
  if (sentence !== undefined && sentence !== session.present?.caption) session.notice = sentence;
  else if (session.notice === SEARCHING) session.notice = '';
}
