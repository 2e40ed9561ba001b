/**
 * A run as the fragment of a link: `#s1=<scenario, deflated,
 * base64url>&t=<µs>&n=<step>`. In a lesson, `&l=<its place as JSON, deflated with the scenario as
 * dictionary, base64url>` follows. In a comparison, `&c=<the changes of A and B as JSON, deflated,
 * base64url>` does. `&p=<place>` names the steps that are open, as `WalkthroughPlace` does.
 *
 * The trace of a user's own Raft is `#r1=<trace, deflated, base64url>&t=<µs>`. The number after `s`
 * or `r` is the version of this format; the scenario has a version of its own.
 */
import {
  type DeflateOptions,
  deflateSync,
  Inflate,
  type InflateStreamOptions,
  strFromU8,
  strToU8,
} from 'fflate';
import type { SettingChange } from '../../engine/core';
import { type LessonPlace, parsePlace } from '../lessons/place';
import type { Location } from './location';
import { checkSavable, kib, MAX_SCENARIO_BYTES, MAX_TRACE_BYTES } from './size-limits';

/** The part of a location that a link has. Without a time, the run opens at its start. */
interface SharedRun extends Pick<Location, 'toml' | 'time' | 'step' | 'lesson' | 'steps'> {
  /** The settings of the variants A and B, if the link opens a comparison. */
  changes?: SettingChange[];
}

/** The greatest length of the fragment, in characters. */
const MAX_LINK_LENGTH = 64 << 10;

/**
 * The longest trace that is tried, in characters. A longer one never fits, and deflating it would
 * take seconds.
 */
const MAX_LINKED_TRACE = 8 << 20;
const VERSION = 1;
const CORRUPT_LINK = 'The link is damaged. Copy it again, up to its end.';

/** The punctuation that a chat may take for the end of a link, perhaps percent-encoded. */
const TRAILING_PUNCTUATION =
  /(?:[.,;:!?)\]}>'"\u201d\u2019»。]|%22|%27|%3E|%E2%80%9[9D]|%C2%BB|%E3%80%82){1,8}$/;

/** Removes the punctuation of a surrounding sentence from the end of the address. */
export function trimAddress(): void {
  const { pathname, search, hash } = location;
  const trimmed = (search + hash).replace(TRAILING_PUNCTUATION, '');
  if (trimmed !== search + hash) history.replaceState(history.state, '', pathname + trimmed);
}

/** Encodes a run. Throws if it is too long for `fromFragment` to read. */
export function toFragment(shared: SharedRun): string {
  const text = deflate(shared.toml);
  const dictionary = strToU8(shared.toml);
  const lesson = shared.lesson
    ? `&l=${deflate(JSON.stringify(shared.lesson), { dictionary })}`
    : '';
  const step = shared.step === undefined ? '' : `&n=${shared.step}`;
  const time = shared.time === undefined ? '' : `&t=${Math.floor(shared.time)}`;
  const changes = shared.changes?.length ? `&c=${deflate(JSON.stringify(shared.changes))}` : '';
  const steps = shared.steps ? `&p=${shared.steps}` : '';
  const fragment = `#s${VERSION}=${text}${time}${step}${steps}${lesson}${changes}`;
  if (fragment.length > MAX_LINK_LENGTH) {
    throw new Error(
      `this session is too long for a link (${kib(fragment.length)}, at most ${kib(MAX_LINK_LENGTH)}); save it as a file instead`,
    );
  }
  return fragment;
}

export const isOfTrace = (fragment: string): boolean => /^#r\d+=/.test(fragment);

/** Encodes a trace. Throws if it is too long for `fromTraceFragment` to read. */
export function toTraceFragment(trace: string, time: number | undefined): string {
  const tooLong = new Error('This trace is too long for a link. Pass on its file instead.');
  if (trace.length > MAX_LINKED_TRACE) throw tooLong;
  const fragment = `#r${VERSION}=${pack(trace)}${time === undefined ? '' : `&t=${time}`}`;
  if (fragment.length > MAX_LINK_LENGTH) throw tooLong;
  return fragment;
}

/** Decodes a trace. Throws an error that says what is wrong with the link. */
export function fromTraceFragment(fragment: string): { trace: string; time: number | undefined } {
  const [text, parameters] = split(fragment);
  return {
    trace: inflate(decodeBase64(text), {}, MAX_TRACE_BYTES, 'a trace'),
    time: parseInteger('t', parameters.get('t')),
  };
}

/**
 * Checks a fragment's length and version, and splits it into its packed text and its parameters.
 */
function split(fragment: string): [string, URLSearchParams] {
  if (fragment.length > MAX_LINK_LENGTH) {
    throw new Error(
      `the link is too long: ${kib(fragment.length)} where at most ${kib(MAX_LINK_LENGTH)} are read`,
    );
  }

  const trimmed = fragment.replace(TRAILING_PUNCTUATION, '');
  const match = /^#[sr](\d{1,9})=([^&]*)((?:&.*)?)$/s.exec(trimmed);
  if (match === null) {
    throw new Error(
      `the link holds no session: it must begin with #s${VERSION}=, but begins with ${fragment.slice(0, 24)}`,
    );
  }

  const [, version = '', text = '', rest = ''] = match;
  if (Number(version) !== VERSION) {
    throw new Error(
      `the link is of version ${version}; this page reads version ${VERSION}. A newer Flotilla may have made it: reload the page, or open the link where it was made`,
    );
  }
  return [text, new URLSearchParams(rest)];
}

/**
 * Decodes a run. Returns undefined for an empty fragment. Throws an error that says what is wrong
 * with the link.
 */
export function fromFragment(fragment: string): SharedRun | undefined {
  if (fragment.length < 2) return undefined;
  const [text, parameters] = split(fragment);
  const toml = inflate(decodeBase64(text));
  return {
    toml,
    time: parseInteger('t', parameters.get('t')),
    step: parseInteger('n', parameters.get('n')),
    lesson: parseLesson(parameters.get('l'), toml),
    changes: parseChanges(parameters.get('c')),
    steps: parameters.get('p') ?? undefined,
  };
}

function parseChanges(text: string | null): SettingChange[] {
  if (text === null) return [];
  const json = inflate(decodeBase64(text));
  try {
    return (JSON.parse(json) as SettingChange[]).map(({ path, value }) => ({
      path: path.trim(),
      value: value.trim(),
    }));
  } catch {
    throw new Error(CORRUPT_LINK);
  }
}

export const isOfComparison = (fragment: string): boolean => fragment.includes('&c=');

export function removeChangesFromAddress(): void {
  if (isOfComparison(location.hash))
    history.replaceState(history.state, '', location.hash.replace(/&c=[^&]*/, ''));
}

export const isInLesson = (fragment: string): boolean => fragment.includes('&l=');

function parseLesson(text: string | null, toml: string): LessonPlace | undefined {
  if (text === null) return undefined;
  const json = inflate(decodeBase64(text), { dictionary: strToU8(toml) });
  try {
    return parsePlace(json);
  } catch {
    throw new Error(CORRUPT_LINK);
  }
}

function parseInteger(name: string, text: string | null): number | undefined {
  if (text === null) return undefined;
  if (!/^\d{1,15}$/.test(text)) {
    throw new Error(`the link's ${name} must be a whole number of up to 15 digits, but is ${text}`);
  }
  return Number(text);
}

function deflate(text: string, options: DeflateOptions = {}): string {
  checkSavable(text);
  return pack(text, options);
}

function pack(text: string, options: DeflateOptions = {}): string {
  const bytes = deflateSync(strToU8(text), { level: 9, ...options });
  let binary = '';
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

function decodeBase64(text: string): Uint8Array {
  const bad = /[^A-Za-z0-9_-]/.exec(text);
  if (bad !== null) {
    throw new Error(
      `the link is damaged: character ${bad.index + 1} of the session is ${JSON.stringify(bad[0])}, which no link contains`,
    );
  }
  try {
    const binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'));
    return Uint8Array.from(binary, (letter) => letter.charCodeAt(0));
  } catch {
    throw new Error('the link is damaged: part of it is missing');
  }
}

/** Inflates piece by piece, so that a small link cannot become a huge text. */
function inflate(
  packed: Uint8Array,
  options: InflateStreamOptions = {},
  maxBytes = MAX_SCENARIO_BYTES,
  contentName = 'a scenario',
): string {
  const parts: Uint8Array[] = [];
  let size = 0;
  let complete = false;
  const stream = new Inflate(options, (part, last) => {
    size += part.length;
    if (size > maxBytes) throw new TooLarge();
    parts.push(part.slice());
    complete = last;
  });

  try {
    const chunkSize = 256;
    for (let offset = 0; offset < packed.length; offset += chunkSize) {
      stream.push(packed.subarray(offset, offset + chunkSize), offset + chunkSize >= packed.length);
    }
  } catch (error) {
    if (error instanceof TooLarge) {
      throw new Error(
        `the link unfolds to more than ${kib(maxBytes)}, the most that ${contentName} may have`,
      );
    }
    throw new Error(CORRUPT_LINK);
  }
  if (!complete || size === 0) {
    throw new Error('the link is damaged: it ends too early. Was it copied to its end?');
  }

  const bytes = new Uint8Array(size);
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return strFromU8(bytes);
}

class TooLarge extends Error {}
