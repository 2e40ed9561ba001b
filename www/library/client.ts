/**
 * Sends Redis commands as a simulated client, and decodes the replies.
 *
 * Most commands use the action `redis`, which retries on other servers until it reaches the leader.
 * Those that need a connection use `send`, which stays with one server for as long as that runs.
 */
import { quoted } from '../src/state/prompt/reply.js';
import { parseResp, type RespValue, toBytes, utf8 } from '../src/state/prompt/resp.js';
import {
  type ConnectionsView,
  type PromptState,
  redisCommands,
  type TranscriptLine,
} from '../src/wasm/flotilla_web.js';
import { invalid } from './arguments.js';
import type { Run } from './run.js';
import type { Argument, Reply } from './types.js';

const CLIENT = 1;
/** The prompt of a connection that is in database 0, with no transaction or subscription. */
const DEFAULT_PROMPT = `c${CLIENT}>`;

export class Client {
  readonly #commands = redisCommands();
  /** The connection's state after the last command on it, if it was still open. */
  #connection: PromptState | undefined;

  /** Creates a client that waits `timeout` microseconds for each reply. */
  constructor(
    private readonly run: Run,
    private readonly timeout: number,
  ) {}

  command(name: string, args: Argument[]): Reply {
    const line = [name, ...args].map(encode).join(' ');
    const { output, waits } = this.#needsConnection(name)
      ? this.#sendOnConnection(line)
      : this.#sendWithFailover(line);

    if (output === undefined) {
      const when = waits
        ? `within ${this.timeout / 1000} ms of simulated time`
        : 'before its connection closed';
      throw new Error(`${name} got no reply ${when}, and may or may not take effect`);
    }
    // SUBSCRIBE and its relatives reply once for each channel.
    return parseResp(output).map(decode).at(-1) ?? null;
  }

  #needsConnection(name: string): boolean {
    if (this.#connection && this.#connection.label !== DEFAULT_PROMPT) return true;
    const row = this.#commands.find((command) => command.name === name.toLowerCase());
    return row !== undefined && (row.blocks || row.runs === 'connection');
  }

  #sendWithFailover(line: string): TranscriptLine {
    this.run.act({ do: 'redis', client: CLIENT, command: line });
    return this.#awaitReply();
  }

  #sendOnConnection(line: string): TranscriptLine {
    // Reconnecting silently would run the rest of a transaction outside of it.
    if (this.#connection && !this.#openConnection()) {
      this.#connection = undefined;
      throw new Error(
        'the connection was lost, along with any MULTI, WATCH or SELECT. The command was not sent',
      );
    }

    this.run.act({ do: 'send', client: CLIENT, lines: [line] });
    const result = this.#awaitReply();
    // Close the connection after a timeout, or a blocked command would hold up all later ones.
    if (result.waits) this.run.act({ do: 'close', client: CLIENT });
    this.#connection = this.#openConnection();
    return result;
  }

  #openConnection(): PromptState | undefined {
    const { prompts }: ConnectionsView = JSON.parse(this.run.playground.connections());
    return prompts.find(({ client, server }) => client === CLIENT && server != null);
  }

  /** Simulates until the command that was just sent ends or times out, and returns its line. */
  #awaitReply(): TranscriptLine {
    const { step, time } = this.run.frame;
    const deadline = time + this.timeout;
    for (;;) {
      const transcript = this.run.playground.transcript(CLIENT);
      const sent = transcript.find((line) => line.step === step && line.input !== undefined);
      if (!sent) throw new Error(`the reply was lost among the other traffic of c${CLIENT}`);
      if (!sent.waits || this.run.frame.time >= deadline) return sent;
      this.run.runUntil(deadline, CLIENT);
    }
  }
}

/** Formats an argument as one word of a `redis-cli` line. */
function encode(argument: Argument, index: number): string {
  const isBinary = argument instanceof Uint8Array;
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
