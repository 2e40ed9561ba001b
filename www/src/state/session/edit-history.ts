/**
 * The history of a run's edits, as plain data. Each edit stores the version of the run on its other
 * side: a done edit the one before it, and an undone edit the one after it. Undo and Redo swap that
 * version with the present one. Saved runs keep this history. Scenarios and links don't.
 */
import type { TourSubject } from '../../engine/core';
import { parseList, parseNumber, parseObject, parseOptional } from '../parse';

/** How many edits can be undone. */
export const MAX_EDITS = 50;

/** A completed subject of the tour. */
export interface TourProgress {
  subject: string;
  /** The time of the action that has completed it. */
  time: number;
  /** The time of the first action, if the tour's own experiment has completed it. */
  since?: number | undefined;
}

/** The actions whose steps were open. See `ActionWalkthrough`. */
interface Followed {
  ids: readonly number[];
  areOwn: boolean;
  from?: number | undefined;
  question?: TourSubject | undefined;
}

/** A step of a walkthrough, to which Undo or Redo returns. */
export interface StepBookmark {
  time: number;
  /** The step's position among those of its moment. */
  position: number;
  /** The index of the step whose question was shown, if any. */
  stoppedAt?: number | undefined;
  /** What the steps followed. Without it, they were those of the scenario's story. */
  followed?: Followed | undefined;
}

/** A run between two edits. It names actions by their numbers in its file, not by their ids. */
export interface Version {
  toml: string;
  /** The visitor's actions, in the order in which they were done. */
  byHand: readonly number[];
  /** The moment that was shown. */
  time: number;
  step?: StepBookmark | undefined;
  tour?: readonly TourProgress[] | undefined;
  /**
   * The id under which the core keeps this version, until the run is closed. Unlike the file, that
   * also works for a recording, and for a run that is too large to save.
   */
  id?: number | undefined;
}

/** What the visitor has changed with one gesture. */
export interface Edit {
  /** What follows "Undo: ", such as `n2 crashed` or `changing the seed`. */
  name: string;
  /** How many actions it has added. */
  added: number;
  version: Version;
}

/** The edits that Undo and Redo go through. The last one of each list comes first. */
export interface EditHistory {
  undo: readonly Edit[];
  redo: readonly Edit[];
}

export type Direction = keyof EditHistory;

/** The name of an edit that turns an injected bug on or off. */
export const SWITCHING_BUG = 'switching the injected bug';

/** The name of an edit that runs the editor's text. */
export const EDITING_TEXT = 'editing the scenario';

export const NO_EDITS: EditHistory = { undo: [], redo: [] };

/** Adds a new edit, after which nothing can be redone. */
export const withEdit = ({ undo }: EditHistory, edit: Edit): EditHistory => ({
  undo: [...undo, edit].slice(-MAX_EDITS),
  redo: [],
});

/** Returns the history after an undo or a redo, which has left the version `left`. */
export function afterTravel(history: EditHistory, to: Direction, left: Version): EditHistory {
  const edit = history[to].at(-1);
  if (edit === undefined) return history;
  const remaining = history[to].slice(0, -1);
  const swapped = { ...edit, version: left };
  return to === 'undo'
    ? { undo: remaining, redo: [...history.redo, swapped] }
    : { undo: [...history.undo, swapped], redo: remaining };
}

/** Returns the ids of the versions that the core must keep. */
export const versionIds = ({ undo, redo }: EditHistory): Uint32Array =>
  Uint32Array.from([...undo, ...redo].flatMap(({ version }) => version.id ?? []));

export function parseStep(value: unknown): StepBookmark {
  const { time, position, followed, ...optional } = parseObject(value);
  return {
    ...optional,
    time: parseNumber(time),
    position: parseNumber(position),
    followed: parseOptional(followed, parseFollowed),
  };
}

function parseFollowed(value: unknown): Followed {
  const { ids, areOwn, ...optional } = parseObject(value);
  return { ...optional, ids: parseList(ids, parseNumber), areOwn: areOwn === true };
}

/** Converts a step's references to actions, such as from ids to numbers. */
export function renumbered(
  step: StepBookmark | undefined,
  convert: (ids: readonly number[]) => number[],
): StepBookmark | undefined {
  if (!step?.followed) return step;
  return { ...step, followed: { ...step.followed, ids: convert(step.followed.ids) } };
}
