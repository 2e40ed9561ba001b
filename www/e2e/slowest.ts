/** A reporter that ends a run with a list of its slowest tests. */
import { basename } from 'node:path';
import type { Reporter, TestCase, TestResult } from '@playwright/test/reporter';

const LISTED = 10;

export default class Slowest implements Reporter {
  readonly #ended: { test: TestCase; duration: number }[] = [];

  onTestEnd(test: TestCase, { duration }: TestResult): void {
    this.#ended.push({ test, duration });
  }

  onEnd(): void {
    const slowest = this.#ended.toSorted((one, other) => other.duration - one.duration);
    if (slowest.length > 0) console.log('\n  The slowest tests:');
    for (const { test, duration } of slowest.slice(0, LISTED)) {
      const place = `${basename(test.location.file)}:${test.location.line}`;
      console.log(`${(duration / 1000).toFixed(1).padStart(8)} s  ${place} › ${test.title}`);
    }
  }
}
