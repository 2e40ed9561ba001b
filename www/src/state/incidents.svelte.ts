/** The summary of the open run, and what the list of commands shows. */
import { untrack } from 'svelte';
import { shorten } from '../drawing/format';
import type { Affected, FailureSpan, IncidentView, SentQuery, SummaryView } from '../engine/core';
import { REPLACED } from './session/replaced';
import type { Session } from './session/session.svelte';
import type { Story } from './stories/story.svelte';
import type { Views } from './views.svelte';
import type { WalkthroughController } from './walkthrough/controller.svelte';

/** How many steps one call summarizes. The core answers other queries between calls. */
const STEPS_PER_CALL = 10_000;
/** The interval between queries while time runs, in milliseconds. */
const READ_EVERY = 1_000;

export const ALL_COMMANDS: SentQuery = {
  text: '',
  connection: undefined,
  incident: undefined,
  slowestFirst: false,
  skip: undefined,
  limit: 100,
};

export class Incidents {
  summary: SummaryView | undefined = $state.raw();
  /**
   * The periods with failed commands, for the timeline. They are cleared when an action changes the
   * run.
   */
  failures: readonly FailureSpan[] = $state.raw([]);
  /**
   * The filter of the list of commands, which a simulation shows only while this is set. `name`
   * labels the filter.
   */
  filter: { query: SentQuery; name?: string | undefined } | undefined = $state.raw();
  /**
   * Whether a recording is still being replayed to its end, which must happen before it is
   * summarized.
   */
  readonly isLoading: boolean = $derived.by(() => {
    const { recording, headTime } = this.session.shown;
    const { target } = this.session.playback;
    return recording?.isLive === false && target !== undefined && target > headTime;
  });

  constructor(
    private readonly session: Session,
    private readonly views: Views,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
  ) {
    let wasFile = false;
    const isFile = $derived(session.shown.recording?.isLive === false);
    $effect(() => {
      void [session.shown.opened, isFile];
      untrack(() => {
        this.summary = undefined;
        this.filter = undefined;
        this.#caption = undefined;
        if (isFile) views.show('summary');
        else if (wasFile && views.shown === 'summary') views.showUsual();
        wasFile = isFile;
      });
    });
    $effect(() => {
      void [session.shown.run, session.shown.scenario];
      this.failures = [];
    });
  }

  /** Calls `read` whenever more of the run is known, as long as the calling component lives. */
  follow(read: () => Promise<unknown>): void {
    const { session } = this;
    let readAt = Number.NEGATIVE_INFINITY;
    const progressKey = $derived(
      `${session.shown.run} ${session.shown.headTime} ${session.playback.playing}`,
    );
    $effect(() => {
      void [progressKey, session.shown.scenario];
      if (this.isLoading) return;
      const isThrottled = session.playback.playing && performance.now() < readAt + READ_EVERY;
      if (isThrottled) return;
      readAt = performance.now();
      untrack(() => void read());
    });
  }

  readSummary = async (): Promise<void> => {
    const { session } = this;
    let hasMore = true;
    while (hasMore) hasMore = (await session.queue.ask('summarize', STEPS_PER_CALL)) === false;
    const summary = await session.queue.ask('summary');
    if (summary === REPLACED) return;
    this.summary = summary;
    this.failures = summary.failures;
  };

  async showSteps({ title, steps, marked = [] }: IncidentView): Promise<void> {
    this.views.showServers();
    const storySteps = steps.map(({ time, title, text, server }) => ({
      position: 0,
      step: { title, text, mark: server == null ? [] : [`n${server}`] },
      time,
      event: undefined,
      marked,
    }));
    await this.walkthroughs.open({ of: 'incident', title, steps: storySteps });
    await this.story.show(0);
  }

  list(query: Partial<SentQuery>, name?: string): void {
    this.filter = { query: { ...ALL_COMMANDS, ...query }, name };
    this.views.show('requests');
  }

  listAffected(incident: number, how: Affected, name: string): void {
    this.list({ incident: [incident, how], slowestFirst: how === 'waited', skip: 0 }, name);
  }

  /**
   * Goes to a command's moment and gives it a caption, because no event stands for a single
   * command.
   */
  async showCommand(sender: string, row: { time: number; command: string }): Promise<void> {
    const { session } = this;
    await session.playback.seek(row.time);
    this.#caption = {
      time: row.time,
      text: `${shorten(sender, 24)} sends ${shorten(row.command, 48)}`,
    };
  }

  #caption: { time: number; text: string } | undefined = $state.raw();

  /** The caption, while the moment of a chosen command is shown. */
  get caption(): string | undefined {
    return this.#caption?.time === this.session.shown.time ? this.#caption.text : undefined;
  }
}
