/** Parses RESP2, the Redis protocol, from strings that have one character for each byte. */

export type RespValue =
  | { kind: 'status' | 'error' | 'integer' | 'bulk'; bytes: string }
  | { kind: 'array'; items: RespValue[] }
  | { kind: 'nil' };

export const toBytes = (bytes: string): Uint8Array =>
  Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

export const utf8 = (bytes: string): string => new TextDecoder().decode(toBytes(bytes));

/** Parses a sequence of complete values, such as the output of a transcript line. */
export function parseResp(input: string): RespValue[] {
  let offset = 0;

  /** Parses the value at `offset`, and moves past it. */
  function parseValue(): RespValue {
    const end = input.indexOf('\r\n', offset);
    const prefix = input[offset];
    const bytes = input.slice(offset + 1, end);
    offset = end + 2;

    if (prefix === '+') return { kind: 'status', bytes };
    if (prefix === '-') return { kind: 'error', bytes };
    if (prefix === ':') return { kind: 'integer', bytes };

    const length = Number(bytes);
    if (length < 0) return { kind: 'nil' };
    if (prefix === '$') {
      offset += length + 2;
      return { kind: 'bulk', bytes: input.slice(end + 2, offset - 2) };
    }
    return { kind: 'array', items: Array.from({ length }, parseValue) };
  }

  const values: RespValue[] = [];
  while (offset < input.length) values.push(parseValue());
  return values;
}
