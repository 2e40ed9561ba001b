/** Runs to the next or previous key event, or until the cluster is idle. */

import { REPLACED } from './replaced';
import type { Session } from './session.svelte';

const SEARCHING = 'Looking …';

export const seekKeyEvent = (session: Session, forward: boolean): Promise<void> =>
  showResult(session, session.playback.search(forward ? 'seekNext' : 'seekPrevious'));

/** Runs until no message is in flight and no client waits. */
export const runUntilIdle = (session: Session): Promise<void> =>
  showResult(session, session.playback.search('runUntilIdle'));

/**
 * Shows the result as a notice, unless the caption says it or another command has halted the
 * search.
 */
async function showResult(session: Session, search: Promise<boolean>): Promise<void> {
  session.feedback.notice = SEARCHING;
  const result = (await search) ? await session.queue.ask('searchResult') : undefined;
  const sentence = result === REPLACED ? undefined : result?.sentence;
  if (sentence !== undefined && sentence !== session.shown.present?.caption)
    session.feedback.notice = sentence;
  else if (session.feedback.notice === SEARCHING) session.feedback.notice = '';
}
