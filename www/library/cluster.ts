/** The entry point of the npm package. */
import { leaderOf } from '../src/drawing/membership.js';
import { toFragment } from '../src/state/share/link.js';
import { type ConnectionsView, scenarioText } from '../src/wasm/flotilla_web.js';
import {
  checkOptions,
  invalid,
  MAX_TIME,
  microseconds,
  plainAction,
  serverId,
} from './arguments.js';
import { AsyncClient } from './client.js';
import { CREATE_OPTIONS, createRun } from './create.js';
import { decodeReply, encodeCommand } from './encoding.js';
import { load } from './load.js';
import { Run } from './run.js';
import { Scheduler } from './scheduler.js';
import { Sender } from './sender.js';
import type {
  ActionArgument,
  Argument,
  CachedKey,
  Client,
  ClusterEvent,
  CreateOptions,
  LogEntry,
  Message,
  OpenOptions,
  Reply,
  Server,
  ServerId,
  Violation,
} from './types.js';

export { CommandError, ConnectionError, type ErrorKind } from './errors.js';
export type * from './types.js';

/** The workspace's homepage, which the build inserts. */
declare const HOMEPAGE: string;

const DEFAULT_TIMEOUT = 10_000;
/** The size of the largest scenario that opens. It equals `bounds::TEXT` in the core. */
const MAX_SCENARIO_BYTES = 256 << 10;
const OPEN_OPTIONS = ['timeout', 'wasm'];

/**
 * A simulated Raft cluster that serves Redis commands. Time passes only within a call, or while a
 * client's promise is pending. The same seed and calls always produce the same history. Times are
 * in simulated milliseconds.
 */
export class Cluster {
  readonly #run: Run;
  readonly #timeout: number;
  readonly #scheduler: Scheduler;
  /** Sends the synchronous commands, as the client c1. */
  readonly #sender: Sender;
  /** The highest ID of the clients that are in use. */
  #lastClient = 1;

  private constructor(run: Run, timeout: number) {
    if (!(run instanceof Run)) throw new TypeError('use `await Cluster.create()` instead of `new`');
    this.#run = run;
    this.#timeout = timeout;
    this.#scheduler = new Scheduler(run);
    this.#sender = new Sender(run, this.#lastClient, timeout);
  }

  /**
   * Starts a cluster, and simulates until it has elected a leader. If `settings` prevent that, it
   * returns after a simulated minute, and `leader` may be undefined.
   */
  static async create(options: CreateOptions = {}): Promise<Cluster> {
    checkOptions(options, [...CREATE_OPTIONS, ...OPEN_OPTIONS]);
    const timeout = microseconds('timeout', options.timeout ?? DEFAULT_TIMEOUT);

    await load(options.wasm);
    const run = createRun(options);
    run.runUntilIdle();
    return new Cluster(run, timeout);
  }

  /**
   * Opens a scenario at time 0. Takes the text of a scenario file, or the name of a built-in
   * scenario such as `leader-crash`. Its actions happen as time advances.
   */
  static async open(scenario: string, options: OpenOptions = {}): Promise<Cluster> {
    if (typeof scenario !== 'string')
      throw invalid("the scenario's type", typeof scenario, '"string"');
    checkOptions(options, OPEN_OPTIONS);
    const timeout = microseconds('timeout', options.timeout ?? DEFAULT_TIMEOUT);

    await load(options.wasm);
    const text = scenario.includes('=') ? scenario : scenarioText(scenario);
    return new Cluster(new Run(text), timeout);
  }

  /** The simulated time since the start, in milliseconds. */
  get time(): number {
    return this.#run.time / 1000;
  }

  /** The ID of the running leader with the highest term, if there is one. */
  get leader(): number | undefined {
    return leaderOf(this.#run.nodes)?.id;
  }

  /** The current state of each server, ordered by ID. */
  get servers(): Server[] {
    return this.#run.nodes.map((node) => ({
      id: node.id,
      role: node.status === 'up' ? node.role : 'down',
      term: node.term,
      lastIndex: node.last,
      commitIndex: node.commit,
      appliedIndex: node.applied,
      keys: node.keys,
    }));
  }

  /** The messages in flight, oldest first. */
  get messages(): Message[] {
    const { forwarded }: ConnectionsView = JSON.parse(this.#run.playground.connections());
    return Array.from(this.#run.messages.values(), (message) => {
      // The simulator addresses what a server forwards for a client as that client's message.
      const { from, to } = forwarded.find(({ id }) => id === message.id) ?? message;
      const { id, kind, label, sentAt, arrivesAt } = message;
      return { id, from, to, kind, label, sentAt: sentAt / 1000, arrivesAt: arrivesAt / 1000 };
    });
  }

  /** Returns the newest 200 entries of a server's log, oldest first, or none while it is down. */
  log(server: ServerId): LogEntry[] {
    const entries = this.#run.playground.logEntries(serverId(server, this.servers.length));
    return entries.map(({ index, term, text, durable, committed, applied }) => ({
      index,
      term,
      description: text,
      isDurable: durable,
      isCommitted: committed,
      isApplied: applied,
    }));
  }

  /** Returns the keys and values that a server has applied, or none while it is down. */
  cache(server: ServerId): CachedKey[] {
    const keys = this.#run.playground.cachedKeys(serverId(server, this.servers.length));
    return keys.map(({ database, key, kind, value, expiresIn }) => ({
      database,
      key: decodeReply(key) as CachedKey['key'],
      type: kind,
      value: decodeReply(value),
      ttl: expiresIn == null ? undefined : expiresIn / 1000,
    }));
  }

  /** A hash of the history so far. The playground shows the same one under Share. */
  get fingerprint(): string {
    return this.#run.playground.fingerprint();
  }

  /**
   * Sends a Redis command, simulates until its reply, and returns the decoded reply. Throws a
   * `CommandError` on an error reply, or if none arrives within the cluster's `timeout`.
   */
  command(name: string, ...args: Argument[]): Reply {
    const request = this.#sender.send(encodeCommand(name, args));
    while (!this.#sender.hasEnded(request) && this.#run.time < request.deadline) {
      this.#run.runUntil(request.deadline, [this.#sender.id]);
    }
    return this.#sender.finish(request);
  }

  /**
   * Returns a new asynchronous client, which is independent of the others and of `command`. Throws
   * if it is called more often than the option `clients` allows.
   */
  client(): Client {
    const id = this.#lastClient + 1;
    if (id > this.#run.clientCount) {
      throw new Error(
        `the cluster has no client left. Pass \`clients: ${id - 1}\` to Cluster.create, ` +
          `or set \`[clients] count = ${id}\` in the scenario`,
      );
    }
    this.#lastClient = id;
    return new AsyncClient(this.#run, this.#scheduler, new Sender(this.#run, id, this.#timeout));
  }

  /** Crashes a server, which loses its memory and any unsynced data. */
  crash(server: ServerId): void {
    this.act({ do: 'crash', node: serverId(server, this.servers.length) });
  }

  /** Starts a server that is down. It recovers from its disk. */
  restart(server: ServerId): void {
    this.act({ do: 'restart', node: serverId(server, this.servers.length) });
  }

  /**
   * Cuts the links between groups of servers, as in `partition([1], [2, 3])`. The servers that are
   * not listed form one more group.
   */
  partition(...groups: ServerId[][]): void {
    const all = this.servers.map(({ id }) => id);
    const listed = groups.map((group) => {
      if (!Array.isArray(group)) throw invalid('a group', group, 'an array of server IDs');
      return group.map((server) => serverId(server, all.length));
    });
    const rest = all.filter((id) => !listed.flat().includes(id));
    const sides = [...listed, rest].filter((group) => group.length > 0);
    if (sides.length < 2) throw invalid('the partition', sides, 'at least two groups');
    this.act({ do: 'partition', groups: sides });
  }

  /** Restores all cut links. */
  heal(): void {
    this.act({ do: 'heal' });
  }

  /** Performs any scenario action now. Throws if it is malformed or currently impossible. */
  act(action: ActionArgument): void {
    this.#run.act(plainAction(action));
  }

  /** Simulates the given number of milliseconds. */
  advance(milliseconds: number): void {
    const duration = microseconds('the duration', milliseconds, MAX_TIME - this.time);
    this.#run.runUntil(this.#run.time + duration);
  }

  /** Returns all events so far, oldest first, except for routine ones such as messages. */
  events(): ClusterEvent[] {
    return this.#run.events();
  }

  /** Returns the invariant violations so far. */
  violations(): Violation[] {
    return this.#run.violations.map(({ time, check, nodes, sentence }) => ({
      time: time / 1000,
      invariant: check,
      servers: nodes,
      description: sentence,
    }));
  }

  /**
   * Returns a URL that opens this run at the current time, in the playground at `site`. That
   * defaults to the package's homepage. Throws if the run is too large for a URL.
   */
  link(site: string | URL = HOMEPAGE): string {
    if (!/^https?:\/\/./i.test(String(site))) throw invalid('site', site, 'an HTTP or HTTPS URL');
    const { time, step } = this.#run;
    const toml = this.#run.playground.toml();
    if (new TextEncoder().encode(toml).length > MAX_SCENARIO_BYTES)
      throw new Error('this run is too large for a link: its scenario exceeds 256 KiB');
    return new URL(toFragment({ toml, time, step }), site).href;
  }

  /**
   * Releases the cluster's WebAssembly memory without waiting for garbage collection. The pending
   * promises of its clients reject.
   */
  free(): void {
    this.#run.free();
  }
}
