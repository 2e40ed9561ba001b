/** Tracks the state of one run. Times are in microseconds. */
import { errorText } from '../src/engine/error-text.js';
import {
  type Action,
  type EventKind,
  type EventView,
  type Frame,
  type MessageView,
  type NodeView,
  type PageUpdate,
  Playground,
  type SettingChange,
  type ViolationView,
} from '../src/wasm/flotilla_web.js';
import { MAX_TIME } from './arguments.js';
import type { ClusterEvent } from './types.js';

/** The most steps to simulate in one call. The core can free memory only between calls. */
const MAX_STEPS = 10_000;

type ExplainedEvent = Pick<EventView, 'place' | 'kind' | 'weight' | 'caption' | 'reason'>;
/** A line of `Playground.traceJsonLines`. */
type TraceLine = ExplainedEvent & { timeUs: number };

export class Run {
  time = 0;
  step = 0;
  readonly clientCount: number;
  #playground: Playground | undefined;
  /**
   * The frame of the current moment, or undefined if it was not needed yet. Building one costs
   * more than simulating a command.
   */
  #frame: Frame | undefined;
  /** The step of the latest frame that was read. */
  #frameStep = 0;
  /** The state of all servers. A frame has only those that changed. */
  readonly #nodes: NodeView[] = [];
  readonly #messages = new Map<number, MessageView>();
  readonly #events: ClusterEvent[] = [];
  /** The last step whose events are in `#events`. */
  #collectedStep = 0;

  /** Starts a scenario, with `changes` to its settings, and with `bugs` injected. */
  constructor(scenario: string, changes: SettingChange[] = [], bugs: string[] = []) {
    this.#playground = new Playground(scenario);
    if (bugs.length > 0) this.#injectBugs(bugs);
    const refusal = changes.length > 0 && this.#playground.configure(changes);
    if (refusal) throw new Error(refusal.sentence);

    this.clientCount = this.#currentFrame().clients.length;
  }

  get nodes(): readonly NodeView[] {
    this.#currentFrame();
    return this.#nodes;
  }

  /** The messages in flight, by their IDs. */
  get messages(): ReadonlyMap<number, MessageView> {
    this.#currentFrame();
    return this.#messages;
  }

  get violations(): readonly ViolationView[] {
    return this.#currentFrame().violations;
  }

  get playground(): Playground {
    if (!this.#playground) throw new Error('this cluster has been freed');
    return this.#playground;
  }

  /** Returns the time that is `duration` from now, or the end of the longest run. */
  timeAfter(duration: number): number {
    return Math.min(this.time + duration, MAX_TIME * 1000);
  }

  /** Performs an action. Throws if it is malformed, or if the simulator refuses it. */
  act(action: Action): void {
    this.playground.act(action);
    this.#update();

    const refusal = this.playground.refusal();
    if (refusal !== undefined) throw new Error(refusal);
  }

  /** Simulates until `time`, or until the transcript of one of `clients` changes. */
  runUntil(time: number, clients: number[] = []): void {
    while (!this.playground.runUntilReply(time, Uint32Array.from(clients), MAX_STEPS));
    this.#update();
  }

  runUntilIdle(): void {
    while (!this.playground.runUntilIdle(MAX_STEPS));
    this.#update();
  }

  /** Returns all events so far. It replays the steps whose events no frame has delivered. */
  events(): ClusterEvent[] {
    this.#currentFrame();
    while (this.#collectedStep < this.step) {
      const { text, next } = this.playground.traceJsonLines(this.#collectedStep, this.step);
      for (const line of text.split('\n').filter(Boolean)) {
        const event: TraceLine = JSON.parse(line);
        this.#addEvent(event, event.timeUs);
      }
      this.#collectedStep = next ?? this.step;
    }
    return [...this.#events];
  }

  free(): void {
    this.#playground?.free();
    this.#playground = undefined;
  }

  #injectBugs(bugs: string[]): void {
    try {
      this.playground.setMutants(bugs);
    } catch (error) {
      // The core names the field of a scenario file.
      throw new Error(errorText(error).replace(/^mutants/, 'a name in bugs'));
    }
  }

  /** Notes that the run has moved on. */
  #update(): void {
    this.time = this.playground.time();
    this.step = this.playground.step();
    this.#frame = undefined;
  }

  #addEvent({ place, kind, weight, caption, reason }: ExplainedEvent, time: number): void {
    if (weight === 'trace') return;
    this.#events.push({
      time: time / 1000,
      place,
      kind: kind as EventKind,
      isMajor: weight === 'story',
      caption,
      reason,
    });
  }

  /** Returns the frame, whose events are collected if they continue `#events` without a gap. */
  #currentFrame(): Frame {
    if (this.#frame) return this.#frame;

    // A glance spares the core a replay if too much has happened for one frame.
    const { frame }: PageUpdate = JSON.parse(this.playground.update(0, undefined, undefined, true));
    for (const node of frame.nodes) this.#nodes[node.id - 1] = node;
    for (const id of frame.messagesGone) this.#messages.delete(id);
    for (const message of frame.messages) this.#messages.set(message.id, message);

    if (this.#collectedStep === this.#frameStep && !frame.eventsReplaced) {
      for (const event of frame.events) this.#addEvent(event, event.time);
      this.#collectedStep = frame.step;
    }
    this.#frameStep = frame.step;
    this.#frame = frame;
    return frame;
  }
}
