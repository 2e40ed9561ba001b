/** The entry point of the npm package. */
import { leaderOf } from '../src/drawing/membership.js';
import { toFragment } from '../src/state/share/link.js';
import { HEADER } from '../src/state/share/newest-level.js';
import { scenarioText } from '../src/wasm/flotilla_web.js';
import {
  checkOptions,
  integer,
  invalid,
  MAX_TIME,
  microseconds,
  plainAction,
  serverId,
} from './arguments.js';
import { Client } from './client.js';
import { load, Run } from './run.js';
import type {
  Action,
  Argument,
  ClusterEvent,
  CreateOptions,
  OpenOptions,
  Reply,
  Server,
  ServerId,
  Violation,
} from './types.js';

export type * from './types.js';

/** The workspace's homepage, which the build inserts. */
declare const HOMEPAGE: string;

const DEFAULT_TIMEOUT = 10_000;
/** The size of the largest cluster. It equals `bounds::NODES` in the core. */
const MAX_SERVERS = 9;

/**
 * A simulated Raft cluster that serves Redis commands. Nothing happens between calls, and the same
 * seed and calls always produce the same history. Times are in simulated milliseconds.
 */
export class Cluster {
  readonly #run: Run;
  readonly #client: Client;

  private constructor(run: Run, timeout: number) {
    if (!(run instanceof Run)) throw new TypeError('use `await Cluster.create()` instead of `new`');
    this.#run = run;
    this.#client = new Client(run, timeout);
  }

  /** Starts a cluster, and simulates until it has elected a leader. */
  static async create(options: CreateOptions = {}): Promise<Cluster> {
    checkOptions(options, ['servers', 'seed', 'timeout']);
    const { servers = 3, seed = 0, timeout } = options;
    const scenario = `${HEADER}
      name = "From JavaScript"
      seed = ${integer('seed', seed, 0, Number.MAX_SAFE_INTEGER)}
      nodes = ${integer('servers', servers, 1, MAX_SERVERS)}
      end = "10s"`;

    const cluster = await Cluster.open(scenario, { timeout });
    cluster.#run.runUntilIdle();
    return cluster;
  }

  /**
   * Opens a scenario at time 0. Takes the text of a scenario file, or the name of a built-in
   * scenario such as `leader-crash`. Its actions happen as time advances.
   */
  static async open(scenario: string, options: OpenOptions = {}): Promise<Cluster> {
    if (typeof scenario !== 'string')
      throw invalid("the scenario's type", typeof scenario, '"string"');
    checkOptions(options, ['timeout']);
    const timeout = microseconds('timeout', options.timeout ?? DEFAULT_TIMEOUT);

    await load();
    const text = scenario.includes('=') ? scenario : scenarioText(scenario);
    return new Cluster(new Run(text), timeout);
  }

  /** The simulated time since the start, in milliseconds. */
  get time(): number {
    return this.#run.frame.time / 1000;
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

  /** A hash of the history so far. The playground shows the same one under Share. */
  get fingerprint(): string {
    return this.#run.playground.fingerprint();
  }

  /**
   * Sends a Redis command, simulates until its reply, and returns the decoded reply. Throws on an
   * error reply, or if none arrives within the cluster's `timeout`.
   */
  command(name: string, ...args: Argument[]): Reply {
    if (typeof name !== 'string' || !/^\S+$/.test(name)) {
      throw invalid('the command name', name, "one word, as in command('GET', 'color')");
    }
    return this.#client.command(name, args);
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
  act(action: Action): void {
    this.#run.act(plainAction(action));
  }

  /** Simulates the given number of milliseconds. */
  advance(milliseconds: number): void {
    const duration = microseconds('the duration', milliseconds, MAX_TIME - this.time);
    this.#run.runUntil(this.#run.frame.time + duration);
  }

  /** Returns all events so far, oldest first, except for routine ones such as messages. */
  events(): ClusterEvent[] {
    return this.#run.events();
  }

  /** Returns the invariant violations so far. */
  violations(): Violation[] {
    return this.#run.frame.violations.map(({ time, check, nodes, sentence }) => ({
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
    const { time, step } = this.#run.frame;
    return new URL(toFragment({ toml: this.#run.playground.toml(), time, step }), site).href;
  }

  /** Releases the cluster's WebAssembly memory without waiting for garbage collection. */
  free(): void {
    this.#run.free();
  }
}
