/**
 * Workers of the failure search and of comparisons. Each has a core of its own, so the page stays
 * responsive.
 */
import { compiledCore } from '../download';
import { errorText } from '../error-text';
import type { Assignment, Report, SearchOptions, Task } from './protocol';

/** More workers are no faster: they wait for memory. */
const MAX_WORKERS = 8;

/** Returns how many workers to start, leaving one processor to the page. */
export const workerCount = (): number =>
  Math.max(1, Math.min(MAX_WORKERS, (navigator.hardwareConcurrency || 2) - 1));

export class Workers {
  readonly #running: Worker[] = [];
  readonly #onReport: (report: Report) => void;

  constructor(onReport: (report: Report) => void) {
    this.#onReport = onReport;
  }

  /** Splits a search among `workerCount()` workers. */
  search(options: SearchOptions): void {
    const count = workerCount();
    for (let index = 0; index < count; index += 1) {
      this.start({ do: 'search', index, count, ...options });
    }
  }

  /** Starts one worker for one task. */
  start(task: Task): void {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
    this.#running.push(worker);
    const report = (report: Report): void => {
      // A message can still arrive after its worker was terminated.
      if (this.#running.includes(worker)) this.#onReport(report);
    };
    worker.onmessage = ({ data }: MessageEvent<Report>) => report(data);
    worker.onerror = (event) => {
      event.preventDefault();
      report({ error: event.message || "a worker didn't load" });
    };
    compiledCore
      .then((module) => worker.postMessage({ module, task } satisfies Assignment))
      .catch((error: unknown) => report({ error: errorText(error) }));
  }

  stop(): void {
    for (const worker of this.#running.splice(0)) worker.terminate();
  }
}
