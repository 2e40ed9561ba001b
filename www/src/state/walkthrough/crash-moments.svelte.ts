/**
 * The list "What if it had crashed earlier, or later?" The core repeats the crash after each step of
 * the command that it has interrupted, a part at a time.
 */
import type { CrashMomentsView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from './controller.svelte';

/** How many simulation steps one call takes. The core answers other queries between calls. */
const STEPS_PER_CALL = 300;

export class CrashMoments {
  view: CrashMomentsView | undefined = $state.raw();

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
  ) {}

  /** Opens the list for the crash that the open steps follow. */
  async open(): Promise<void> {
    if ((await this.session.queue.ask('beginCrashMoments')) !== true) return;
    this.view = undefined;
    this.panel.open('crashes');
  }

  /** Reads the list until it is complete, or `signal` ends that. It closes if the core has none. */
  async read(signal: AbortSignal): Promise<void> {
    do {
      const view = await this.session.queue.ask('crashMoments', STEPS_PER_CALL);
      if (signal.aborted) return;
      if (view === REPLACED || view === undefined) return this.panel.drop('crashes');
      this.view = view;
    } while (this.view.conclusion == null);
  }

  /** Continues with the run of a row, and shows its steps from the crash on. */
  async watch(place: number): Promise<void> {
    const { edits, branches, playback, feedback } = this.session;
    await edits.record('moving the crash', async () => {
      const change = () => playback.execute('openCrashMoment', place);
      const opened = await branches.rewrite(undefined, change);
      if (opened === undefined) return;

      await playback.seek(opened.time + 1);
      if (await this.walkthroughs.open({ of: 'actions', ids: opened.actions, areOwn: true })) {
        const { steps } = this.story;
        await this.story.show(steps.findIndex(({ time }) => (time ?? 0) > opened.time));
      }
      feedback.left = opened.former ?? undefined;
      void branches.refresh();
    });
  }
}
