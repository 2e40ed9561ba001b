/**
 * Where a learner is in a lesson, as links hold it. Old links stay valid: fields may only be added.
 */
import { parseCount, parseList, parseObject, parseRecord, parseString } from '../parse';
import type { Answer } from './lesson-state';

export interface Moment {
  readonly time: number;
  readonly step: number;
}

/** A met goal, with the learner's actions that led to it. Undoing one of them reopens the goal. */
export interface DoneGoal {
  readonly step: number;
  readonly goal: number;
  readonly actions: readonly string[];
}

export interface LessonPlace {
  readonly id: string;
  /** The step that is open. */
  readonly at: number;
  /** How many goals of each step are met. */
  readonly met: readonly number[];
  /** The answered questions, by `goalKey`. */
  readonly answers: Readonly<Record<string, Answer>>;
  /** When each goal was set, by `goalKey`. */
  readonly begins: Readonly<Record<string, Moment>>;
  /** The scenario files of the lesson's other runs, by the step that opens them. */
  readonly runs: Readonly<Record<string, string>>;
  /** The run when the current goal was set. */
  readonly goalStart: Moment & { readonly toml: string };
  /** What Undo needs to reopen a goal. Links before 0.10.0 lack it. */
  readonly undo?:
    | {
        /** The goals that were met in this run. */
        readonly done: readonly DoneGoal[];
        /** The run's actions when the current goal was set. */
        readonly actions: readonly string[];
      }
    | undefined;
}

/** A place with its run, as the browser keeps it for the next visit. */
export interface KeptPlace {
  readonly place: LessonPlace;
  readonly run: Moment & {
    readonly toml: string;
    /** The numbers of the file's actions that the learner has done. */
    readonly byHand: readonly number[];
  };
}

/** Parses a `KeptPlace`, and throws if the value is not one. */
export function parseKeptPlace(value: unknown): KeptPlace {
  const { place, run } = parseObject(value);
  const { toml, byHand } = parseObject(run);
  return {
    place: placeOf(place),
    run: { ...parseMoment(run), toml: parseString(toml), byHand: parseList(byHand, parseCount) },
  };
}

/** Parses a `LessonPlace` from JSON, and throws if the text is not one. */
export const parsePlace = (json: string): LessonPlace => placeOf(JSON.parse(json));

function placeOf(value: unknown): LessonPlace {
  const { id, at, met, answers, begins, runs, goalStart, undo } = parseObject(value);
  return withAddedStep({
    id: parseString(id),
    at: parseCount(at),
    met: parseList(met, parseCount),
    answers: parseRecord(answers, parseAnswer),
    begins: parseRecord(begins, parseMoment),
    runs: parseRecord(runs, parseString),
    goalStart: { ...parseMoment(goalStart), toml: parseString(parseObject(goalStart).toml) },
    undo: undo === undefined ? undefined : parseUndo(undo),
  });
}

/**
 * Renumbers the steps of an old link. Links of 0.1.0 and 0.2.0 count five steps in the lesson on
 * eviction, without today's first one.
 */
function withAddedStep(place: LessonPlace): LessonPlace {
  if (place.id !== 'advisor' || place.met.length !== 5) return place;
  const movedKey = (key: string): string => key.replace(/^\d+/, (step) => `${Number(step) + 1}`);
  const byStep = <T>(record: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(Object.entries(record).map(([key, entry]) => [movedKey(key), entry]));
  return {
    ...place,
    at: place.at + 1,
    met: [1, ...place.met],
    answers: byStep(place.answers),
    begins: byStep(place.begins),
    runs: byStep(place.runs),
  };
}

function parseMoment(value: unknown): Moment {
  const { time, step } = parseObject(value);
  return { time: parseCount(time), step: parseCount(step) };
}

function parseAnswer(value: unknown): Answer {
  const { choice, shown } = parseObject(value);
  return { choice: parseCount(choice), shown: shown === true };
}

function parseUndo(value: unknown): LessonPlace['undo'] {
  const { done, actions } = parseObject(value);
  return { done: parseList(done, parseDoneGoal), actions: parseList(actions, parseString) };
}

function parseDoneGoal(value: unknown): DoneGoal {
  const { step, goal, actions } = parseObject(value);
  return {
    step: parseCount(step),
    goal: parseCount(goal),
    actions: parseList(actions, parseString),
  };
}
