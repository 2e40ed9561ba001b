/** The public types of the npm package. All times are in simulated milliseconds. */
import type { EventKind, RoleKind } from '../src/wasm/flotilla_web.js';

export type { Action } from '../src/wasm/flotilla_web.js';

export interface OpenOptions {
  /** How long `command` waits for a reply, in simulated milliseconds. Defaults to 10,000. */
  timeout?: number;
}

export interface CreateOptions extends OpenOptions {
  /** The number of servers, from 1 to 9. Defaults to 3. */
  servers?: number;
  /** The seed of all random choices. Defaults to 0. */
  seed?: number;
}

/** A server's ID, from 1. `undefined` is allowed so that `leader` can be passed, but throws. */
export type ServerId = number | undefined;

export type Argument = string | number | bigint | Uint8Array;

/**
 * A decoded RESP2 reply. An integer is a `bigint` only if a number can't hold it exactly, and a
 * string is a `Uint8Array` only if it is not valid UTF-8.
 */
export type Reply = string | number | bigint | Uint8Array | null | Reply[];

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
