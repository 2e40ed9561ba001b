/** Finds the trace of a user's own Raft in a file, and passes the open one on. */
import { ofOpenRun } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import { save, stem } from '../share/files';
import { toTraceFragment } from '../share/link';
import { MAX_SCENARIO_BYTES, MAX_TRACE_BYTES } from '../share/size';

/** Its header may come after any other output of a test. */
export const hasTrace = (text: string): boolean => /"raft_trace"\s*:/.test(text);

/** Windows PowerShell redirects output as UTF-16. */
async function textOf(file: Blob): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(
    bytes,
  );
}

/** Undefined if the file is no trace. @throws Error if it is too large, without reading all of it. */
export async function readTrace(file: File): Promise<string | undefined> {
  if (/\.toml$/i.test(file.name)) return undefined;
  const fits = file.size <= MAX_TRACE_BYTES;
  const text = await textOf(fits ? file : file.slice(0, MAX_SCENARIO_BYTES));
  if (!hasTrace(text) && !/\.(jsonl|log)$/i.test(file.name)) return undefined;
  if (fits) return text;
  throw new Error(`it has more than ${MAX_TRACE_BYTES >> 20} MiB, the most that a trace may have`);
}

/** Without the other lines of the text that it was found in. */
const openText = async ({ queue }: Session): Promise<string> =>
  ofOpenRun(await queue.ask('traceText'));

/** @throws Error if the open trace is too long for a link. */
export const traceFragment = async (session: Session, time?: number): Promise<string> =>
  toTraceFragment(await openText(session), time);

export async function saveTrace(session: Session): Promise<void> {
  const name = stem(session.shown.scenario?.name ?? '', 'trace');
  save(`${name}.jsonl`, new Blob([await openText(session)], { type: 'text/plain' }));
}
