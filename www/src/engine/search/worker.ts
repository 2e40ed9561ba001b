/**
 * Does one task of the failure search or of a comparison in a core of its own, until it is done or
 * terminated.
 */
import {
  Experiment,
  FailureSearch,
  guard,
  load,
  preparedHarm,
  RuleSearch,
  ScenarioRun,
  type ShrinkView,
  shrink,
  shrinkToHarm,
} from '../core';
import { errorText } from '../error-text';
import type { Assignment, Report, Task } from './protocol';

/** Time between two reports, in milliseconds. */
const REPORT_EVERY = 150;
/** The fewest steps between two looks at the clock. */
const MIN_STEPS = 500;

const send = (report: Report): void => postMessage(report);

function search({ modes, mutants, firstSeed, index, count }: Task & { do: 'search' }): void {
  const failureSearch = new FailureSearch(modes, mutants, firstSeed, index, count);
  // Adapts to the speed of the machine, so that a report comes about every `REPORT_EVERY`.
  let steps = MIN_STEPS;
  for (;;) {
    const began = performance.now();
    const report = failureSearch.work(steps);
    send({ searched: report });
    if (report.found !== undefined) return;
    const took = Math.max(1, performance.now() - began);
    steps = Math.max(MIN_STEPS, Math.round((steps * REPORT_EVERY) / took));
  }
}

function shrinkFailure({ found, maxRuns, toHarm }: Task & { do: 'shrink' }): void {
  let reportedAt = 0;
  const report = (shrinking: ShrinkView): void => {
    if (performance.now() - reportedAt < REPORT_EVERY) return;
    reportedAt = performance.now();
    send({ shrinking });
  };
  if (toHarm) send({ harm: shrinkToHarm(found, maxRuns, report) });
  else send({ shrunk: shrink(found, maxRuns, report) });
}

function run({ toml }: Task & { do: 'run' }): void {
  const scenario = new ScenarioRun(toml);
  for (;;) {
    const until = performance.now() + REPORT_EVERY;
    let report = scenario.work(MIN_STEPS);
    while (!report.over && performance.now() < until) report = scenario.work(MIN_STEPS);
    send({ ran: report });
    if (report.over) return;
  }
}

function testRule({ name, text, maxRuns }: Task & { do: 'rule' }): void {
  const ruleSearch = new RuleSearch(name, text, maxRuns);
  let ruleRuns = 0;
  let reportedAt = 0;
  while (ruleSearch.runNext()) {
    ruleRuns += 1;
    if (performance.now() - reportedAt < REPORT_EVERY) continue;
    reportedAt = performance.now();
    send({ ruleRuns, shrinks: false });
  }
  send({ ruleRuns, shrinks: ruleRuns < maxRuns });
  send({ ruleTested: ruleSearch.report(), difference: ruleSearch.difference() ?? undefined });
}

/**
 * Makes every `count`th of the missing runs, starting at `index`. Side 0 is variant A, and side 1
 * is B.
 */
function compare({ subject, changes, done, index, count }: Task & { do: 'compare' }): void {
  const experiment = new Experiment(subject, changes);
  const setup = experiment.setup();
  send({ setup });
  let runIndex = 0;
  for (let seed = 1; seed <= setup.seeds; seed += 1) {
    for (const side of setup.hasChange ? [0, 1] : [0]) {
      if (done.some((run) => run.side === side && run.seed === seed)) continue;
      if (runIndex % count === index) send({ outcome: experiment.run(side, seed) });
      runIndex += 1;
    }
  }
}

function encodeRun({ subject, changes, side, seed }: Task & { do: 'comparedRun' }): void {
  send({ encodedRun: new Experiment(subject, changes).encodedRun(side, seed) });
}

self.onmessage = async ({ data: { module, task } }: MessageEvent<Assignment>) => {
  try {
    await load(module);
    guard(() => {
      if (task.do === 'search') search(task);
      else if (task.do === 'prepared') send({ prepared: preparedHarm(task.bug) });
      else if (task.do === 'shrink') shrinkFailure(task);
      else if (task.do === 'rule') testRule(task);
      else if (task.do === 'compare') compare(task);
      else if (task.do === 'comparedRun') encodeRun(task);
      else run(task);
    });
  } catch (error) {
    send({ error: errorText(error) });
  }
};
