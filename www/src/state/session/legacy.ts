/**
 * Converts the saved runs and links of earlier releases: their undo groups, and their outdated
 * expectations.
 */
import type { ActionView } from '../../engine/core';
import {
  parseList,
  parseNumber,
  parseObject,
  parseOptional,
  parseString,
  unlessDamaged,
} from '../parse';
import { HEADER } from '../share/newest-level';
import type { CommandQueue } from './command-queue.svelte';
import {
  EDITING_TEXT,
  type Edit,
  type EditHistory,
  MAX_EDITS,
  parseStep,
  renumbered,
  type StepBookmark,
  SWITCHING_BUG,
  type TourProgress,
} from './edit-history';
import type { SavedProvenance } from './provenance.svelte';
import { parseEditHistory, type SavedHistory } from './saved-history';

/** The changes of one gesture. It names actions by their numbers in the saved file. */
export interface UndoGroup {
  /** The actions that it added. */
  ids: readonly number[];
  /** The injected bugs that were on before, if it switched any. */
  formerBugs?: readonly string[] | undefined;
  formerStep?: StepBookmark | undefined;
}

interface GroupedRun {
  toml: string;
  actions: readonly ActionView[];
  byHand: readonly number[];
  groups: readonly UndoGroup[];
  tour: readonly TourProgress[] | undefined;
  time: number;
}

/** Parses a group from the browser's storage, and throws if it is damaged. */
export function parseGroup(value: unknown): UndoGroup {
  const { ids, formerBugs, formerStep } = parseObject(value);
  return {
    ids: parseList(ids, parseNumber),
    formerBugs: parseOptional(formerBugs, (list) => parseList(list, parseString)),
    formerStep: parseOptional(formerStep, parseStep),
  };
}

/** Makes an edit of each group, and of each action by hand that is in no group. */
export async function editsOfGroups(run: GroupedRun, queue: CommandQueue): Promise<EditHistory> {
  const grouped = new Set(run.groups.flatMap(({ ids }) => ids));
  const singles = run.byHand.flatMap((id): UndoGroup | [] =>
    grouped.has(id) ? [] : { ids: [id] },
  );
  const newestFirst = [...singles, ...run.groups].slice(-MAX_EDITS).reverse();
  // The run opens even if its groups don't suit its file.
  const files = await queue.library('filesBeforeGroups', run.toml, newestFirst).catch(() => []);

  const undo: Edit[] = [];
  let remaining = run.actions.map((_, index) => index + 1);
  for (const [index, { ids, formerStep }] of newestFirst.entries()) {
    const toml = files[index];
    if (toml === undefined) break;
    remaining = remaining.filter((number) => !ids.includes(number));
    const newNumbers = new Map(remaining.map((number, position) => [number, position + 1]));
    const renumber = (numbers: readonly number[]): number[] =>
      numbers.flatMap((number) => newNumbers.get(number) ?? []);
    const times = new Set(remaining.map((number) => run.actions[number - 1]?.time));

    undo.unshift({
      name: run.actions[(ids.at(-1) ?? 0) - 1]?.label ?? SWITCHING_BUG,
      added: ids.length,
      version: {
        toml,
        byHand: renumber(run.byHand),
        time: run.time,
        step: renumbered(formerStep, renumber),
        tour: run.tour?.filter(({ time }) => times.has(time)),
      },
    });
  }
  return { undo, redo: [] };
}

interface SavedFile extends SavedProvenance {
  toml: string;
  edits?: SavedHistory | undefined;
}

function withoutExpect(toml: string): string {
  // A story follows the run's own tables, and may quote the original scenario.
  const [own = ''] = toml.split('\n[story]\n');
  return own.replace(/\n\[expect\].*\n(.+\n)*/, '') + toml.slice(own.length);
}

/**
 * Removes `[expect]` from a changed run and its changed versions, where releases up to 0.11.0 have
 * left it. It stays if it has an exercise's goals, or if the visitor may have typed it.
 */
export function withoutOutdatedExpect<Run extends SavedFile>(run: Run): Run {
  const { toml: storedText, changed } = run;
  if (!changed || storedText.includes('\n[exercise]')) return run;
  const toml = withoutExpect(storedText);
  if (toml === storedText) return run;
  const edits = unlessDamaged(() => parseEditHistory(run.edits));
  if (edits === undefined) return { ...run, toml, storedText };
  if (edits.undo.some(({ name }) => name === EDITING_TEXT)) return run;

  const updated = (edit: Edit): Edit => {
    const { version } = edit;
    if (version.byHand.length === 0) return edit;
    return { ...edit, version: { ...version, toml: withoutExpect(version.toml) } };
  };
  const history = { undo: edits.undo.map(updated), redo: edits.redo.map(updated) };
  return { ...run, toml, storedText, edits: history };
}

/** The first screen's name, and the expectation that only it has. */
const FIRST_SCREEN_LINES = ['\nname = "A client writes"\n', '\nvalues = { visits = "42" }\n'];

/**
 * Removes the first screen's `[expect]` from the scenario of an old link. Its sender has never seen
 * it judged. A link doesn't say whether its run was changed, so any other `[expect]` stays.
 */
export function withoutFirstScreenExpect(toml: string): string {
  const isInherited = FIRST_SCREEN_LINES.every((lines) => toml.includes(lines));
  const isKept = !isInherited || toml.includes(HEADER) || toml.includes('\n[exercise]');
  return isKept ? toml : withoutExpect(toml);
}
