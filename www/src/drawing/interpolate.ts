const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/**
 * Interpolates all numbers of two nested values, for a `share` from 0 to 1. A part that `from`
 * lacks, or has in another form, is at once as in `to`.
 */
export function interpolate<T>(from: unknown, to: T, share: number): T {
  if (typeof from === 'number' && typeof to === 'number') return (from + (to - from) * share) as T;
  if (!isObject(from) || !isObject(to)) return to;
  if (Array.isArray(to)) return to.map((part, index) => interpolate(from[index], part, share)) as T;

  const parts = Object.entries(to).map(([key, part]) => [key, interpolate(from[key], part, share)]);
  return Object.fromEntries(parts);
}
