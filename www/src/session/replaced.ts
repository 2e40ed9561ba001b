/** The answer to a question about a run that is gone: another has opened, or the core has stopped. A trace gives it for what it doesn't know. */
export const REPLACED: unique symbol = Symbol('replaced');
export type OrReplaced<T> = T | typeof REPLACED;

/** For work that the reader waits for, and whose errors are shown. */
export function ofOpenRun<T>(answer: OrReplaced<T>): T {
  if (answer === REPLACED) throw new Error('The run was closed meanwhile.');
  return answer;
}
