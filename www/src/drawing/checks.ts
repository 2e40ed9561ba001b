/** The result of each check, in words. */
import type { CheckInfo, CheckState, Expectation, ViolationView } from '../engine/core';
import { formatCount, formatTime } from './format';

export type Standing = CheckState['standing'];

/** A check with its result at the moment shown. */
export interface CheckResult {
  info: CheckInfo;
  standing: Standing;
  /** How often there was something to check. */
  compared: number;
  /** Where it failed, the first time and the last time until the moment shown. */
  first: ViolationView | undefined;
  last: ViolationView | undefined;
  times: number;
}

export function checkResults(
  infos: readonly CheckInfo[],
  states: readonly CheckState[],
  violations: readonly ViolationView[],
): CheckResult[] {
  return states.flatMap((state, index) => {
    const info = state.slow ?? infos[index];
    if (info === undefined) return [];
    const failures = violations.filter((violation) => violation.check === info.name);
    const first = failures[0];
    const last = failures.at(-1);
    const times = failures.length;
    return [{ info, standing: state.standing, compared: state.compared, first, last, times }];
  });
}

export const unmetExpectations = (run: {
  shown: { expectations: readonly Expectation[] };
}): Expectation[] => run.shown.expectations.filter((expectation) => !expectation.met);

const STANDING_TEXTS: Record<Standing, string> = {
  nothing: 'nothing to check yet',
  holds: 'passes',
  brokenHere: 'failed in this step',
  brokenEarlier: 'failed earlier',
};

export const isFailed = (standing: Standing): boolean =>
  standing === 'brokenHere' || standing === 'brokenEarlier';

export const standingText = (result: CheckResult): string => STANDING_TEXTS[result.standing];

/** Words a violation: `At 4.170 s, n1 leads term 2 with a log that ends at 43 of term 2.` */
export const failureText = ({ time, sentence }: ViolationView): string =>
  `At ${formatTime(time)}, ${sentence.replace(/@t(\d+)/g, ' of term $1').replace(/\.$/, '')}.`;

/** Says how often there was something to check. */
export const comparedText = (result: CheckResult): string =>
  result.compared === 0
    ? `Nothing to check yet: no ${result.info.counted}.`
    : `Checked ${formatCount(result.compared, 'time')}: ${result.info.counted}.`;
