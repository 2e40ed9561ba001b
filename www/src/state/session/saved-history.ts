/**
 * The history of edits as it is saved with a run.
 *
 * The run is saved after every edit, and its versions are nearly the same. So only the last version
 * of each list is saved whole, and every other one as its difference from the next.
 */
import {
  parseCount,
  parseList,
  parseNumber,
  parseObject,
  parseOptional,
  parseString,
} from '../parse';
import { partitionPoint } from '../partition-point';
import {
  type Edit,
  type EditHistory,
  parseStep,
  type TourProgress,
  type Version,
} from './edit-history';

/** How much of the history is saved with a run, in bytes of JSON. */
export const MAX_SAVED_BYTES = 1 << 20;

/** Makes a text from another one, by keeping both of its ends and replacing the rest. */
interface Patch {
  keptBefore: number;
  inserted: string;
  keptAfter: number;
}

/** A patch applies to the same field of the next version. That of `byHand` applies to its JSON. */
interface SavedVersion extends Omit<Version, 'toml' | 'byHand' | 'id'> {
  toml: string | Patch;
  byHand: readonly number[] | Patch;
}

interface SavedEdit extends Omit<Edit, 'version'> {
  version: SavedVersion;
}

export interface SavedHistory {
  undo: readonly SavedEdit[];
  redo: readonly SavedEdit[];
}

function patchFrom(base: string, text: string): Patch {
  // Comparing whole strings a few times is much faster than a loop over their characters.
  const shorter = Math.min(base.length, text.length);
  const keptBefore = partitionPoint(
    shorter,
    (at) => base.slice(0, at + 1) === text.slice(0, at + 1),
  );
  const keptAfter = partitionPoint(
    shorter - keptBefore,
    (at) => base.slice(-1 - at) === text.slice(-1 - at),
  );
  return { keptBefore, inserted: text.slice(keptBefore, text.length - keptAfter), keptAfter };
}

/** Applies a patch from the browser's storage, and throws if it is damaged. */
function patched(base: string | undefined, patch: unknown): string {
  const fields = parseObject(patch);
  const keptBefore = parseCount(fields.keptBefore);
  const keptAfter = parseCount(fields.keptAfter);
  if (base === undefined || keptBefore + keptAfter > base.length)
    throw new RangeError('not a patch of the next version');
  return (
    base.slice(0, keptBefore) + parseString(fields.inserted) + base.slice(base.length - keptAfter)
  );
}

interface Encoded {
  /** The version from which `saved` differs. */
  next: Version | undefined;
  saved: SavedVersion;
  bytes: number;
}

const encodedVersions = new WeakMap<Version, Encoded>();

const bytesOf = (value: unknown): number => new TextEncoder().encode(JSON.stringify(value)).length;

function encode(version: Version, next: Version | undefined): Encoded {
  const known = encodedVersions.get(version);
  if (known && known.next === next) return known;

  const { id: _, ...whole } = version;
  const saved: SavedVersion = whole;
  if (next) {
    saved.toml = patchFrom(next.toml, version.toml);
    saved.byHand = patchFrom(JSON.stringify(next.byHand), JSON.stringify(version.byHand));
  }
  const encoded = { next, saved, bytes: bytesOf(saved) };
  encodedVersions.set(version, encoded);
  return encoded;
}

/** Returns the latest edits that fit in `MAX_SAVED_BYTES`, in the form that outlasts the core. */
export function toSaved(history: EditHistory): SavedHistory {
  let room = MAX_SAVED_BYTES;
  function fitting(edits: readonly Edit[]): SavedEdit[] {
    const kept: SavedEdit[] = [];
    let next: Version | undefined;
    for (const { version, ...edit } of edits.toReversed()) {
      const encoded = encode(version, next);
      const bytes = bytesOf(edit) + encoded.bytes;
      if (bytes > room) break;
      room -= bytes;
      kept.unshift({ ...edit, version: encoded.saved });
      next = version;
    }
    return kept;
  }

  const redo = fitting(history.redo);
  return { undo: fitting(history.undo), redo };
}

/** Parses a history from the browser's storage, and throws if it is damaged. */
export function parseEditHistory(value: unknown): EditHistory {
  const { undo, redo } = parseObject(value);
  return { undo: parseEdits(undo), redo: parseEdits(redo) };
}

function parseEdits(value: unknown): Edit[] {
  const edits: Edit[] = [];
  for (const { name, added, version } of parseList(value, parseObject).reverse()) {
    edits.unshift({
      name: parseString(name),
      added: parseNumber(added),
      version: parseVersion(version, edits[0]?.version),
    });
  }
  return edits;
}

function parseVersion(value: unknown, next: Version | undefined): Version {
  const { toml, byHand, time, step, tour } = parseObject(value);
  const numbers: unknown = Array.isArray(byHand)
    ? byHand
    : JSON.parse(patched(next && JSON.stringify(next.byHand), byHand));
  return {
    toml: typeof toml === 'string' ? toml : patched(next?.toml, toml),
    byHand: parseList(numbers, parseNumber),
    time: parseNumber(time),
    step: parseOptional(step, parseStep),
    tour: parseOptional(tour, (list) => parseList(list, parseProgress)),
  };
}

function parseProgress(value: unknown): TourProgress {
  const { subject, time, ...optional } = parseObject(value);
  return { ...optional, subject: parseString(subject), time: parseNumber(time) };
}
