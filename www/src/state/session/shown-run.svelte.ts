/**
 * The state of the run at the moment shown. All of it comes from the core's updates. Times are in
 * microseconds.
 */

import { setCalendar } from '../../drawing/time-of-day';
import type {
  ActionView,
  CheckState,
  ClientView,
  ConnectionsView,
  CutView,
  ExerciseView,
  Expectation,
  HitsView,
  LinkEnds,
  LogsView,
  Marker,
  MessageDetail,
  MessageView,
  NodeDetail,
  NodeView,
  RecordingView,
  ScenarioView,
  ServiceView,
  SettingsTable,
  StageView,
  TraceView,
  ViolationView,
} from '../../engine/core';
import type { Update, UpdateOptions } from '../../engine/protocol';
import type { FaultContext } from '../commands/faults';
import { currentEvent, EMPTY_HISTORY, type History, updateHistory, updateMarkers } from './history';
import { updateMessages } from './messages';

/** The object on the stage whose card is open. */
export type Selected =
  | { node: number }
  | { message: number }
  | { client: number }
  | { link: LinkEnds }
  | { model: true }
  | undefined;
/** More servers than a run can have. */
export const ALL_SERVERS = 1_000;
/** While time runs, one more server's details are read this often, in milliseconds. */
const DETAIL_EVERY = 40;

export class ShownRun {
  /** Counts the scenarios opened. */
  opened = $state(0);
  /**
   * Counts the runs, including reruns with other settings or seeds. Answers about an earlier one
   * are ignored.
   */
  run = $state(0);
  /** The scenario file of the moment shown. */
  toml = '';
  /** The settings with which the run was opened, before any change by the visitor. */
  openedSettings: readonly SettingsTable[] | undefined = $state.raw();
  /** Whether the scenario has a story, or the trace a failure to explain. */
  hasStory = $state(false);
  scenario: ScenarioView | undefined = $state.raw();
  /** The visitor's actions on this branch, in the order of time. */
  readonly actionsByHand: readonly ActionView[] = $derived.by(
    () => this.scenario?.actions.filter(({ byHand }) => byHand) ?? [],
  );
  /** Their ids, in the order in which they were done. */
  readonly idsByHand: readonly number[] = $derived(
    this.actionsByHand.map(({ id }) => id).sort((a, b) => a - b),
  );
  /** Their numbers in the scenario file, in the same order. */
  readonly numbersByHand: readonly number[] = $derived.by(() => this.actionNumbers(this.idsByHand));
  /** The number of each action, by its id. Ids are small, so an array is the fastest map. */
  readonly #numbers: readonly number[] = $derived.by(() => {
    const numbers: number[] = [];
    for (const [index, { id }] of this.scenario?.actions.entries() ?? []) numbers[id] = index + 1;
    return numbers;
  });
  settings: readonly SettingsTable[] = $state.raw([]);
  /** The recording of a real cluster that the run began as, if any. */
  recording: RecordingView | undefined = $state.raw();
  /** The trace of a user's own Raft, if the run is one. */
  trace: TraceView | undefined = $state.raw();
  exercise: ExerciseView | undefined = $state.raw();
  time = $state(0);
  step = $state(0);
  /**
   * The latest moment that the run has reached. It is after `time` when the visitor has gone back.
   */
  headTime = $state(0);
  endTime = $state(0);
  /**
   * The time before which the core keeps fewer states, to save memory. Going there takes longer.
   */
  thinnedBefore: number | undefined = $state();
  nodes: readonly NodeView[] = $state.raw([]);
  /** The rows of the log strip, and the servers' recoveries. */
  logs: LogsView | undefined = $state.raw();
  clients: readonly ClientView[] = $state.raw([]);
  connections: ConnectionsView | undefined = $state.raw();
  /** `stage` as JSON, so that an update without a change redraws nothing. */
  #stageText = $state('');
  /** The keys and commands in the drawing. */
  readonly stage: StageView | undefined = $derived(
    this.#stageText === '' ? undefined : JSON.parse(this.#stageText),
  );
  /** The state of the model, the service that advises on evictions. */
  service: ServiceView | undefined = $state.raw();
  /** Hits and misses of reads, over time. */
  found: HitsView | undefined = $state.raw();
  messages: readonly MessageView[] = $state.raw([]);
  cuts: readonly CutView[] = $state.raw([]);
  history: History = $state.raw(EMPTY_HISTORY);
  markers: readonly Marker[] = $state.raw([]);
  violations: readonly ViolationView[] = $state.raw([]);
  /** The result of each check, in the order of the catalogue. */
  rules: readonly CheckState[] = $state.raw([]);
  expectations: readonly Expectation[] = $state.raw([]);
  /** The details of each server, such as its log and its disk. */
  details: readonly NodeDetail[] = $state.raw([]);
  message: MessageDetail | undefined = $state.raw();
  selected: Selected = $state.raw();
  /** Whether the moment shown is what a real cluster or another Raft did, and can't be changed. */
  readonly isReplay = $derived(
    this.trace !== undefined ||
      (this.recording !== undefined &&
        this.time < (this.recording.simulatedFrom ?? Number.POSITIVE_INFINITY)),
  );
  /** Whether the run is a recording that this release can't replay, and only shows. */
  readonly isObserved = $derived(this.recording?.isObserved === true);
  /** Whether the last command led to a single step, not through time. */
  atStep = $state(false);
  readonly present = $derived(currentEvent(this.history, !this.atStep));
  readonly selectedNode = $derived.by(() => {
    const selected = this.selected;
    if (selected === undefined || !('node' in selected)) return undefined;
    return this.nodes.find((node) => node.id === selected.node);
  });
  readonly leader = $derived(
    this.nodes
      .filter((node) => node.status === 'up' && node.role === 'leader')
      .reduce<NodeView | undefined>(
        (best, node) => (best && best.term >= node.term ? best : node),
        undefined,
      ),
  );
  #detailsAt = 0;

  /**
   * Returns a server's name, given its number or an address such as `n1`. Only a trace has names of
   * its own.
   */
  nameOf = (place: number | string): string => {
    const address = typeof place === 'number' ? `n${place}` : place;
    return this.trace?.names[Number(address.slice(1)) - 1] ?? address;
  };

  /**
   * Returns the numbers that these actions have in the scenario file, from 1, in the order of
   * `ids`. Unlike an id, a number still names its action after the file is opened again.
   */
  actionNumbers(ids: readonly number[]): number[] {
    const numbers = this.#numbers;
    return ids.map((id) => numbers[id]).filter((number) => number !== undefined);
  }

  /** Finds an action of this branch by its id. */
  action(id: number | undefined): ActionView | undefined {
    return this.scenario?.actions.findLast((action) => action.id === id);
  }

  /** Returns the ids of the actions with these numbers. It is the inverse of `actionNumbers`. */
  actionIds(numbers: readonly number[]): number[] {
    return numbers.flatMap((number) => this.scenario?.actions[number - 1]?.id ?? []);
  }

  /** Returns what the faults need to know of a server. */
  placeOf(node: NodeView): FaultContext {
    const detail = this.details.find((candidate) => candidate.id === node.id);
    const machine = this.stage?.servers[node.id - 1];
    return { node, detail, machine, servers: this.nodes.length, cuts: this.cuts };
  }

  /**
   * Returns what the next update should contain: all details if `full`, and only a few while time
   * runs.
   */
  updateOptions(full: boolean): UpdateOptions {
    const selected = this.selected;
    const message = selected && 'message' in selected ? selected.message : undefined;
    if (full) return { servers: ALL_SERVERS, message };
    const server = selected && 'node' in selected ? selected.node : undefined;
    // The other servers take turns, so that no frame has to draw them all.
    const due = performance.now() - this.#detailsAt > DETAIL_EVERY;
    if (due) this.#detailsAt = performance.now();
    return { servers: due ? 1 : 0, server, message, newestOnly: true };
  }

  /** Forgets the old run, before the first update of another. */
  clear(): void {
    this.nodes = [];
    this.clients = [];
    this.messages = [];
    this.details = [];
    this.history = EMPTY_HISTORY;
    this.message = undefined;
  }

  showStage(json: string): void {
    this.#stageText = json;
  }

  show({ frame, logs, stage, connections, details, message, scenarioFile }: Update): void {
    if (scenarioFile !== undefined) {
      setCalendar(scenarioFile.recording?.began);
      this.recording = scenarioFile.recording;
      this.trace = scenarioFile.trace;
      this.toml = scenarioFile.toml;
      this.scenario = scenarioFile.scenario;
      this.settings = scenarioFile.settings;
      this.openedSettings ??= scenarioFile.settings;
      this.exercise = scenarioFile.exercise;
      this.hasStory = scenarioFile.hasStory;
    }

    this.rules = frame.checks;
    this.time = frame.time;
    this.step = frame.step;
    this.headTime = frame.headTime;
    this.endTime = frame.endTime;
    this.thinnedBefore = frame.thinnedBefore ?? undefined;
    this.#stageText = stage;

    // Going back in time takes away the servers that were added.
    const servers = this.stage?.servers.length;
    this.nodes = mergeById(this.nodes, frame.nodes, servers);
    this.logs = logs ?? this.logs;
    this.clients = mergeById(this.clients, frame.clients);
    this.connections = this.trace ? undefined : (connections ?? this.connections);
    this.service = frame.service;
    this.found = frame.hits;

    this.messages = updateMessages(this.messages, frame);
    // Here and below, an empty list is not replaced by another empty one, which would cause a
    // redraw.
    if (frame.cuts.length > 0 || this.cuts.length > 0) this.cuts = frame.cuts;
    this.history = updateHistory(this.history, frame);
    this.markers = updateMarkers(this.markers, frame);
    if (frame.violations.length !== this.violations.length) this.violations = frame.violations;
    if (frame.expectations.length > 0 || this.expectations.length > 0)
      this.expectations = frame.expectations;
    this.details = mergeById(this.details, details, servers);

    const selected = this.selected;
    const isSelected = selected && 'message' in selected && message?.view.id === selected.message;
    this.message = isSelected ? message : undefined;
  }
}

/** Replaces the changed items, and drops those above `lastId`. The others stay the same objects. */
export function mergeById<T extends { id: number }>(
  previous: readonly T[],
  changed: readonly T[],
  lastId = Number.POSITIVE_INFINITY,
): readonly T[] {
  if (changed.length === 0 && previous.every(({ id }) => id <= lastId)) return previous;
  const byId = new Map([...previous, ...changed].map((view) => [view.id, view]));
  return [...byId.values()].filter(({ id }) => id <= lastId);
}
