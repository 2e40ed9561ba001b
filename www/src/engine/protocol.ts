/**
 * Messages between the page and the worker that owns the core. Each request has a number, and so
 * has its answer. The methods are those of the core's `Playground`, by name: a new one needs
 * nothing here.
 */
import type {
  ConnectionsView,
  ExerciseView,
  Library,
  LogsView,
  PageUpdate,
  Playground,
  RecordingView,
  ScenarioChange,
  ScenarioView,
  SettingsTable,
  TracePlayground,
  TraceView,
} from './core';

/** Why a trace refuses what only a simulation can do. */
export const NOT_OF_TRACES = 'A trace only shows what a program did.';

/** The error for a method that `TracePlayground` lacks. */
export class MethodMissing extends Error {}

/** The methods of a simulation, and those that only a trace has. */
type Run = Playground & Pick<TracePlayground, 'printed' | 'printedBy' | 'traceText'>;

type AsFunction<F> = F extends (...args: infer _) => unknown ? F : never;
type FunctionNames<T> = {
  [K in keyof T]: T[K] extends (...args: never[]) => unknown ? K : never;
};

export type Method = Exclude<FunctionNames<Run>[keyof Run] & string, 'free'>;
export type Args<M extends Method> = Parameters<AsFunction<Run[M]>>;
export type Result<M extends Method> = ReturnType<AsFunction<Run[M]>>;

/** A function of the core that needs no run. */
export type LibraryFunction = keyof Library;
export type LibraryArgs<F extends LibraryFunction> = Parameters<Library[F]>;
export type LibraryResult<F extends LibraryFunction> = ReturnType<Library[F]>;

/** A method whose last argument limits its steps, and which returns whether it is done. */
export type SteppedMethod = {
  [M in Method]: Result<M> extends boolean
    ? Args<M> extends [...infer _, number]
      ? M
      : never
    : never;
}[Method];
/** The arguments of a `SteppedMethod`, without the limit. */
export type SteppedArgs<M extends SteppedMethod> =
  Args<M> extends [...infer Rest, number] ? Rest : never;

/** What the page needs of the moment shown, besides its frame. */
export interface UpdateOptions {
  /** At most this many changed servers come with their details, those that waited longest first. */
  servers: number;
  /**
   * The selected server. Its details are always sent, so that its card matches the moment shown.
   */
  server?: number | undefined;
  /** The selected message. */
  message?: number | undefined;
  /** Whether to send only the newest of very many events, for a moment that is replaced at once. */
  newestOnly?: boolean;
}

/**
 * The text of a scenario, a trace, or a recording of a real cluster. Of a live one, these are the
 * first frames.
 */
export type RunSource = string | { trace: string } | { recording: Uint8Array; isLive: boolean };

export type CoreRequest =
  | { do: 'library'; name: LibraryFunction; args: readonly unknown[] }
  /** Opens another run. If `scenario` is invalid, the current one stays. */
  | { do: 'open'; scenario: RunSource; options: UpdateOptions }
  | { do: 'ask'; method: Method; args: readonly unknown[] }
  /** Calls the method, if there is one, and answers with an update. */
  | { do: 'go'; method?: Method; args: readonly unknown[]; options: UpdateOptions }
  /**
   * Calls the method until it is done. Updates come meanwhile, the first after `firstUpdateAfter`
   * milliseconds, and other requests are answered in between.
   */
  | {
      do: 'run';
      method: SteppedMethod;
      args: readonly unknown[];
      options: UpdateOptions;
      firstUpdateAfter: number;
    };
export type NumberedRequest = CoreRequest & { id: number };

/** The compiled core, which a worker receives once. Earlier requests wait for it. */
export interface CoreModule {
  module: WebAssembly.Module;
}

/** Controls a `run` request. There is no answer. */
export type RunControl =
  /** The page has drawn the last update, and wants the next one with these options. */
  { do: 'continue'; options: UpdateOptions } | { do: 'halt' };

/** The scenario and its settings. */
export interface ScenarioFile {
  toml: string;
  scenario: ScenarioView;
  hasStory: boolean;
  settings: SettingsTable[];
  recording?: RecordingView | undefined;
  exercise?: ExerciseView | undefined;
  trace?: TraceView;
}

/** An update as the worker sends it. */
export interface RawUpdate<T = unknown> {
  /** What the method returned. */
  result: T;
  /** `PageUpdate` as JSON. */
  update: string;
  /** `StageView` as JSON. */
  stage: string;
  /** `LogsView` as JSON. Absent if it is the same as in the last update. */
  logs?: string;
  /** `ConnectionsView` as JSON. Absent if it is the same as in the last update. */
  connections?: string;
  /** Absent if it is the same as in the last update. Its scenario has only the new actions. */
  scenarioFile?: ScenarioFile & ScenarioChange;
}

/** What the page shows after a method was called. */
export interface Update<T = unknown> extends Pick<RawUpdate<T>, 'result' | 'stage'>, PageUpdate {
  logs: LogsView | undefined;
  connections: ConnectionsView | undefined;
  scenarioFile: ScenarioFile | undefined;
}

export type CoreAnswer =
  /** The core is loaded. */
  | { ready: true }
  | { id: number; result: unknown }
  /** A `run` request is not done yet. */
  | { id: number; progress: RawUpdate }
  /**
   * An error loses its class between threads. With `stopped`, the core panicked and can't be used
   * any more. With `isMethodMissing`, the error was a `MethodMissing`.
   */
  | { id: number; error: string; stopped: boolean; isMethodMissing: boolean };
