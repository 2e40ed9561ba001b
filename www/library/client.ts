/** The asynchronous client that `Cluster.client` returns. */
import { MAX_TIME, microseconds } from './arguments.js';
import { type Command, encodeCommand } from './encoding.js';
import { ConnectionError } from './errors.js';
import type { Run } from './run.js';
import { AT_ONCE, type Scheduler } from './scheduler.js';
import type { Sender } from './sender.js';
import type { Argument, Client, Reply } from './types.js';

export class AsyncClient implements Client {
  /** Whether a command is in flight, or about to be sent. */
  #isBusy = false;
  /** The commands that wait for earlier ones, oldest first. */
  readonly #queue: { resolve(): void; reject(error: Error): void }[] = [];

  constructor(
    private readonly run: Run,
    private readonly scheduler: Scheduler,
    private readonly sender: Sender,
  ) {}

  get name(): string {
    return `c${this.sender.id}`;
  }

  async command(name: string, ...args: Argument[]): Promise<Reply> {
    let command: Command;
    try {
      command = encodeCommand(name, args);
    } catch (error) {
      return this.#rejectLater(error);
    }

    if (this.#isBusy) {
      await new Promise<void>((resolve, reject) => this.#queue.push({ resolve, reject }));
    }
    this.#isBusy = true;

    try {
      const request = this.sender.send(command);
      const reply = { client: this.sender.id, hasArrived: () => this.sender.hasEnded(request) };
      await this.scheduler.wait({ deadline: request.deadline, reply });
      return this.sender.finish(request);
    } catch (error) {
      if (error instanceof ConnectionError) this.#rejectQueue(error);
      throw error;
    } finally {
      const next = this.#queue.shift();
      this.#isBusy = next !== undefined;
      next?.resolve();
    }
  }

  async sleep(milliseconds: number): Promise<void> {
    let duration: number;
    try {
      duration = microseconds('the duration', milliseconds, MAX_TIME - this.run.time / 1000);
    } catch (error) {
      return this.#rejectLater(error);
    }
    // Always let time pass, or a loop around `sleep(0)` would keep every reply from arriving.
    await this.scheduler.wait({ deadline: this.run.timeAfter(Math.max(duration, 1)) });
  }

  /** Rejects in a turn of its own, so that a loop that retries can't block the event loop. */
  async #rejectLater(error: unknown): Promise<never> {
    await this.scheduler.wait({ deadline: AT_ONCE });
    throw error;
  }

  /** Fails the queued commands, because they may be the rest of a transaction that is gone. */
  #rejectQueue(cause: ConnectionError): void {
    const message = `${this.name} lost its connection in an earlier command. This one was not sent`;
    for (const { reject } of this.#queue.splice(0))
      reject(new ConnectionError('not-applied', message, { cause }));
  }
}
