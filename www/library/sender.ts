/**
 * Sends the Redis commands of one simulated client, and reads their replies. Its caller advances
 * the time in between.
 *
 * Most commands use the action `redis`, which retries on other servers until it reaches the leader.
 * Those that need a connection use `send`, which stays with one server for as long as that runs.
 */
import { errorText } from '../src/engine/error-text.js';
import { needsConnection } from '../src/state/prompt/help.js';
import {
  type ConnectionsView,
  commandWords,
  type PromptState,
  redisCommands,
  type TranscriptLine,
} from '../src/wasm/flotilla_web.js';
import { type Command, decodeReply } from './encoding.js';
import { CommandError, ConnectionError, replyError } from './errors.js';
import type { Run } from './run.js';
import { AT_ONCE } from './scheduler.js';
import type { Reply } from './types.js';

/** How long it takes to find that a command can't be sent, in microseconds. */
const FAILURE_DELAY = 100_000;

/** An attempt to send a command. */
export interface Request {
  name: string;
  /** The step that sent it. */
  step: number;
  /** When it times out, in microseconds. */
  deadline: number;
  usesConnection: boolean;
  /** Why it could not be sent. It fails with this error at its deadline. */
  failure?: unknown;
}

/**
 * The state of a connection after the last command on it. It is `stateful` in a transaction, with a
 * subscription, or in another database than 0. Then all commands must use it.
 */
type ConnectionState = 'none' | 'plain' | 'stateful';

export class Sender {
  /** The names of the commands that only a connection can carry. */
  readonly #connectionCommands = new Set(
    redisCommands()
      .filter(needsConnection)
      .map(({ name }) => name),
  );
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
    const request = (deadline: number, failure?: unknown): Request => {
      return { name, step: this.run.step, deadline, usesConnection, failure };
    };

    try {
      if (usesConnection) this.#checkReachable();
      const failure = usesConnection ? this.#takeConnectionLoss() : syntaxError(line);
      if (failure) return request(AT_ONCE, failure);

      if (usesConnection) this.run.act({ do: 'send', client: this.id, lines: [line] });
      else this.run.act({ do: 'redis', client: this.id, command: line });
      return request(this.run.timeAfter(this.timeout));
    } catch (failure) {
      // Let time pass, or a loop that retries would wait forever for the cluster to recover.
      return request(this.run.timeAfter(FAILURE_DELAY), failure);
    }
  }

  /** Tells whether a request has its reply, or has lost its connection. */
  hasEnded(request: Request): boolean {
    return !request.failure && !this.#transcriptLine(request)?.waits;
  }

  /** Returns the reply to a request that has ended or timed out. Throws unless it succeeded. */
  finish(request: Request): Reply {
    if (request.failure) throw request.failure;
    const line = this.#transcriptLine(request);
    if (!line) {
      const message = `the reply was lost among the other traffic of c${this.id}`;
      throw new CommandError('uncertain', message);
    }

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
    throw new (request.usesConnection ? ConnectionError : CommandError)('uncertain', message);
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
    return this.#connection === 'stateful' || this.#connectionCommands.has(name.toLowerCase());
  }

  /** Throws if no server runs. `send` would be refused too, but would use up the run's actions. */
  #checkReachable(): void {
    if (this.run.nodes.some(({ status }) => status === 'up')) return;
    this.#connection = 'none';
    throw new ConnectionError('not-applied', 'all servers are down. The command was not sent');
  }

  /** Returns an error, only once, if the connection has ended since the last command. */
  #takeConnectionLoss(): ConnectionError | undefined {
    // Reconnecting silently would run the rest of a transaction outside of it.
    if (this.#connection === 'none' || this.#openConnection()) return undefined;
    this.#connection = 'none';
    return new ConnectionError(
      'not-applied',
      'the connection was lost, along with any MULTI, WATCH or SELECT. The command was not sent',
    );
  }

  #openConnection(): PromptState | undefined {
    const { prompts }: ConnectionsView = JSON.parse(this.run.playground.connections());
    return prompts.find(({ client, server }) => client === this.id && server != null);
  }

  /** Returns a request's line, unless newer ones have pushed it out of the transcript. */
  #transcriptLine({ step }: Request): TranscriptLine | undefined {
    return this.run.playground.replyLine(this.id, step) ?? undefined;
  }
}

/** Returns a server's error for an unknown or malformed command. The action has other words. */
function syntaxError(line: string): CommandError | undefined {
  try {
    commandWords(line);
    return undefined;
  } catch (error) {
    return replyError(errorText(error).replace('(error) ', ''));
  }
}
