/**
 * Sends the Redis commands of one simulated client, and reads their replies. Its caller advances
 * the time in between.
 *
 * Most commands use the action `redis`, which retries on other servers until it reaches the leader.
 * Those that need a connection use `send`, which stays with one server for as long as that runs.
 */
import { errorText } from '../src/engine/error-text.js';
import {
  type ConnectionsView,
  commandWords,
  type PromptState,
  redisCommands,
  type TranscriptLine,
} from '../src/wasm/flotilla_web.js';
import { type Command, decodeReply } from './encoding.js';
import type { Run } from './run.js';
import type { Reply } from './types.js';

/** A command that was sent. */
export interface Request {
  name: string;
  /** The step that sent it. */
  step: number;
  /** When it times out, in microseconds. */
  deadline: number;
  usesConnection: boolean;
}

/**
 * The state of a connection after the last command on it. It is `stateful` in a transaction, with a
 * subscription, or in another database than 0. Then all commands must use it.
 */
type ConnectionState = 'none' | 'plain' | 'stateful';

/** A command failed because its connection ended, along with any transaction on it. */
export class ConnectionError extends Error {}

export class Sender {
  readonly #commands = redisCommands();
  #connection: ConnectionState = 'none';

  /** Creates a sender for the client `id`, which waits `timeout` microseconds for each reply. */
  constructor(
    private readonly run: Run,
    readonly id: number,
    private readonly timeout: number,
  ) {}

  /** Sends a command. The previous one must be finished, since it may have begun a transaction. */
  send({ name, line }: Command): Request {
    const usesConnection = this.#needsConnection(name);
    if (usesConnection) this.#sendOnConnection(line);
    else this.#sendWithFailover(line);

    const { step, time } = this.run.frame;
    return { name, step, deadline: time + this.timeout, usesConnection };
  }

  /** Tells whether a request has its reply, or has lost its connection. */
  hasEnded(request: Request): boolean {
    return !this.#transcriptLine(request)?.waits;
  }

  /** Returns the reply to a request that has ended or timed out. Throws unless it succeeded. */
  finish(request: Request): Reply {
    const line = this.#transcriptLine(request);
    if (!line) throw new Error(`the reply was lost among the other traffic of c${this.id}`);

    const { output, waits } = line;
    if (request.usesConnection) {
      // Close the connection after a timeout, or a blocked command would hold up all later ones.
      if (waits) this.run.act({ do: 'close', client: this.id });
      this.#connection = this.#stateAfter(request, output);
    }
    if (output !== undefined) return decodeReply(output);

    const when = waits
      ? `within ${this.timeout / 1000} ms of simulated time`
      : 'before its connection closed';
    const message = `${request.name} got no reply ${when}, and may or may not take effect`;
    throw request.usesConnection ? new ConnectionError(message) : new Error(message);
  }

  #stateAfter({ name }: Request, output: string | undefined): ConnectionState {
    const open = this.#openConnection();
    if (open) return open.label === `c${this.id}>` ? 'plain' : 'stateful';

    // If the connection ended after the reply, the caller doesn't know yet. It may believe that it
    // is in a transaction, so its next command must report the loss.
    const isKnown = output === undefined || name.toLowerCase() === 'quit';
    return isKnown ? 'none' : 'stateful';
  }

  #needsConnection(name: string): boolean {
    if (this.#connection === 'stateful') return true;
    const row = this.#commands.find((command) => command.name === name.toLowerCase());
    return row !== undefined && (row.blocks || row.runs === 'connection');
  }

  #sendWithFailover(line: string): void {
    // The action refuses an unknown or malformed command, but not in the words of a server.
    try {
      commandWords(line);
    } catch (error) {
      throw new Error(errorText(error).replace('(error) ', ''));
    }
    this.run.act({ do: 'redis', client: this.id, command: line });
  }

  #sendOnConnection(line: string): void {
    // Reconnecting silently would run the rest of a transaction outside of it.
    if (this.#connection !== 'none' && !this.#openConnection()) {
      this.#connection = 'none';
      throw new ConnectionError(
        'the connection was lost, along with any MULTI, WATCH or SELECT. The command was not sent',
      );
    }
    this.run.act({ do: 'send', client: this.id, lines: [line] });
  }

  #openConnection(): PromptState | undefined {
    const { prompts }: ConnectionsView = JSON.parse(this.run.playground.connections());
    return prompts.find(({ client, server }) => client === this.id && server != null);
  }

  /** Returns a request's line, unless newer ones have pushed it out of the transcript. */
  #transcriptLine({ step }: Request): TranscriptLine | undefined {
    const transcript = this.run.playground.transcript(this.id);
    return transcript.find((line) => line.step === step && line.input !== undefined);
  }
}
