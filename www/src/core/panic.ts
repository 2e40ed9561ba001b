/** What a worker needs to survive a panic of its core. */

/** A bug in the core. It can't be used any more, unlike after a refused action. */
export class CorePanic extends Error {}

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

/** The core's panic hook writes its message only to the console; the page needs it too. */
export function keepPanicMessages(): void {
  const report = console.error.bind(console);
  console.error = (...args: unknown[]) => {
    const [first] = args;
    if (typeof first === 'string' && first.startsWith('flotilla: ')) lastPanic = first.slice(10);
    report(...args);
  };
}
