/**
 * Advances a run while asynchronous clients wait for replies or sleep.
 *
 * Each turn is a task of the event loop, so all pending microtasks run before it. A turn ends at
 * most one wait, and simulates only if none can end. So the program has reacted to one reply before
 * it sees the next, and the history does not depend on real time.
 */
import type { Run } from './run.js';

/** The deadline of a wait that ends in the next turn, before all others, and so changes no run. */
export const AT_ONCE = -1;

/** What a client waits for. It ends at `deadline`, in microseconds, or earlier with its reply. */
interface Awaited {
  deadline: number;
  reply?: { client: number; hasArrived(): boolean };
}

interface Wait extends Awaited {
  resolve(): void;
  reject(error: unknown): void;
}

// jsdom hides the global `MessageChannel`.
const threads = globalThis.process?.getBuiltinModule?.('node:worker_threads');

/**
 * Calls `task` after all pending microtasks. Unlike `setTimeout` and `setImmediate`, a message has
 * no minimum delay, and a test's fake timers don't intercept it.
 */
function queueTask(task: () => void): void {
  const { port1, port2 } = new (threads?.MessageChannel ?? MessageChannel)();
  const receive = (): void => {
    port1.close();
    task();
  };
  // Node's own kind of listener needs no `Event`, which jsdom replaces.
  if (threads) port1.on('message', receive);
  else Object.assign(port1, { onmessage: receive });
  port2.postMessage(null);
}

/** Inserts a wait into a sorted list, after all waits whose deadlines are not later. */
function insert(waits: Wait[], wait: Wait): void {
  let [low, high] = [0, waits.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((waits[middle] as Wait).deadline <= wait.deadline) low = middle + 1;
    else high = middle;
  }
  waits.splice(low, 0, wait);
}

export class Scheduler {
  /** Sorted by deadline, and then by age. Of those that can end, the first one does. */
  readonly #waits: Wait[] = [];
  /** The waits for replies, in the same order. A client has at most one, but may sleep often. */
  #replies: Wait[] = [];
  #isTurnQueued = false;

  constructor(private readonly run: Run) {}

  /** Resolves when the wait ends. Rejects if the run can't continue, such as after `free`. */
  wait(awaited: Awaited): Promise<void> {
    return new Promise((resolve, reject) => {
      const wait = { ...awaited, resolve, reject };
      insert(this.#waits, wait);
      if (wait.reply) insert(this.#replies, wait);
      this.#queueTurn();
    });
  }

  #queueTurn(): void {
    if (this.#isTurnQueued || this.#waits.length === 0) return;
    this.#isTurnQueued = true;
    queueTask(() => {
      this.#isTurnQueued = false;
      try {
        this.#takeTurn();
      } catch (error) {
        this.#replies = [];
        for (const { reject } of this.#waits.splice(0)) reject(error);
      }
      this.#queueTurn();
    });
  }

  #takeTurn(): void {
    const { deadline } = this.#waits[0] as Wait;
    const isDue = deadline <= this.run.time;
    const ended = isDue ? this.#waits[0] : this.#replies.find(({ reply }) => reply?.hasArrived());
    if (ended) {
      this.#waits.splice(this.#waits.indexOf(ended), 1);
      this.#replies = this.#replies.filter((wait) => wait !== ended);
      ended.resolve();
      return;
    }

    const clients = this.#replies.flatMap(({ reply }) => reply?.client ?? []);
    this.run.runUntil(deadline, clients);
  }
}
