/** Replies as `redis-cli` prints them. */

import { parseResp, type RespValue, utf8 } from './resp';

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

/** Quotes a string that has one character for each byte, in the syntax of `redis-cli`. */
export const quoted = (bytes: string): string =>
  `"${bytes.replace(/[^ -~]|["\\]/g, (byte) => ESCAPES[byte] ?? hex(byte))}"`;

function linesOf(value: RespValue): string[] {
  switch (value.kind) {
    case 'status':
      return [utf8(value.bytes)];
    case 'error':
      return [`(error) ${utf8(value.bytes)}`];
    case 'integer':
      return [`(integer) ${value.bytes}`];
    case 'bulk':
      return [quoted(value.bytes)];
    case 'nil':
      return ['(nil)'];
    case 'array':
      return value.items.length === 0 ? ['(empty array)'] : numberedLines(value.items);
  }
}

function numberedLines(items: RespValue[]): string[] {
  const width = String(items.length).length;
  return items.flatMap((item, index) => {
    const number = `${String(index + 1).padStart(width)}) `;
    return linesOf(item).map(
      (line, row) => (row === 0 ? number : ' '.repeat(number.length)) + line,
    );
  });
}

/** Formats one or more RESP2 values. `reply` has a character for each byte. */
export const replyText = (reply: string): string => parseResp(reply).flatMap(linesOf).join('\n');
