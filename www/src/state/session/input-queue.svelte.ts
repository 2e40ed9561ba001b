/**
 * Makes the visitor's inputs take effect in the order given. An input waits until the playground is
 * no longer busy with earlier ones, so it sees the same state however quickly it follows them.
 */
import type { Session } from './session.svelte';

/** How long slow work, such as a seek or a download, may hold up input, in milliseconds. */
const MAX_WAIT = 2_000;

export class InputQueue {
  /** The handlers of the waiting inputs, oldest first. */
  #waiting: readonly (() => unknown)[] = $state.raw([]);
  /** Whether the work in progress can take arbitrarily long. */
  readonly #isOpenEnded: boolean = $derived.by(() => {
    const { playback, queue } = this.session;
    // A seek within other work, such as an undo or a step, must finish unless it is cancelled.
    const isPlainSeek = playback.showsProgress && queue.busy === 1;
    return isPlainSeek || queue.slow > 0;
  });
  /** Whether such work has exceeded `MAX_WAIT`. Input then proceeds, and may interrupt it. */
  #isOverdue = $state(false);
  /** Whether an input that has waited is being handled. What it triggers shares its turn. */
  isReplaying = false;

  constructor(private readonly session: Session) {
    // Each input gets a task of its own, so that the effects of the previous one have run.
    const tasks = new MessageChannel();
    tasks.port1.onmessage = () => this.#runNext();
    $effect(() => () => tasks.port1.close());
    $effect(() => {
      if (this.#waiting.length > 0 && this.#isReady) tasks.port2.postMessage(undefined);
    });

    $effect(() => {
      this.#isOverdue = false;
      if (!this.#isOpenEnded) return undefined;
      const timer = setTimeout(() => {
        this.#isOverdue = true;
      }, MAX_WAIT);
      return () => clearTimeout(timer);
    });
  }

  get #isReady(): boolean {
    const { queue, shown } = this.session;
    return queue.busy === 0 || this.#isOverdue || shown.scenario === undefined;
  }

  /** Whether a command is in progress, or an input has yet to take effect. */
  get isBusy(): boolean {
    return this.session.queue.busy > 0 || this.#waiting.length > 0;
  }

  get mustWait(): boolean {
    return this.#waiting.length > 0 || !this.#isReady;
  }

  /**
   * Handles an input at once, or else after all earlier ones. A handler that awaits anything but
   * commands must use `CommandQueue.whileBusy` to keep later inputs waiting.
   */
  run(handle: () => unknown): void {
    if (this.mustWait && !this.isReplaying) this.#waiting = [...this.#waiting, handle];
    else handle();
  }

  #runNext(): void {
    const [handle, ...later] = this.#waiting;
    if (handle === undefined || !this.#isReady) return;
    this.#waiting = later;
    // Input for a core that has stopped would land in the dialog that reports it.
    if (this.session.panic) return;

    this.isReplaying = true;
    try {
      handle();
    } finally {
      this.isReplaying = false;
    }
  }
}
