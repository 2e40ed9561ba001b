/** Converts the run that is shown into what a lesson sees of it. */
import type { ActionFacts } from '../../engine/core';
import type { ShownRun } from '../session/shown-run.svelte';
import type { ActionKind, RunState } from './lesson';

/** The parts of a shown run that a lesson reads. */
export type Shown = Pick<
  ShownRun,
  | Exclude<keyof RunState, 'past' | 'actions' | 'setup' | 'playing'>
  | 'history'
  | 'scenario'
  | 'actionFacts'
  | 'settings'
>;

const MARKED_KINDS = ['crash', 'restart', 'network', 'disk'] as const;

function kindOf({ place, marker }: Omit<ActionFacts, 'id'>): ActionKind {
  if (place.startsWith('c')) return 'request';
  const unmarked = place === 'world' ? 'other' : 'server';
  return MARKED_KINDS.find((kind) => kind === marker) ?? unmarked;
}

/** Returns the state of the run. An effect that calls this runs for each moment shown. */
export function runStateOf(shown: Shown, playing: boolean): RunState {
  const { time, step, nodes, clients, messages, cuts, violations } = shown;
  const { service, details, history, selected, stage, scenario, actionFacts } = shown;
  const actions = (scenario?.actions ?? []).map((action) => {
    const facts = actionFacts.get(action.id) ?? { place: 'world' };
    const key = `${action.time} ${action.label}`;
    return { ...action, key, kind: kindOf(facts), place: facts.place };
  });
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
    actions,
    setup: `${scenario?.seed} ${scenario?.mutants} ${values}`,
    selected,
    playing,
  };
}
