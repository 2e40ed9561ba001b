/** Opens recordings of real clusters: a file, the example, or the live view of `flotilla dev`. */

import type { Action } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import type { RunSource } from '../../engine/protocol';
import type { Session } from '../session/session.svelte';
import example from './examples/leader-killed.flotilla?url';
import { readFile } from './files';
import { readTrace } from './open-trace';

/**
 * The core's size limit. It is repeated here so that a larger file is refused before it is read.
 */
const MAX_BYTES = 300_000_000;
/** The first bytes of a recording. The later frames of a live one never begin with them. */
const MAGIC = 'FLOTCLU';
/** How often a live view polls for new frames, in milliseconds. */
const POLL_EVERY = 200;
/** What `flotilla dev` does to a process for an action. */
const REAL_ACTIONS: Record<string, string> = {
  crash: 'crash',
  kill: 'crash',
  pause: 'pause',
  resume: 'resume',
  restart: 'restart',
};

const startsWith = (bytes: Uint8Array, text: string): boolean =>
  new TextDecoder().decode(bytes.subarray(0, text.length)) === text;

/**
 * Tells whether a file looks like a recording. An invalid one counts, so that the core can say what
 * is wrong.
 */
async function isRecording(file: File): Promise<boolean> {
  const start = new Uint8Array(
    await file
      .slice(0, MAGIC.length)
      .arrayBuffer()
      .catch(() => new ArrayBuffer(0)),
  );
  // A name such as `x.flotilla.toml` is a scenario's. `FLOTREC` begins the recording of a single
  // server.
  return (
    /\.flotilla(\.\w+)?$/i.test(file.name.replace(/\.toml$/i, ' ')) ||
    startsWith(start, MAGIC) ||
    startsWith(start, 'FLOTREC')
  );
}

async function read(file: Blob): Promise<{ recording: Uint8Array; isLive: false }> {
  if (file.size > MAX_BYTES) {
    throw new Error(
      `the playground opens at most ${MAX_BYTES / 1e6} MB. Save less with \`--last\`, or check this file with \`flotilla replay FILE\``,
    );
  }
  return { recording: new Uint8Array(await file.arrayBuffer()), isLive: false };
}

/**
 * Opens a scenario, a trace or a recording, and returns whether it could. A recording is replayed
 * to its end, so that the summary and the timeline have all of it.
 */
export async function openAnyFile(
  session: Session,
  file: File | Promise<File>,
  title: string,
): Promise<boolean> {
  const source = Promise.resolve(file).then(async (file): Promise<RunSource> => {
    if (await isRecording(file)) return read(file);
    const trace = await readTrace(file);
    return trace === undefined ? readFile(file) : { trace };
  });
  if (!(await session.open(source, undefined, undefined, title))) return false;
  if (session.shown.recording) await session.playback.seek(session.shown.endTime);
  return true;
}

/** The source scenario of the example recording. */
export const EXAMPLE = 'example-recording';

export async function fetchExample(): Promise<RunSource> {
  const response = await fetch(example);
  return read(new File([await response.blob()], 'example.flotilla'));
}

export async function openExample(session: Session): Promise<void> {
  if (await session.open(fetchExample(), { basis: EXAMPLE }, undefined, "Can't open the recording"))
    await session.playback.seek(session.shown.endTime);
}

/** Returns the token, if this is the address that `flotilla dev` has printed. */
export const liveToken = (fragment: string): string | undefined =>
  /^#live=([0-9a-f]+)$/.exec(fragment)?.[1];

async function fetchBytes(path: string, method: string): Promise<Uint8Array> {
  const response = await fetch(path, { method }).catch(() => {
    throw new Error(
      '`flotilla dev` does not answer. Start it, and open the address that it prints',
    );
  });
  if (!response.ok)
    throw new Error(
      response.headers.get('Content-Type')?.startsWith('text/plain')
        ? await response.text()
        : 'only the page of `flotilla dev` is live',
    );
  return new Uint8Array(await response.arrayBuffer());
}

/** Follows the cluster until another run is opened. Returns whether it could be opened. */
export async function openLive(session: Session, token: string): Promise<boolean> {
  const framesPath = `live/${token}/frames/${crypto.randomUUID()}`;
  const first = fetchBytes(framesPath, 'GET').then((recording) => ({ recording, isLive: true }));
  if (!(await session.open(first, undefined, undefined, "Can't show the cluster"))) return false;
  session.actions.actOnCluster = (action) => act(session, token, action);
  session.playback.speed = 1;
  session.playback.togglePlay();
  void follow(session, token, framesPath);
  return true;
}

async function follow(session: Session, token: string, framesPath: string): Promise<void> {
  const { opened } = session.shown;
  try {
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, POLL_EVERY));
      const next = await fetchBytes(framesPath, 'GET');
      if (session.shown.opened !== opened) return;
      const isExtended =
        !startsWith(next, MAGIC) &&
        (await session.extendRecording(next).then(
          () => true,
          () => false,
        ));
      if (isExtended) continue;
      // The recording has become too large, or this tab has slept. Begin anew, unless the reader is
      // studying it.
      if (!session.playback.playing || !session.shown.isReplay)
        throw new Error('It has no room for more. Reload the page to follow the cluster again.');
      await openLive(session, token);
      return;
    }
  } catch (error) {
    if (session.shown.opened !== opened) return;
    session.actions.actOnCluster = undefined;
    session.feedback.problem = {
      title: 'The live view has ended',
      text: errorText(error),
    };
  }
}

async function act(session: Session, token: string, action: Action): Promise<boolean> {
  const verb = REAL_ACTIONS[action.do];
  if (verb === undefined || !('node' in action)) {
    session.feedback.notice =
      'Real servers can be crashed, paused and restarted. For more, continue as a simulation.';
    return false;
  }

  try {
    await fetchBytes(`live/${token}/${verb}/${action.node}`, 'POST');
  } catch (error) {
    session.feedback.problem = {
      title: "That isn't possible",
      text: errorText(error),
    };
    return false;
  }

  // The action happens now, not at the moment shown, so playback must catch up.
  session.playback.speed = Math.max(1, session.playback.speed);
  if (!session.playback.playing) session.playback.togglePlay();
  return true;
}
