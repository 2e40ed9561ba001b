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
} from '../src/wasm/flotilla_web.js';
import { MAX_TIME } from './arguments.js';
import type { ClusterEvent } from './types.js';

/** The most steps to simulate in one call. The core can free memory only between calls. */
const MAX_STEPS = 10_000;

type ExplainedEvent = Pick<EventView, 'place' | 'kind' | 'weight' | 'caption' | 'reason'>;
/** A line of `Playground.traceJsonLines`. */
type TraceLine = ExplainedEvent & { timeUs: number };

export class Run {
  frame: Frame;
  /** The state of all servers. A frame has only those that changed. */
  readonly nodes: NodeView[] = [];
  /** The messages in flight, by their IDs. */
  readonly messages = new Map<number, MessageView>();
  readonly clientCount: number;
  #playground: Playground | undefined;
  readonly #events: ClusterEvent[] = [];
  /** The last step whose events are in `#events`. */
  #collectedStep = 0;

  /** Starts a scenario, with `changes` to its settings, and with `bugs` injected. */
  constructor(scenario: string, changes: SettingChange[] = [], bugs: string[] = []) {
    this.#playground = new Playground(scenario);
    if (bugs.length > 0) this.#injectBugs(bugs);
    const refusal = changes.length > 0 && this.#playground.configure(changes);
    if (refusal) throw new Error(refusal.sentence);

    this.frame = this.#nextFrame();
    this.clientCount = this.frame.clients.length;
  }

  get playground(): Playground {
    if (!this.#playground) throw new Error('this cluster has been freed');
    return this.#playground;
  }

  /** Returns the time that is `duration` from now, or the end of the longest run. */
  timeAfter(duration: number): number {
    return Math.min(this.frame.time + duration, MAX_TIME * 1000);
  }

  /** Performs an action. Throws if it is malformed, or if the simulator refuses it. */
  act(action: Action): void {
    this.playground.act(action);
    this.#update();

    const refusal = this.frame.events.find(
      ({ step, place, kind }) =>
        step === this.frame.step && place === 'world' && kind === 'refused',
    );
    if (refusal) throw new Error(refusal.caption);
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
    while (this.#collectedStep < this.frame.step) {
      const { text, next } = this.playground.traceJsonLines(this.#collectedStep, this.frame.step);
      for (const line of text.split('\n').filter(Boolean)) {
        const event: TraceLine = JSON.parse(line);
        this.#addEvent(event, event.timeUs);
      }
      this.#collectedStep = next ?? this.frame.step;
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

  /** Reads the next frame, and collects its events if they continue `#events` without a gap. */
  #update(): void {
    const wasComplete = this.#collectedStep === this.frame.step;
    this.frame = this.#nextFrame();
    if (!wasComplete || this.frame.eventsReplaced) return;

    for (const event of this.frame.events) this.#addEvent(event, event.time);
    this.#collectedStep = this.frame.step;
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

  #nextFrame(): Frame {
    const { frame }: PageUpdate = JSON.parse(this.playground.update(0));
    for (const node of frame.nodes) this.nodes[node.id - 1] = node;
    for (const id of frame.messagesGone) this.messages.delete(id);
    for (const message of frame.messages) this.messages.set(message.id, message);
    return frame;
  }
}
