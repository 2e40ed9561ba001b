/** Replies as `redis-cli` prints them. */

const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
};

const hex = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
const quoted = (bytes: string): string =>
  `"${bytes.replace(/[^ -~]|["\\]/g, (byte) => ESCAPES[byte] ?? hex(byte))}"`;
const utf8 = (bytes: string): string =>
  new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));

/** Formats one or more RESP2 values. `reply` has a character for each byte. */
export function replyText(reply: string): string {
  let offset = 0;
  /**
   * Parses the value at `offset`, moves past it, and returns its lines. An array calls this for
   * each element.
   */
  function parseValue(): string[] {
    const end = reply.indexOf('\r\n', offset);
    const kind = reply[offset];
    const text = reply.slice(offset + 1, end);
    offset = end + 2;

    if (kind === '+') return [utf8(text)];
    if (kind === '-') return [`(error) ${utf8(text)}`];
    if (kind === ':') return [`(integer) ${text}`];

    const length = Number(text);
    if (length < 0) return ['(nil)'];
    if (kind === '$') {
      offset += length + 2;
      return [quoted(reply.slice(end + 2, offset - 2))];
    }
    if (length === 0) return ['(empty array)'];
    return Array.from({ length }, parseValue).flatMap((item, index) => {
      const number = `${String(index + 1).padStart(text.length)}) `;
      return item.map((line, row) => (row === 0 ? number : ' '.repeat(number.length)) + line);
    });
  }
  const values: string[][] = [];
  while (offset < reply.length) values.push(parseValue());
  return values.flat().join('\n');
}
