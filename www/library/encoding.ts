/** Converts between JavaScript values and the strings with which the bindings carry commands. */
import { quoted } from '../src/state/prompt/reply.js';
import { parseResp, type RespValue, toBytes, utf8 } from '../src/state/prompt/resp.js';
import { invalid, isBytes } from './arguments.js';
import type { Argument, Reply } from './types.js';

export interface Command {
  name: string;
  /** The whole command as a line of `redis-cli`. */
  line: string;
}

export function encodeCommand(name: string, args: Argument[]): Command {
  if (typeof name !== 'string' || !/^\S+$/.test(name)) {
    throw invalid('the command name', name, "one word, as in command('GET', 'color')");
  }
  return { name, line: [name, ...args].map(encode).join(' ') };
}

/** Decodes the last value of a RESP2 string. Throws if it has an error reply. */
export function decodeReply(output: string): Reply {
  // SUBSCRIBE and its relatives reply once for each channel.
  return parseResp(output).map(decode).at(-1) ?? null;
}

/** Formats an argument as one word of a `redis-cli` line. */
function encode(argument: Argument, index: number): string {
  const isBinary = isBytes(argument);
  if (!isBinary && !['string', 'number', 'bigint'].includes(typeof argument)) {
    throw invalid(`argument ${index}`, argument, 'a string, a number, a bigint or a Uint8Array');
  }
  const bytes = isBinary ? argument : new TextEncoder().encode(String(argument));
  const word = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
  return /^[\w.:*+-]+$/.test(word) ? word : quoted(word);
}

/** Converts a reply to a JavaScript value. Throws if it is an error reply. */
function decode(value: RespValue): Reply {
  switch (value.kind) {
    case 'error':
      throw new Error(utf8(value.bytes));
    case 'nil':
      return null;
    case 'array':
      return value.items.map(decode);
    case 'integer':
      return Number.isSafeInteger(Number(value.bytes)) ? Number(value.bytes) : BigInt(value.bytes);
    case 'status':
    case 'bulk':
      return textOrBytes(toBytes(value.bytes));
  }
}

function textOrBytes(bytes: Uint8Array): string | Uint8Array {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return bytes;
  }
}
