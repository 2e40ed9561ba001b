/**
 * Starts the core's worker before the page itself is loaded, so that both load at the same time.
 */
const start = (): Worker => new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });

let earlyWorker: Worker | undefined = start();
// Drop a worker that fails before the engine listens. The engine then starts another, and sees its
// error.
earlyWorker.onerror = () => {
  earlyWorker = undefined;
};

/** Returns the worker that was started early, or a new one if it is already in use. */
export function freshWorker(): Worker {
  const worker = earlyWorker ?? start();
  earlyWorker = undefined;
  return worker;
}
