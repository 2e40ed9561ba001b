/**
 * The result of a query whose run is gone, because another has opened or the core has stopped. A
 * trace also returns it for queries that it can't answer.
 */
export const REPLACED: unique symbol = Symbol('replaced');
export type OrReplaced<T> = T | typeof REPLACED;

/**
 * Returns the answer, or throws if its run is gone. Use it for work whose errors are shown to the
 * reader.
 */
export function ofOpenRun<T>(answer: OrReplaced<T>): T {
  if (answer === REPLACED) throw new Error('The run was closed meanwhile.');
  return answer;
}
