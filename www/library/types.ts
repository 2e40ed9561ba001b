/** The public types of the npm package. All times are in simulated milliseconds. */
import type {
  Action,
  CachedKeyView,
  EventKind,
  MessageKind,
  RoleKind,
} from '../src/wasm/flotilla_web.js';

export type { Action } from '../src/wasm/flotilla_web.js';

/** The URL of the WebAssembly module, or its bytes. In Node.js, it can also be a file's path. */
export type WasmSource = string | URL | Uint8Array | ArrayBuffer;

export interface OpenOptions {
  /** How long `command` waits for a reply, in simulated milliseconds. Defaults to 10,000. */
  timeout?: number;
  /** The module, if a bundler has moved it. All clusters share the first one that loads. */
  wasm?: WasmSource;
}

export interface CreateOptions extends OpenOptions {
  /** The number of servers, from 1 to 9. Defaults to 3. */
  servers?: number;
  /** The seed of all random choices. Defaults to 0. */
  seed?: number;
  /** @deprecated Has no effect: the package simulates the server of its own version. */
  release?: string;
  /** How many clients `Cluster.client` can return, up to 63. Defaults to 0. */
  clients?: number;
  /** Scenario settings by their paths, such as `{ 'network.latency': '20ms' }`. */
  settings?: Record<string, string | number | boolean>;
  /** The names of bugs to inject, such as `votes-twice`. */
  bugs?: string[];
  /** Replaces the playground's limits on keys, values, batches and TTLs with a real server's. */
  limits?: 'server';
}

/** A server's ID, from 1. `undefined` is allowed so that `leader` can be passed, but throws. */
export type ServerId = number | undefined;

/** An `Action` in which each server is a `ServerId`, so that it can name `leader`. */
export type ActionArgument = WithServerIds<Action>;

type WithServerIds<A> = {
  [Field in keyof A]: Field extends ServerField ? Ids<A[Field]> : A[Field];
};
type ServerField =
  | 'node'
  | 'nodes'
  | 'from'
  | 'to'
  | 'groups'
  | 'voters'
  | 'learners'
  | 'add'
  | 'remove'
  | 'replaces'
  | 'except';
type Ids<T> = T extends number ? ServerId : T extends (infer Item)[] ? Ids<Item>[] : T;

export type Argument = string | number | bigint | Uint8Array;

/**
 * A decoded RESP2 reply. An integer is a `bigint` only if a number can't hold it exactly, and a
 * string is a `Uint8Array` only if it is not valid UTF-8.
 */
export type Reply = string | number | bigint | Uint8Array | null | Reply[];

/** An asynchronous client, with its own session and transaction state. */
export interface Client {
  /** Its name in events, messages and the playground, such as `c2`. */
  readonly name: string;
  /**
   * Sends a Redis command once this client's earlier ones have ended, and resolves to the decoded
   * reply. Rejects with a `CommandError` on an error reply, or if none arrives within the cluster's
   * `timeout`.
   */
  command(name: string, ...args: Argument[]): Promise<Reply>;
  /** Resolves after the given number of simulated milliseconds. */
  sleep(milliseconds: number): Promise<void>;
}

export interface Server {
  id: number;
  /** Its Raft role, or `down` if it is not running. */
  role: RoleKind | 'down';
  term: number;
  /** The index of the last entry in its log. */
  lastIndex: number;
  commitIndex: number;
  appliedIndex: number;
  /** The number of keys in its cache. */
  keys: number;
}

export interface LogEntry {
  index: number;
  term: number;
  /** What it carries, as the playground words it. Long values are shortened. */
  description: string;
  /** Whether this server has persisted it. */
  isDurable: boolean;
  /** Whether this server knows that it is committed. */
  isCommitted: boolean;
  isApplied: boolean;
}

export interface CachedKey {
  database: number;
  key: string | Uint8Array;
  /** Its type, as `TYPE` names it. */
  type: CachedKeyView['kind'];
  /** The whole value, as GET, HGETALL, LRANGE, SMEMBERS, ZRANGE WITHSCORES or XRANGE lists it. */
  value: Reply;
  /** Its time to live, as of the last entry that the server has applied. */
  ttl: number | undefined;
}

export interface Message {
  id: number;
  /** A server such as `n1`, a client such as `c1`, or `model`. */
  from: string;
  to: string;
  kind: MessageKind;
  /** The playground's short text for it, such as `append 13`. */
  label: string;
  sentAt: number;
  /** When it is due. A fault may still drop it. */
  arrivesAt: number;
}

export interface ClusterEvent {
  time: number;
  /** Where it happened: a server such as `n1`, a client such as `c1`, `model` or `world`. */
  place: string;
  kind: EventKind;
  /** Whether it is a major event, such as an election or a fault. */
  isMajor: boolean;
  /** What happened, as the playground words it. */
  caption: string;
  /** Why it happened, unless the caption already says so. */
  reason: string | undefined;
}

export interface Violation {
  time: number;
  /** The name of the violated invariant. */
  invariant: string;
  /** The servers involved, if they are known. */
  servers: number[];
  description: string;
}
