/** Lets a worker recognize a panic of the Rust core, and report its message. */

/** A bug in the core. The core can't be used afterwards, unlike after a refused action. */
export class CorePanic extends Error {}

const PANIC_PREFIX = 'flotilla: ';

let lastPanic = '';

/** Turns a panic of the core into a `CorePanic`: unlike a refusal, it is a WebAssembly trap. */
export function guard<T>(call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) {
      throw new CorePanic(lastPanic || error.message, { cause: error });
    }
    throw error;
  }
}

/**
 * Captures panic messages for the page, because the core's panic hook writes them only to the
 * console.
 */
export function keepPanicMessages(): void {
  const report = console.error.bind(console);
  console.error = (...args: unknown[]) => {
    const [first] = args;
    if (typeof first === 'string' && first.startsWith(PANIC_PREFIX))
      lastPanic = first.slice(PANIC_PREFIX.length);
    report(...args);
  };
}
