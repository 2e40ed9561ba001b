/**
 * The prompts of all clients. A command for the cluster is an action, and the core tells its reply, so both follow
 * the timeline. As in a terminal, a line that is typed while the client waits runs after the reply.
 */
import { untrack } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import type { PromptView, RedisCommandInfo } from '../core/core';
import { errorText } from '../core/error-text';
import type { Session } from '../session/session.svelte';
import { Connection } from './connection';
import { commandOf, helpText } from './help';
import { exchangeLines, type Line, promptLabel } from './lines';

const MAX_HISTORY = 100;
const MAX_OWN_LINES = 200;
/** Skipping to a reply ends after this time, in microseconds. By default a client gives up earlier. */
const MAX_WAIT = 120_000_000;

/** The prompt of one client in one run. */
export class Terminal {
  view: PromptView | undefined = $state.raw();
  /** Lines that have not run yet. */
  ahead: readonly string[] = $state.raw([]);
  /** A typed line has no reply yet. */
  isBusy = $state(false);
  label = $state('');
  /** Lines that did not go to the cluster. */
  #own: readonly Line[] = $state.raw([]);
  /** CLEAR hides the commands up to this step. */
  #clearedAt = $state(-1);
  readonly #connection = new Connection();
  #multi: Line | undefined;
  /** The step of a WATCH whose reply the connection has not seen. */
  #watchAt: number | undefined;
  /** The level was raised for the first line of `ahead`, or that was tried. */
  #hasRaised = false;

  constructor(
    private readonly session: Session,
    readonly client: number,
  ) {
    this.label = promptLabel(client, 0, false);
  }

  // No `$derived`: it would end with the card that opened this prompt.
  get lines(): Line[] {
    const shown = this.view?.exchanges.filter(({ step }) => step > this.#clearedAt) ?? [];
    return [...shown.flatMap((one) => exchangeLines(this.client, one)), ...this.#own]
      .filter(({ step }) => step <= this.session.step)
      .sort((a, b) => a.step - b.step);
  }

  get waits(): boolean {
    return this.view?.exchanges.some(({ reply }) => reply === '') ?? false;
  }

  async read(): Promise<void> {
    this.view = await this.session.ask('prompt', this.client);
  }

  /** Runs typed lines until one waits for the cluster. */
  async advance(table: readonly RedisCommandInfo[]): Promise<void> {
    for (await this.read(); !this.waits; await this.read()) {
      const watch = this.view?.exchanges.find(({ step }) => step === this.#watchAt);
      if (watch) this.#connection.watch(watch);
      this.#watchAt = undefined;
      const [line] = this.ahead;
      if (line === undefined) {
        this.isBusy = false;
        return;
      }
      if (this.#needsLevel(table, line)) {
        this.#hasRaised = true;
        if (!(await this.session.act({ do: 'raise_level', client: this.client }))) this.ahead = [];
        continue;
      }
      this.#hasRaised = false;
      this.ahead = this.ahead.slice(1);
      await this.#run(table, line);
      const { database, queued } = this.#connection;
      this.label = promptLabel(this.client, database, queued !== undefined);
    }
  }

  #needsLevel(table: readonly RedisCommandInfo[], line: string): boolean {
    const row = commandOf(table, line);
    const isSent = row?.runs === 'cache' || row?.name === 'watch';
    return isSent && this.view?.level === 1 && !this.#hasRaised;
  }

  async #run(table: readonly RedisCommandInfo[], input: string): Promise<void> {
    const { session, label, client } = this;
    const { step } = session;
    this.#forgetAfter(step);
    const print = (output: string): void => {
      const line = { step, label, input, output };
      this.#own = [...this.#own, line].slice(-MAX_OWN_LINES);
      this.#multi = this.#connection.queued && (this.#multi ?? line);
    };
    const help = /^(?:help|\?)(?:\s+(.*))?$/i.exec(input);
    if (help) return print(helpText(table, help[1] ?? ''));
    if (input.toLowerCase() === 'clear') {
      [this.#own, this.#clearedAt] = [[], step];
      return;
    }
    const words = await session.library('commandWords', input).catch((error: unknown) => {
      this.#connection.refuse();
      print(errorText(error));
    });
    const row = words && commandOf(table, words[0] ?? '');
    if (!words || !row) return;
    const outcome = this.#connection.run(row, words.slice(1), input);
    if ('reply' in outcome) return print(outcome.reply);
    if (!(await session.act({ ...outcome.send, client })))
      return print(`(error) ${session.problem?.text ?? 'The command was not sent.'}`);
    if (outcome.send.do === 'watch') {
      await this.read();
      this.#watchAt = this.view?.exchanges.at(-1)?.step;
    }
    // From here on, the batch shows the lines of its transaction.
    if (this.#multi) this.#own = this.#own.slice(0, Math.max(0, this.#own.indexOf(this.#multi)));
    this.#multi = undefined;
  }

  /** What was typed at a later moment is gone, except for the open transaction. */
  #forgetAfter(step: number): void {
    const open = this.#multi ? this.#own.indexOf(this.#multi) : this.#own.length;
    this.#own = this.#own.filter((line, place) => place >= open || line.step <= step);
    for (const line of this.#own) line.step = Math.min(line.step, step);
    this.#clearedAt = Math.min(this.#clearedAt, step);
    this.#connection.forgetAfter(step);
  }
}

export class Prompt {
  commands: readonly RedisCommandInfo[] = $state.raw([]);
  /** What was typed, oldest first. All clients share it. */
  history: readonly string[] = [];
  readonly #terminals = new SvelteMap<number, Terminal>();
  /** Time stands still while replies are read, so that it can pause right at one. */
  #reading = 0;
  #queue: Promise<void> = Promise.resolve();
  /** Time runs only to get replies. */
  #pausesAgain = false;

  /** Each client that has typed lines, with its number of answers. */
  readonly #progress = $derived.by(() =>
    this.session.clients
      .filter(({ id }) => this.#terminals.get(id)?.isBusy)
      .map(({ id, answered }) => `${id}:${answered}:${this.session.scenario?.actions.length}`)
      .join(),
  );

  constructor(private readonly session: Session) {
    const table = session.library('redisCommands').then((commands) => {
      this.commands = commands;
    });
    this.#queue = table.catch(() => undefined);
    $effect(() => {
      void session.run;
      untrack(() => {
        // Questions about the former run are never answered.
        [this.#reading, this.#queue] = [0, table.catch(() => undefined)];
        this.#terminals.clear();
        session.awaitedClient = undefined;
      });
    });
    $effect(() => {
      if (this.#progress !== '') untrack(() => void this.#advance());
    });
    $effect(() => {
      if (!session.playing) this.#pausesAgain = false;
    });
  }

  get holdsTime(): boolean {
    return this.#reading > 0;
  }

  /** Undefined until `open` was called in this run. */
  of(client: number): Terminal | undefined {
    return this.#terminals.get(client);
  }

  open(client: number): Terminal {
    const terminal = this.of(client) ?? new Terminal(this.session, client);
    this.#terminals.set(client, terminal);
    return terminal;
  }

  /** Runs each line of the text, and plays until the last one has its reply. */
  async send(client: number, text: string): Promise<void> {
    const lines = text.split(/[\r\n]+/).flatMap((line) => line.trim() || []);
    const terminal = this.open(client);
    for (const line of lines)
      if (line !== this.history.at(-1)) this.history = [...this.history, line].slice(-MAX_HISTORY);
    terminal.ahead = [...terminal.ahead, ...lines];
    terminal.isBusy = true;
    this.session.awaitedClient = client;
    await this.#advance();
    if (!terminal.waits || this.session.playing) return;
    this.session.togglePlay();
    this.#pausesAgain = true;
  }

  /** Goes to the client's next reply at once. */
  async skip(client: number): Promise<void> {
    const stops = { message: false, recovery: false, reply: client };
    if (await this.session.way('runUntilStop', this.session.time + MAX_WAIT, stops))
      await this.send(client, '');
  }

  #advance(): Promise<void> {
    const { session } = this;
    const { run } = session;
    const busy = (): Terminal[] => [...this.#terminals.values()].filter(({ isBusy }) => isBusy);
    this.#reading += 1;
    const done = this.#queue.then(async () => {
      for (const terminal of busy()) await terminal.advance(this.commands);
      session.awaitedClient = busy().at(-1)?.client;
      if (busy().length === 0 && this.#pausesAgain && session.playing) session.togglePlay();
    });
    this.#queue = done.catch(() => undefined);
    return done.finally(() => {
      if (run === session.run) this.#reading -= 1;
    });
  }
}
