/**
 * The prompt of one client in one run. Each line is an action on the client's connection, and the
 * core tells what came of it, so both follow the timeline. As in a terminal, a line that is typed
 * while the client waits is sent after the reply.
 */

import type { Action, PromptState, TranscriptLine } from '../../engine/core';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import { type CommandRow, commandOf, helpText } from './help';
import { replyText } from './reply';

const MAX_LOCAL_LINES = 200;
export const RAISE_LEVEL = 'CONFIG SET level 2';

/** A line of the transcript, with its output as `redis-cli` prints it. */
export interface Line extends TranscriptLine {
  isError: boolean;
}

function printed(line: TranscriptLine): Line {
  const { output } = line;
  if (output === undefined) return { ...line, isError: false };
  return { ...line, output: replyText(output), isError: output.startsWith('-') };
}

export class Terminal {
  /** Lines that were typed, and are not sent yet. */
  ahead: readonly string[] = $state.raw([]);
  #transcript: readonly Line[] = $state.raw([]);
  /** Lines that went to no server. */
  #localLines: readonly Line[] = $state.raw([]);
  /** CLEAR hides the lines up to this step. */
  #clearedAt = $state(-1);
  /** The step of the line that was sent last. */
  #sentAt = 0;

  constructor(
    private readonly session: Session,
    readonly client: number,
    private readonly table: () => readonly CommandRow[],
  ) {}

  // The core's state of this prompt. It is a getter, because a `$derived` would end with the card
  // that opened it.
  get state(): PromptState | undefined {
    return this.session.shown.connections?.prompts.find(({ client }) => client === this.client);
  }

  get label(): string {
    return this.state?.label ?? `c${this.client}>`;
  }

  get lines(): Line[] {
    return [...this.#transcript.filter(({ step }) => step > this.#clearedAt), ...this.#localLines]
      .filter(({ step }) => step <= this.session.shown.step)
      .sort((a, b) => a.step - b.step);
  }

  /** Whether the next line waits for the reader's consent to raise the cluster's feature level. */
  get asksForLevel(): boolean {
    const row = commandOf(this.table(), this.ahead[0] ?? '');
    const { connections, isReplay } = this.session.shown;
    const needsLevel = row?.runsHere === true && row.name !== 'config';
    return needsLevel && connections?.level === 1 && !isReplay && !this.state?.open;
  }

  get canAdvance(): boolean {
    return this.ahead.length > 0 && !this.state?.open && !this.asksForLevel;
  }

  async read(): Promise<void> {
    const lines = await this.session.queue.ask('transcript', this.client);
    if (lines !== REPLACED) this.#transcript = lines.map(printed);
  }

  type(lines: readonly string[]): void {
    // Typing a new line declines to raise the level, and drops the lines that waited for that.
    this.ahead = [...(this.asksForLevel ? [] : this.ahead), ...lines];
    this.#sentAt = Math.min(this.#sentAt, this.session.shown.step);
  }

  /**
   * Drops the unsent lines when the reader goes back in time or to another branch, for which they
   * were not meant.
   */
  dropOutdated(): void {
    const { step } = this.session.shown;
    const { branches } = this.session;
    if (this.ahead.length > 0 && (step < this.#sentAt || branches.switching)) this.ahead = [];
  }

  /** Runs the next typed line. */
  async advance(): Promise<void> {
    const { session, label } = this;
    const { step } = session.shown;
    const [input = '', ...later] = this.ahead;
    this.ahead = later;

    this.#localLines = this.#localLines.filter((line) => line.step <= step);
    this.#clearedAt = Math.min(this.#clearedAt, step);
    const print = (content: Partial<Line>): void => {
      const line: Line = { step, label, input, waits: false, isError: false, ...content };
      this.#localLines = [...this.#localLines, line].slice(-MAX_LOCAL_LINES);
    };

    const help = /^(?:help|\?)(?:\s+(.*))?$/i.exec(input);
    if (help) print({ output: helpText(this.table(), help[1] ?? '') });
    else if (input.toLowerCase() === 'clear') {
      this.#localLines = [];
      this.#clearedAt = step;
    } else if (!(await session.queue.library('canSend', input)))
      print({ output: 'Invalid argument(s)', isError: true });
    else if (await this.#send(input)) this.#sentAt = session.shown.step;
    else {
      this.ahead = [];
      print({ note: `Not sent: ${session.feedback.notice || session.feedback.problem?.text}` });
    }
  }

  /**
   * Sends a line. Only the last of several uses `act`, whose step-by-step explanation would pause
   * the run.
   */
  #send(line: string): Promise<boolean> {
    const { actions } = this.session;
    const action: Action = { do: 'send', client: this.client, lines: [line] };
    return this.ahead.length === 0 ? actions.act(action) : actions.carryOut(action);
  }

  /** Closes the connection, as Ctrl-C does in `redis-cli`. */
  async close(): Promise<void> {
    this.ahead = [];
    await this.session.actions.carryOut({ do: 'close', client: this.client });
  }
}
