/**
 * Advances a run while asynchronous clients wait for replies or sleep.
 *
 * Each turn is a task of the event loop, so all pending microtasks run before it. A turn ends at
 * most one wait, and simulates only if none can end. So the program has reacted to one reply before
 * it sees the next, and the history does not depend on real time.
 */
import type { Run } from './run.js';

/** What a client waits for. It ends at `deadline`, in microseconds, or earlier with its reply. */
interface Awaited {
  deadline: number;
  reply?: { client: number; hasArrived(): boolean };
}

interface Wait extends Awaited {
  resolve(): void;
  reject(error: unknown): void;
}

// jsdom hides the global `setImmediate`, and a test's fake timers replace it later.
const setImmediate = globalThis.process?.getBuiltinModule?.('node:timers').setImmediate;

/** Calls `task` after all pending microtasks, without the minimum delay of `setTimeout`. */
function queueTask(task: () => void): void {
  if (setImmediate) {
    setImmediate(task);
    return;
  }
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    task();
  };
  port2.postMessage(null);
}

export class Scheduler {
  /** Sorted by deadline, and then by age. Of those that can end, the first one does. */
  readonly #waits: Wait[] = [];
  #isTurnQueued = false;

  constructor(private readonly run: Run) {}

  /** Resolves when the wait ends. Rejects if the run can't continue, such as after `free`. */
  wait(awaited: Awaited): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waits.push({ ...awaited, resolve, reject });
      this.#waits.sort((a, b) => a.deadline - b.deadline);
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
        for (const { reject } of this.#waits.splice(0)) reject(error);
      }
      this.#queueTurn();
    });
  }

  #takeTurn(): void {
    const { time } = this.run.frame;
    const ended = this.#waits.find((wait) => wait.deadline <= time || wait.reply?.hasArrived());
    if (ended) {
      this.#waits.splice(this.#waits.indexOf(ended), 1);
      ended.resolve();
      return;
    }

    const deadline = Math.min(...this.#waits.map((wait) => wait.deadline));
    const clients = this.#waits.flatMap(({ reply }) => reply?.client ?? []);
    this.run.runUntil(deadline, clients);
  }
}
