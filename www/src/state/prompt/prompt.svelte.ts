/**
 * The Redis prompts of all clients. Unless a line on a connection opens its steps, the run plays
 * until no connection expects a further reply. A request leaves time to the visitor.
 */
import { untrack } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import { formatCount } from '../../drawing/format';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from '../walkthrough/controller.svelte';
import type { CommandLine } from './command-line.svelte';
import type { ReadOptions } from './draft';
import type { CommandRow } from './help';
import { commandsIn } from './lines';
import { Terminal } from './terminal.svelte';

const MAX_HISTORY = 100;
/** The most commands in one paste. Each becomes an action of the run, which takes a while. */
const MAX_COMMANDS = 100;
/** Skipping to a reply ends after this time, in microseconds. */
const MAX_WAIT = 120_000_000;
/**
 * A command plays slowly for at most this time, in microseconds. Without a fault, its reply comes
 * earlier.
 */
const SLOW_FOR = 60_000;

export class Prompt {
  commands: readonly CommandRow[] = $state.raw([]);
  /** What was typed, oldest first. All clients share it. */
  history: readonly string[] = [];
  readonly #terminals = new SvelteMap<number, Terminal>();
  readonly #loaded: Promise<void>;
  /** Whether lines are being sent, during which simulated time stands still. */
  holdsTime = false;
  /** Whether a typed line may still lead to a reply or a message. */
  #isFollowing = false;
  /** Whether the prompt has started the playback, and so pauses it after the reply. */
  #pausesAgain = false;

  constructor(
    private readonly session: Session,
    private readonly walkthroughs: WalkthroughController,
    private readonly story: Story,
    private readonly commandLine: CommandLine,
  ) {
    // Ignore a failure, because the playground already reports a core that doesn't load.
    this.#loaded = this.#load().catch(() => undefined);
    $effect(() => {
      void session.shown.run;
      untrack(() => {
        this.#terminals.clear();
        this.#pausesAgain = false;
        this.#stopFollowing();
      });
    });
    $effect(() => {
      void [session.shown.connections, session.branches.switching, session.playback.underway];
      untrack(() => void this.#advance());
    });
    $effect(() => {
      if (!session.playback.playing) {
        this.#pausesAgain = false;
        session.playback.slowUntil = 0;
      }
    });
  }

  /** Whether the steps of an action are open, so that the visitor moves time. */
  get #hasSteps(): boolean {
    return this.walkthroughs.actionWalkthrough !== undefined;
  }

  async #load(): Promise<void> {
    await this.session.queue.firstRun;
    const [rows, unsupported] = await Promise.all([
      this.session.queue.library('redisCommands'),
      this.session.queue.library('realServerCommands'),
    ]);
    this.commands = rows.map((row) => ({ ...row, runsHere: !unsupported.includes(row.name) }));
  }

  /** Returns a client's terminal, or undefined until `open` was called for it in this run. */
  of(client: number): Terminal | undefined {
    return this.#terminals.get(client);
  }

  open(client: number): Terminal {
    const giveBack = (line: string): void => this.commandLine.giveBack(line);
    const terminal =
      this.of(client) ?? new Terminal(this.session, client, () => this.commands, giveBack);
    this.#terminals.set(client, terminal);
    return terminal;
  }

  /** Runs each line of the text. `options` apply to requests that only read. */
  async send(client: number, text: string, options: ReadOptions = {}): Promise<void> {
    const { sendsRequests } = this.commandLine;
    const lines = commandsIn(text);
    if (lines.length > MAX_COMMANDS) {
      this.open(client).refuse(
        `${formatCount(lines.length, 'command')} at once are too many. Paste at most ${MAX_COMMANDS}.`,
      );
      return;
    }

    for (const line of lines)
      if (line !== this.history.at(-1)) this.history = [...this.history, line].slice(-MAX_HISTORY);
    await this.session.queue.whileBusy(async () => {
      await this.#loaded;
      if (sendsRequests) return this.open(client).request(lines, options);
      this.open(client).type(lines);
      await this.#advance();
    });
  }

  /** Goes to the next change at the client's prompt at once. */
  async skip(client: number): Promise<void> {
    const stops = { message: false, recovery: false, reply: client };
    await this.session.playback.search('runUntilStop', this.session.shown.time + MAX_WAIT, stops);
  }

  #nextToSend(): Terminal | undefined {
    const terminals = [...this.#terminals.values()];
    for (const terminal of terminals) terminal.dropOutdated();
    return this.session.playback.underway
      ? undefined
      : terminals.find((terminal) => terminal.canAdvance(this.#hasSteps));
  }

  /** Sends all typed lines that can be sent now, and then starts or stops the playback. */
  async #advance(): Promise<void> {
    if (this.holdsTime) return;

    const { session } = this;
    // A line that has waited for a reply is earlier input, so later clicks and keys wait for it.
    const last = this.#nextToSend() && (await session.queue.whileBusy(() => this.#sendAll()));

    this.#isFollowing ||= last !== undefined;
    if (!this.#isFollowing) return;
    const expecting = session.shown.connections?.prompts.find((prompt) => prompt.expectsMore);
    if (expecting === undefined || this.#hasSteps) return this.#stopFollowing();
    session.playback.awaitedClient = expecting.client;

    if (!last?.state?.expectsMore) return;
    session.playback.slowUntil = last.ahead.length === 0 ? session.shown.time + SLOW_FOR : 0;
    if (session.playback.playing) return;
    session.playback.togglePlay();
    this.#pausesAgain = true;
  }

  /** Sends lines until none is ready. Returns the terminal of the last one. */
  async #sendAll(): Promise<Terminal | undefined> {
    let last: Terminal | undefined;
    this.holdsTime = true;
    try {
      for (let next = this.#nextToSend(); next; next = this.#nextToSend()) {
        last = next;
        const isPipelined = await next.advance();
        // A visitor who types on without waiting wants the replies, so go to the outcome.
        if (isPipelined && this.#hasSteps) await this.#showOutcome(next);
      }
    } finally {
      this.holdsTime = false;
    }
    return last;
  }

  /** Goes to the last step, and looks further ahead for as long as that brings more replies. */
  async #showOutcome(terminal: Terminal): Promise<void> {
    const before = terminal.state?.changedAt;
    await this.story.show(this.story.steps.length - 1);
    const { open, changedAt } = terminal.state ?? {};
    if (open?.waitsFor !== 'reply' || changedAt === before || !this.walkthroughs.canContinue)
      return;
    await this.walkthroughs.lookFurther();
    await this.#showOutcome(terminal);
  }

  #stopFollowing(): void {
    const { session } = this;
    this.#isFollowing = false;
    session.playback.awaitedClient = undefined;
    session.playback.slowUntil = 0;
    if (this.#pausesAgain && session.playback.playing) session.playback.togglePlay();
  }
}
