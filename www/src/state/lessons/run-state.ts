/** Converts the run that is shown into what a lesson sees of it. */
import type { ActionView } from '../../engine/core';
import type { ShownRun } from '../session/shown-run.svelte';
import type { RunState } from './lesson';

/** The parts of a shown run that a lesson reads. */
export type Shown = Pick<
  ShownRun,
  | Exclude<keyof RunState, 'past' | 'actions' | 'setup' | 'playing'>
  | 'history'
  | 'scenario'
  | 'settings'
>;

/** Numbers the keys that repeat an earlier one, as those of two clicks in one pause may. */
export function distinctKeys(keys: readonly string[]): string[] {
  const counts = new Map<string, number>();
  return keys.map((key) => {
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count === 1 ? key : `${key} (${count})`;
  });
}

function withKeys(actions: readonly ActionView[]): RunState['actions'] {
  const keys = distinctKeys(actions.map(({ time, label }) => `${time} ${label}`));
  return actions.map((action, at) => ({ ...action, key: keys[at] ?? '' }));
}

/** Returns the state of the run. An effect that calls this runs for each moment shown. */
export function runStateOf(shown: Shown, playing: boolean): RunState {
  const { time, step, nodes, clients, messages, cuts, violations } = shown;
  const { service, details, history, selected, stage, scenario } = shown;
  const views = scenario?.actions ?? [];
  let actions: RunState['actions'] | undefined;
  const values = shown.settings.flatMap(({ settings }) => settings.map(({ given }) => given));

  return {
    time,
    step,
    nodes,
    clients,
    messages,
    cuts,
    violations,
    service,
    details,
    past: history.past,
    stage,
    // Outside a lesson, nothing reads them, and a run may have thousands.
    get actions() {
      actions ??= withKeys(views);
      return actions;
    },
    setup: `${scenario?.seed} ${scenario?.mutants} ${values}`,
    selected,
    playing,
  };
}
