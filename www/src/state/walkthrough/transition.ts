/**
 * Decides which walkthrough is open after each thing that the visitor does. It knows nothing of the
 * playground.
 */
import type { StoryStepView, TourSubject } from '../../engine/core';

export type Task = 'free' | 'lesson' | 'exercise';

/** The steps that the core generates for what follows some actions, or a server's recovery. */
export interface ActionWalkthrough {
  of: 'actions';
  ids: readonly number[];
  /** Whether the steps address the visitor as the one who acted. */
  areOwn: boolean;
  /** The time of the recovery at which the steps begin, if they don't begin with an action. */
  from?: number | undefined;
  /** The tour's question, if these actions are the experiment that answers it. */
  question?: TourSubject | undefined;
  /** What was open before. Taking back all these actions returns to it. */
  before?: Walkthrough | undefined;
  /** The index of the story's step from which a link has led to this recovery. */
  storyStep?: number | undefined;
}

export type Walkthrough =
  { of: 'story' } | { of: 'incident'; title: string; steps: StoryStepView[] } | ActionWalkthrough;

export interface WalkthroughState {
  task: Task;
  walkthrough: Walkthrough | undefined;
  /** The visitor's last actions, if their steps are only offered. */
  offered: readonly number[];
}

export interface Acted {
  is: 'acted';
  ids: readonly number[];
  /**
   * When the steps open: `always` also pauses a run that plays, `paused` leaves such a run alone,
   * `continued` only adds to the steps of earlier actions, and `never` only offers them.
   */
  opens: 'always' | 'paused' | 'continued' | 'never';
  /** Whether a button has promised the steps. They then open in a lesson too. */
  isPromised: boolean;
  isPlaying: boolean;
  /** Whether the open steps have not reached their outcome. */
  isUnfinished: boolean;
}

export type Input =
  | Acted
  /** Another run has opened. */
  | { is: 'opened'; task: Task; hasStory: boolean }
  | { is: 'taskChanged'; task: Task }
  /**
   * An action was taken back or moved, or another branch is shown. `ids` are the run's actions now.
   */
  | { is: 'actionsChanged'; ids: readonly number[] }
  /** The run has changed in a way that generated steps don't follow, such as by another seed. */
  | { is: 'outdated' }
  | { is: 'playedPast' }
  | { is: 'reachedRecovery'; time: number }
  | { is: 'requested'; walkthrough: Walkthrough }
  | { is: 'closed' };

export interface Outcome extends WalkthroughState {
  /** Whether the run must pause for the walkthrough. */
  pauses: boolean;
}

export const STORY: Walkthrough = { of: 'story' };

/** Returns the steps that begin with the recovery at this time. */
export function stepsFrom(time: number): ActionWalkthrough {
  return { of: 'actions', ids: [], areOwn: false, from: time };
}

/** Tells whether steps, a lesson or an exercise lead. No other guide then opens by itself. */
export const isGuided = ({ task, walkthrough }: WalkthroughState): boolean =>
  task !== 'free' || walkthrough !== undefined;

export function transition(state: WalkthroughState, input: Input): Outcome {
  const { task, walkthrough } = state;
  const unchanged: Outcome = { ...state, pauses: false };
  const showing = (next: Walkthrough | undefined, pauses = false): Outcome => ({
    task,
    walkthrough: next,
    offered: [],
    pauses,
  });

  switch (input.is) {
    case 'acted':
      return afterAction(state, input);
    case 'opened': {
      const tellsStory = input.hasStory && input.task !== 'exercise';
      return { ...showing(tellsStory ? STORY : undefined), task: input.task };
    }
    case 'taskChanged':
      if (input.task === task || input.task === 'free') return { ...unchanged, task: input.task };
      return { ...showing(undefined), task: input.task };
    case 'actionsChanged':
      return { ...unchanged, walkthrough: remaining(walkthrough, input.ids) };
    case 'outdated':
      return showing(storyBelow(walkthrough));
    case 'playedPast':
      return walkthrough?.of === 'actions' ? showing(undefined) : unchanged;
    case 'reachedRecovery':
      if (isGuided(state)) return unchanged;
      return showing(stepsFrom(input.time), true);
    case 'requested': {
      const wanted = input.walkthrough;
      if (wanted.of !== 'actions') return showing(wanted);
      return showing({ ...wanted, before: storyBelow(walkthrough) }, true);
    }
    case 'closed':
      return { ...unchanged, walkthrough: undefined };
  }
}

function afterAction({ task, walkthrough }: WalkthroughState, acted: Acted): Outcome {
  const { ids } = acted;
  const earlier = walkthrough?.of === 'actions' ? walkthrough : undefined;
  const opensInFreePlay = {
    always: true,
    paused: !acted.isPlaying,
    continued: !acted.isPlaying && earlier !== undefined,
    never: false,
  }[acted.opens];
  const opens = acted.isPromised ? task !== 'exercise' : task === 'free' && opensInFreePlay;
  if (!opens) {
    const offered = task === 'free' ? ids : [];
    return { task, walkthrough: storyBelow(walkthrough), offered, pauses: false };
  }

  const next: ActionWalkthrough =
    earlier && acted.isUnfinished
      ? { ...earlier, ids: [...earlier.ids, ...ids], question: undefined }
      : { of: 'actions', ids, areOwn: true, before: walkthrough };
  return { task, walkthrough: next, offered: [], pauses: true };
}

/** Returns the story, if a walkthrough is the story or has begun in it. */
function storyBelow(walkthrough: Walkthrough | undefined): Walkthrough | undefined {
  if (walkthrough?.of === 'actions') return storyBelow(walkthrough.before);
  return walkthrough?.of === 'story' ? walkthrough : undefined;
}

/** Returns what is left of a walkthrough in a run that has only these actions. */
function remaining(
  walkthrough: Walkthrough | undefined,
  actions: readonly number[],
): Walkthrough | undefined {
  if (walkthrough?.of !== 'actions') return storyBelow(walkthrough);
  const ids = walkthrough.ids.filter((id) => actions.includes(id));
  const isEmpty = ids.length === 0 && walkthrough.from === undefined;
  return isEmpty ? remaining(walkthrough.before, actions) : { ...walkthrough, ids };
}
