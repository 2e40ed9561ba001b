/** Checks the types of values that come from JSON. Each function throws on a wrong type. */

export function parseObject(value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null) throw new TypeError('not an object');
  return { ...value };
}

export function parseCount(value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new TypeError('not a whole number');
}

export function parseNumber(value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  throw new TypeError('not a number');
}

export function parseString(value: unknown): string {
  if (typeof value !== 'string') throw new TypeError('not a text');
  return value;
}

export const parseList = <T>(value: unknown, parse: (one: unknown) => T): T[] =>
  Object.values(parseObject(value)).map(parse);

export const parseRecord = <T>(value: unknown, parse: (one: unknown) => T): Record<string, T> =>
  Object.fromEntries(Object.entries(parseObject(value)).map(([key, entry]) => [key, parse(entry)]));

export const parseOptional = <T>(value: unknown, parse: (one: unknown) => T): T | undefined =>
  value == null ? undefined : parse(value);

/** Runs a parser, and returns undefined if it throws. */
export function unlessDamaged<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
