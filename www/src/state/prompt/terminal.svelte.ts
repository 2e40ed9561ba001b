/**
 * The prompt of one client in one run. Each line is an action, and the core tells what came of it,
 * so both follow the timeline.
 *
 * A line is sent as a request, or on the client's connection. There, as in a terminal, a line that
 * is typed while the client waits is sent after the reply. While steps hold the run, it is
 * pipelined instead.
 */

import type { Action, PromptState, TranscriptLine } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { ReadOptions } from './draft';
import { type CommandRow, commandOf, helpText, needsConnection, needsServer } from './help';
import { replyText } from './reply';

const MAX_LOCAL_LINES = 200;
const HELP = /^(?:help|\?)(?:\s+(.*))?$/i;
const CLEAR = /^clear$/i;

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
  /** The step at which a line was last typed or sent. */
  #lastInputAt = 0;

  constructor(
    private readonly session: Session,
    readonly client: number,
    private readonly table: () => readonly CommandRow[],
    /** Called with a line that can't be sent, so that the visitor can correct it. */
    private readonly giveBack: (line: string) => void,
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

  /** Whether a command was sent as a request, and has no answer yet. */
  get awaitsRequest(): boolean {
    return !this.state?.open && this.lines.some(({ waits }) => waits);
  }

  /** Tells whether the next line can run now. If `pipelines`, it needn't wait for a reply. */
  canAdvance(pipelines: boolean): boolean {
    return this.ahead.length > 0 && (pipelines || !this.state?.open);
  }

  async read(): Promise<void> {
    const lines = await this.session.queue.ask('transcript', this.client);
    if (lines !== REPLACED) this.#transcript = lines.map(printed);
  }

  type(lines: readonly string[]): void {
    this.ahead = [...this.ahead, ...lines];
    this.#lastInputAt = this.session.shown.step;
  }

  /** Says why an input is not sent. */
  refuse(reason: string): void {
    this.#print({ note: `Not sent: ${reason}` });
  }

  #print(content: Partial<Line>): void {
    const { step } = this.session.shown;
    const line: Line = {
      step,
      label: this.label,
      waits: false,
      isLost: false,
      isError: false,
      ...content,
    };
    this.#localLines = [...this.#localLines, line].slice(-MAX_LOCAL_LINES);
  }

  /**
   * Drops the unsent lines when the reader goes back in time or to another branch, for which they
   * were not meant.
   */
  dropOutdated(): void {
    const { step } = this.session.shown;
    const { branches } = this.session;
    if (this.ahead.length > 0 && (step < this.#lastInputAt || branches.switching)) this.ahead = [];
  }

  /**
   * Runs the next typed line, and sends the commands that directly follow it too. Returns whether
   * any was pipelined behind another.
   */
  async advance(): Promise<boolean> {
    const [input = '', ...later] = this.ahead;
    this.ahead = later;
    if (this.#runLocally(input)) return false;
    if (!(await this.#isCommand(input))) {
      this.#reject(input, { output: 'Invalid argument(s)', isError: true });
      return false;
    }

    const { client } = this;
    const lines = [input, ...(await this.#takeCommands())];
    const isPipelined = lines.length > 1 || Boolean(this.state?.open);
    const sends = lines.map((line): Action => ({ do: 'send', client, lines: [line] }));
    if (await this.#send(input, sends)) return isPipelined;
    this.ahead = [];
    return false;
  }

  /**
   * Sends the lines as requests, or none of them if one has a mistake. They don't wait here,
   * because the client sends each when it has the answer to the one before.
   */
  async request(lines: readonly string[], options: ReadOptions): Promise<void> {
    const requests: Action[] = [];
    for (const command of lines) {
      if (this.#runLocally(command)) continue;
      const mistake = await this.#mistakeInRequest(command);
      if (mistake) return this.#reject(command, mistake);
      const reads = commandOf(this.table(), command)?.reads;
      requests.push({ do: 'redis', client: this.client, command, ...(reads && options) });
    }
    if (requests.length > 0) await this.#send(lines[0] ?? '', requests);
  }

  /** Returns what to print for a line that can't be a request. */
  async #mistakeInRequest(line: string): Promise<Partial<Line> | undefined> {
    const row = commandOf(this.table(), line);
    if (row && !row.runsHere) return { note: `Not sent: ${needsServer(row)}` };
    if (row && needsConnection(row))
      return { note: `Not sent: ${row.name.toUpperCase()} works only on a connection.` };
    try {
      await this.session.queue.library('commandWords', line);
      return undefined;
    } catch (error) {
      return { output: errorText(error), isError: true };
    }
  }

  /** Drops the local lines of later moments, and runs HELP or CLEAR. Returns false for others. */
  #runLocally(input: string): boolean {
    const { step } = this.session.shown;
    this.#localLines = this.#localLines.filter((line) => line.step <= step);
    this.#clearedAt = Math.min(this.#clearedAt, step);

    const help = HELP.exec(input);
    if (help) this.#print({ input, output: helpText(this.table(), help[1] ?? '') });
    else if (CLEAR.test(input)) {
      this.#localLines = [];
      this.#clearedAt = step;
    } else return false;
    return true;
  }

  #reject(input: string, reason: Partial<Line>): void {
    this.#print({ input, ...reason });
    this.giveBack(input);
  }

  /** Tells whether a line is one for the server. */
  async #isCommand(line: string): Promise<boolean> {
    return !HELP.test(line) && !CLEAR.test(line) && this.session.queue.library('canSend', line);
  }

  /** Removes the commands at the start of the unsent lines, and returns them. */
  async #takeCommands(): Promise<string[]> {
    const commands: string[] = [];
    for (const line of this.ahead) {
      if (!(await this.#isCommand(line))) break;
      commands.push(line);
    }
    this.ahead = this.ahead.slice(commands.length);
    return commands;
  }

  /** Makes one change of the run from the actions for `input`. Returns whether that worked. */
  async #send(input: string, sends: readonly Action[]): Promise<boolean> {
    const { actions, shown, feedback } = this.session;
    const isSent = await actions.act(...sends);
    this.#lastInputAt = shown.step;
    if (!isSent)
      this.#reject(input, { note: `Not sent: ${feedback.notice || feedback.problem?.text}` });
    return isSent;
  }

  /** Closes the connection, as Ctrl-C does in `redis-cli`. */
  async close(): Promise<void> {
    this.ahead = [];
    await this.session.actions.carryOut({ do: 'close', client: this.client });
  }
}
