/**
 * The worker that owns the core. It answers requests in the order in which they come. During a long
 * run it does not wait for the page to draw, but lets other messages in now and then.
 */
import { CorePanic, guard, LIBRARY, load, Playground, TracePlayground } from './core';
import { errorText } from './error-text';
import type {
  CoreAnswer,
  CoreModule,
  CoreRequest,
  Method,
  NumberedRequest,
  RawUpdate,
  RunControl,
  RunSource,
  UpdateOptions,
} from './protocol';
import { MethodMissing, NOT_OF_TRACES } from './protocol';

/** The number of simulation steps between two readings of the clock. */
const STEPS_PER_CALL = 50;
/** Other messages are let in this often, in milliseconds. */
const YIELD_EVERY = 4;
/** Time between two updates if the page keeps up, in milliseconds. */
const UPDATE_EVERY = 33;
/** If the page draws nothing for this long, it is hidden and the run waits, in milliseconds. */
const HIDDEN_AFTER = 1_000;

type AnyFunction = (...args: readonly unknown[]) => unknown;

type OpenRun = Playground | TracePlayground;

let playground: OpenRun | undefined;
/** The core's count of changes when the page got the scenario file. */
let sentChanges: number | undefined;
let sentConnections = '';

/** The `run` request that is being answered. */
let currentRun: { options: UpdateOptions; drawn: boolean; halted: boolean } | undefined;
/** Continues `currentRun`, after other messages were let in. */
let resume: () => void = () => undefined;

function open(source: RunSource): OpenRun {
  if (typeof source === 'string') return new Playground(source);
  return 'trace' in source
    ? new TracePlayground(source.trace)
    : Playground.fromRecording(source.recording, source.isLive);
}

function answer(request: Exclude<CoreRequest, { do: 'run' }>): unknown {
  switch (request.do) {
    case 'library':
      return (LIBRARY[request.name] as AnyFunction)(...request.args);
    case 'open': {
      const next = open(request.scenario);
      playground?.free();
      playground = next;
      sentChanges = undefined;
      sentConnections = '';
      return updateWithFile(next, undefined, request.options);
    }
    case 'ask':
      return call(requireOpenRun(), request.method, request.args);
    case 'go': {
      const { method, args } = request;
      const result = method && call(requireOpenRun(), method, args);
      return updateWithFile(requireOpenRun(), result, request.options);
    }
  }
}

/**
 * Answers a `run` request in slices of time. Returns undefined if halted, since the next command
 * shows another moment.
 */
async function run(
  id: number,
  request: CoreRequest & { do: 'run' },
): Promise<RawUpdate | undefined> {
  const target = requireOpenRun();
  const args = [...request.args, STEPS_PER_CALL];
  const options = { ...request.options, servers: 0, newestOnly: true };
  const state = { options, drawn: true, halted: false };
  currentRun = state;
  let updateAt = performance.now() + request.firstUpdateAfter;

  for (;;) {
    const until = performance.now() + YIELD_EVERY;
    let done: unknown;
    do done = guard(() => call(target, request.method, args));
    while (done !== true && performance.now() < until);
    if (done === true) return guard(() => update(target, true, request.options));

    if (state.drawn && performance.now() >= updateAt) {
      send({ id, progress: guard(() => update(target, false, state.options)) });
      state.drawn = false;
      updateAt = performance.now() + UPDATE_EVERY;
    }

    const resumed = new Promise<void>((resolve) => {
      resume = resolve;
    });
    const hidden = !state.drawn && performance.now() > updateAt + HIDDEN_AFTER;
    if (!hidden) afterMessages(resume);
    await resumed;
    if (state.halted) return undefined;
  }
}

declare const scheduler:
  | { postTask: (callback: () => void, options: { priority: 'background' }) => Promise<void> }
  | undefined;

/** Calls `callback` once the messages that the page has sent are handled. */
function afterMessages(callback: () => void): void {
  // A message from the worker to itself won't do: Chromium lets those overtake the page's for 50 ms
  // and more.
  if (typeof scheduler === 'object') void scheduler.postTask(callback, { priority: 'background' });
  else setTimeout(callback);
}

function onControl(control: RunControl): void {
  if (currentRun === undefined) return;
  if (control.do === 'halt') currentRun.halted = true;
  else Object.assign(currentRun, { options: control.options, drawn: true });
  resume();
}

function requireOpenRun(): OpenRun {
  if (playground === undefined) throw new Error('no scenario is open');
  return playground;
}

function call(target: OpenRun, method: Method, args: readonly unknown[]): unknown {
  const implementation: AnyFunction | undefined = Reflect.get(target, method);
  if (implementation === undefined) throw new MethodMissing(NOT_OF_TRACES);
  // The core writes absence as null; its types say undefined.
  return implementation.apply(target, [...args]) ?? undefined;
}

function update(target: OpenRun, result: unknown, options: UpdateOptions): RawUpdate {
  const { servers, message, server, newestOnly } = options;
  const next: RawUpdate = {
    result,
    update: target.update(servers, message, server, newestOnly),
    stage: target.stage(),
  };
  const logs = target.changedLogs();
  if (logs !== undefined) next.logs = logs;
  if (target instanceof TracePlayground) return next;
  const connections = target.connections();
  if (connections !== sentConnections) next.connections = connections;
  sentConnections = connections;
  return next;
}

/** Like `update`, but adds the scenario file if it has changed. */
function updateWithFile(target: OpenRun, result: unknown, options: UpdateOptions): RawUpdate {
  const next = update(target, result, options);
  const changes = target instanceof TracePlayground ? 0 : target.changes();
  if (changes === sentChanges) return next;
  sentChanges = changes;

  if (target instanceof TracePlayground) {
    const change = { scenario: target.scenario(), keptBefore: 0, keptAfter: 0 };
    const trace = target.trace();
    const hasStory = trace.failure != null;
    return {
      ...next,
      scenarioFile: { ...change, toml: '', settings: [], trace, hasStory },
    };
  }

  const change = target.scenarioChange();
  const toml = target.toml();
  const recording = target.recording() ?? undefined;
  const settings = target.settings();
  const exercise = target.exercise() ?? undefined;
  const hasStory = target.hasStory();
  return {
    ...next,
    scenarioFile: { ...change, toml, settings, exercise, recording, hasStory },
  };
}

let onModule: (module: WebAssembly.Module) => void;
const loaded = new Promise<WebAssembly.Module>((resolve) => {
  onModule = resolve;
}).then(load);

function send(message: CoreAnswer): void {
  postMessage(message);
}

self.onmessage = async ({ data }: MessageEvent<CoreModule | NumberedRequest | RunControl>) => {
  if ('module' in data) {
    onModule(data.module);
    return;
  }
  if (!('id' in data)) {
    onControl(data);
    return;
  }
  const { id } = data;
  try {
    await loaded;
    send({ id, result: data.do === 'run' ? await run(id, data) : guard(() => answer(data)) });
  } catch (error) {
    send({
      id,
      error: errorText(error),
      stopped: error instanceof CorePanic,
      isMethodMissing: error instanceof MethodMissing,
    });
  }
};
// If the core does not load, the answers to requests say so.
loaded.then(
  () => send({ ready: true }),
  () => undefined,
);
