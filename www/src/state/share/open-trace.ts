/** Finds the trace of a user's own Raft in a file, and saves or links the open one. */
import { ofOpenRun } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import { save, stem } from './files';
import { toTraceFragment } from './link';
import { MAX_SCENARIO_BYTES, MAX_TRACE_BYTES } from './size-limits';

/** Tells whether a text has a trace's header, which may come after any other output of a test. */
export const hasTrace = (text: string): boolean => /"raft_trace"\s*:/.test(text);

/** Decodes a file as UTF-8, or as the UTF-16 in which Windows PowerShell redirects output. */
async function textOf(file: Blob): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const hasUtf16Bom = bytes[0] === 0xff && bytes[1] === 0xfe;
  return new TextDecoder(hasUtf16Bom ? 'utf-16le' : 'utf-8').decode(bytes);
}

/**
 * Reads a trace, or returns undefined if the file is none. Throws if it is too large, without
 * reading all of it.
 */
export async function readTrace(file: File): Promise<string | undefined> {
  if (/\.toml$/i.test(file.name)) return undefined;
  const fits = file.size <= MAX_TRACE_BYTES;
  const text = await textOf(fits ? file : file.slice(0, MAX_SCENARIO_BYTES));
  if (!hasTrace(text) && !/\.(jsonl|log)$/i.test(file.name)) return undefined;
  if (fits) return text;
  throw new Error(`it has more than ${MAX_TRACE_BYTES >> 20} MiB, the most that a trace may have`);
}

/** Returns the open trace, without the other lines of the text that it was found in. */
const openText = async ({ queue }: Session): Promise<string> =>
  ofOpenRun(await queue.ask('traceText'));

/** Returns the fragment of a link to the open trace. Throws if that is too long. */
export const traceFragment = async (session: Session, time?: number): Promise<string> =>
  toTraceFragment(await openText(session), time);

export async function saveTrace(session: Session): Promise<void> {
  const name = stem(session.shown.scenario?.name ?? '', 'trace');
  save(`${name}.jsonl`, new Blob([await openText(session)], { type: 'text/plain' }));
}
