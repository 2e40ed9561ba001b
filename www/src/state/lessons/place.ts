/**
 * Where a learner is in a lesson, as links hold it. Old links stay valid: fields may only be added.
 */
import type { Answer } from './lesson-state';

export interface Moment {
  readonly time: number;
  readonly step: number;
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
}

/** Parses a `LessonPlace` from JSON, and throws if the text is not one. */
export function parsePlace(json: string): LessonPlace {
  const { id, at, met, answers, begins, runs, goalStart } = parseObject(JSON.parse(json));
  return withAddedStep({
    id: parseString(id),
    at: parseCount(at),
    met: Object.values(parseObject(met)).map(parseCount),
    answers: parseRecord(answers, parseAnswer),
    begins: parseRecord(begins, parseMoment),
    runs: parseRecord(runs, parseString),
    goalStart: { ...parseMoment(goalStart), toml: parseString(parseObject(goalStart).toml) },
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

function parseObject(value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null) throw new TypeError('not an object');
  return { ...value };
}

function parseCount(value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new TypeError('not a whole number');
}

function parseString(value: unknown): string {
  if (typeof value !== 'string') throw new TypeError('not a text');
  return value;
}

function parseMoment(value: unknown): Moment {
  const { time, step } = parseObject(value);
  return { time: parseCount(time), step: parseCount(step) };
}

function parseAnswer(value: unknown): Answer {
  const { choice, shown } = parseObject(value);
  return { choice: parseCount(choice), shown: shown === true };
}

const parseRecord = <T>(value: unknown, parse: (one: unknown) => T): Record<string, T> =>
  Object.fromEntries(Object.entries(parseObject(value)).map(([key, entry]) => [key, parse(entry)]));
