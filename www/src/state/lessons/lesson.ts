/**
 * The parts of a lesson: texts, what each step waits for, and how "Show me" does it. A lesson only
 * describes; `guide.ts` leads through it, and `lessons.svelte.ts` shows it.
 */

import type { Majority } from '../../drawing/notes';
import type {
  Action,
  ActionView,
  ClientView,
  CutView,
  EventKind,
  EventView,
  MessageKind,
  MessageView,
  NodeDetail,
  NodeView,
  ServiceView,
  StageView,
  ViolationView,
} from '../../engine/core';
import type { Selected } from '../session/shown-run.svelte';

const DEFAULT_SPEED = 1 / 50;

export interface RunAction extends ActionView {
  /** Names the action by its time and label, which stay the same when the run is opened again. */
  readonly key: string;
}

/** The run at the moment shown. */
export interface RunState {
  readonly time: number;
  readonly step: number;
  readonly nodes: readonly NodeView[];
  readonly clients: readonly ClientView[];
  readonly messages: readonly MessageView[];
  readonly cuts: readonly CutView[];
  readonly violations: readonly ViolationView[];
  readonly service: ServiceView | undefined;
  readonly details: readonly NodeDetail[];
  readonly stage: StageView | undefined;
  /** The last events, oldest first. */
  readonly past: readonly EventView[];
  /** All actions of the run, also those after the moment shown. */
  readonly actions: readonly RunAction[];
  /** The seed, the injected bugs and the settings, as one text. */
  readonly setup: string;
  readonly selected: Selected;
  readonly playing: boolean;
}

/** The run, and what has changed since the goal was set. */
export interface GoalContext extends RunState {
  /** The last events since the goal was set, oldest first. */
  readonly since: readonly EventView[];
  /** The learner's actions since the goal was set. */
  readonly added: readonly RunAction[];
  /** The run when the goal was set. */
  readonly before: RunState;
  /** Whether the learner has gone back in time since. */
  readonly wentBack: boolean;
}

export type Condition = (context: GoalContext) => boolean;
export type FindServer = (run: RunState) => NodeView | undefined;
/** A function that returns the CSS selector of an element to highlight or mark. */
export interface FindElement {
  (run: RunState): string | undefined;
  /** Finds the element's index, if it is an entry. The logs must give that one a cell. */
  findIndex?: (run: RunState) => number | undefined;
}

/** A function that returns the CSS selector of a control that leads toward a goal. */
export type FindControl = (context: GoalContext) => string | undefined;

/** A step of "Show me": first it does something, then time runs. */
export interface DemoStep {
  /** Returns the action to carry out, or undefined for none. */
  readonly act?: (run: RunState) => Action | undefined;
  readonly select?: FindServer;
  readonly selectModel?: boolean;
  /** Goes back in time to the last event of this kind, or by one event if there is none. */
  readonly backTo?: EventKind;
  /** Time runs until this is true, or until the goal is met. */
  readonly until?: Condition;
  /** Whether to advance event by event, because the moment is short. */
  readonly byEvent?: boolean;
}

/** Which servers or clients a move may be done to. */
export interface Role {
  /** Completes the sentence "That was not …". */
  readonly name: string;
  /** Tells whether the one with this id has the role, in the run when the goal was set. */
  readonly has: (id: number, before: RunState) => boolean;
}

/** The Redis commands with which lessons write. */
export type WriteCommand = 'SET' | 'INCR' | 'INCRBY';

/** Something that a goal asks the learner to do. */
export interface Move {
  /**
   * The actions and Redis commands that make the move. No other move of the goal may have one of
   * them.
   */
  readonly verbs: readonly (Action['do'] | WriteCommand)[];
  /** The only Redis command that will do, with its arguments. The default is any. */
  readonly command?: string;
  /** The default is any server or client. */
  readonly target?: Role;
  /** Checks the action's other fields, such as the groups of a partition. */
  readonly value?: (action: Action, before: RunState) => boolean;
  /** How often it is made, each time with another target. The default is once. */
  readonly count?: number | 'any';
}

/** What a step waits for. */
export interface Goal {
  /** What the learner has to do or see. */
  readonly says: string;
  readonly when: Condition;
  /**
   * The moves that the goal asks for, in their order. Any other action, except a read, is a detour;
   * see `detours.ts`. A challenge with many solutions allows anything.
   */
  readonly allows?: readonly Move[] | 'anything';
  /** Whether the moments before the goal was set count too, and the learner may act there. */
  readonly allowsPast?: boolean;
  /**
   * What has happened when the goal is met. It takes the caption's place at that moment, so it must
   * be true however the learner got there: `when` checks all of it that the moves leave open.
   */
  readonly result?: string | ((run: RunState) => string);
  /** How "Show me" does it; without steps, time only has to run. */
  readonly show?: readonly DemoStep[];
  readonly highlight?: readonly FindControl[];
  /** The ways to miss the goal, and what to say then beside "Try again". The first one counts. */
  readonly missed?: readonly Remark[];
  /**
   * Moments on the way to the goal at which the learner has to act. The run pauses at each of them,
   * as it does when a goal is met.
   */
  readonly pauses?: readonly Pause[];
  /** Time passes slowly while this holds, so that no frame skips a short moment that follows. */
  readonly slowWhile?: Condition;
}

/** What to tell the learner while a condition holds. */
export interface Remark {
  readonly when: Condition;
  readonly says: string;
}

export interface Pause extends Remark {
  /** What to do now. Its control is highlighted, and a client's card opens with its request. */
  readonly move?: DemoStep;
}

/** A goal that is met by the right answer. */
export interface Question {
  readonly asks: string;
  readonly choices: readonly Choice[];
}

export interface Choice {
  readonly text: string;
  readonly right: boolean | Condition;
  /** Why it is right or wrong. */
  readonly because: string;
}

/** A few words at a server. */
export interface Note {
  readonly text: string;
  /** What is left of a time, from 0 to 1: drawn as a bar. */
  readonly left?: number;
}

/** A name and a value, as a row of a small table. */
export type Fact = readonly [name: string, value: string];

export interface Step {
  readonly title: string;
  /** Paragraphs; `**strong**` and `` `code` `` are marked. */
  readonly text: readonly string[];
  readonly goals: readonly (Goal | Question)[];
  readonly hint?: string;
  /** A citation, such as `Raft paper, section 5.2`. */
  readonly source?: string;
  /** Simulated time per real time. */
  readonly speed?: number;
  /** Whether the text is about logs, entries or snapshots, so that even phones show the logs. */
  readonly logs?: boolean;
  /** Whether the entries show the numbers that the clients have given their writes. */
  readonly numbersWrites?: boolean;
  /** Returns what the text talks about and the stage doesn't draw. It stands below the text. */
  readonly facts?: (run: RunState) => readonly Fact[];
  /** The key that the caches on the stage show first. */
  readonly key?: string;
  /** Returns the note to draw below a server. */
  readonly note?: (node: NodeView, run: RunState) => Note | undefined;
  readonly majorities?: (run: RunState) => readonly Majority[];
  /**
   * What the text talks about. Unlike what a goal highlights, it stays marked when the step is
   * done.
   */
  readonly marks?: readonly FindElement[];
  /**
   * Kinds of events. When the step is done, the caption tells the last of them, whatever else has
   * happened.
   */
  readonly endsOn?: readonly EventKind[];
  /** A scenario to open for this step. */
  readonly open?: Opening;
}

/** A built-in scenario and where it begins. */
export interface Opening {
  readonly scenario: string;
  /** The moment to open at, in microseconds. The default is the start. */
  readonly at?: number;
}

export interface Lesson {
  readonly id: string;
  readonly title: string;
  readonly opening: Opening;
  /** How many clients the stage draws, unless a further one has a request. The default is all. */
  readonly clients?: number;
  /** Whether the stage leaves out the caches, because no step is about values. */
  readonly hidesCaches?: boolean;
  /** The only kinds of messages that the stage draws while the run pauses at a goal. */
  readonly messages?: readonly MessageKind[];
  readonly steps: readonly Step[];
  /** What the learner should remember, shown at the end. */
  readonly close: string;
}

/** A lesson in the list, before it is loaded. */
export interface LessonEntry {
  readonly id: string;
  readonly name: string;
  readonly about: string;
  readonly load: () => Promise<{ lesson: Lesson }>;
}

export const isQuestion = (goal: Goal | Question): goal is Question => 'choices' in goal;

export const speedOf = (step: Step): number => step.speed ?? DEFAULT_SPEED;

/** Returns the step that opens the run of step `at`. */
export const openerOf = ({ steps }: Lesson, at: number): number =>
  Math.max(
    0,
    steps.findLastIndex((step, index) => index <= at && step.open !== undefined),
  );

/** Returns the scenario that the run of step `at` begins with. */
export const openingOf = (lesson: Lesson, at: number): Opening =>
  lesson.steps[openerOf(lesson, at)]?.open ?? lesson.opening;
