/** Converts between JavaScript values and the strings with which the bindings carry commands. */
import { quoted } from '../src/state/prompt/reply.js';
import { parseResp, type RespValue, toBytes, utf8 } from '../src/state/prompt/resp.js';
import { invalid, isBytes } from './arguments.js';
import { replyError } from './errors.js';
import type { Argument, Reply } from './types.js';

/** The most bytes in a command's arguments. It is the maximum of `cache.batch_bytes`. */
const MAX_BYTES = 32 << 20;
/** How many bytes to escape at once. A whole value could exhaust the stack or the heap. */
const CHUNK_BYTES = 4096;

export interface Command {
  name: string;
  /** The whole command as a line of `redis-cli`. */
  line: string;
}

export function encodeCommand(name: string, args: Argument[]): Command {
  if (typeof name !== 'string' || !/^\S+$/.test(name)) {
    throw invalid('the command name', name, "one word, as in command('GET', 'color')");
  }
  const words = args.map((argument, index) => bytesOf(argument, index + 1));
  const size = words.reduce((sum, word) => sum + word.length, 0);
  if (size > MAX_BYTES) {
    throw invalid('the size of the arguments', size, `at most ${MAX_BYTES} bytes`);
  }
  return { name, line: [bytesOf(name, 0), ...words].map(encode).join(' ') };
}

/** Decodes the last value of a RESP2 string. Throws if it has an error reply. */
export function decodeReply(output: string): Reply {
  // SUBSCRIBE and its relatives reply once for each channel.
  return parseResp(output).map(decode).at(-1) ?? null;
}

function bytesOf(argument: Argument, index: number): Uint8Array {
  if (isBytes(argument)) return argument;
  if (!['string', 'number', 'bigint'].includes(typeof argument)) {
    throw invalid(`argument ${index}`, argument, 'a string, a number, a bigint or a Uint8Array');
  }
  return new TextEncoder().encode(String(argument));
}

/** Formats bytes as one word of a `redis-cli` line. */
function encode(bytes: Uint8Array): string {
  let escaped = '';
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    const chunk = String.fromCharCode(...bytes.subarray(start, start + CHUNK_BYTES));
    escaped += quoted(chunk).slice(1, -1);
  }
  return /^[\w.:*+-]+$/.test(escaped) ? escaped : `"${escaped}"`;
}

/** Converts a reply to a JavaScript value. Throws if it is an error reply. */
function decode(value: RespValue): Reply {
  switch (value.kind) {
    case 'error':
      throw replyError(utf8(value.bytes));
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
