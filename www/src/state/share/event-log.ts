/** The event log for other programs, as lines of JSON. */

import type { ExportView } from '../../engine/core';
import { ofOpenRun } from '../session/replaced';
import type { Session } from '../session/session.svelte';

/** The length at which the log is cut off, in characters. Most editors can't open larger files. */
const MAX_LENGTH = 64 << 20;

interface EventLog {
  parts: string[];
  /** The last step, if the log is too long to be complete. */
  until: number | undefined;
}

/** Returns all events up to the moment shown, one per line. */
export async function traceJsonLines(session: Session): Promise<EventLog> {
  const parts: string[] = [];
  const upto = session.shown.step;
  let after = 0;
  let length = 0;
  for (;;) {
    const part: ExportView = ofOpenRun(await session.queue.ask('traceJsonLines', after, upto));
    parts.push(part.text);
    length += part.text.length;
    // At the end, the core returns null.
    if (!part.next) return { parts, until: undefined };
    after = part.next;
    if (length > MAX_LENGTH) return { parts, until: after };
  }
}
