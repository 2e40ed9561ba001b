/** Chooses the figure on the stage for a story's step or for "Why?": evidence (what a server compared), or a chart. */
import { untrack } from 'svelte';
import { type Additions, chartSize, evidenceSize } from '../../drawing/figure';
import type { EventView, Evidence, LagView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import type { Focus } from '../session/focus.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { Story } from './story.svelte';

export class Figure {
  #ofWhy: Evidence | undefined = $state.raw();
  /** The event that Why? explains, or the cause of it that the reader has chosen. */
  readonly #explained: EventView | undefined = $derived.by(() => {
    if (this.panel.shown !== 'why' || this.session.shown.trace) return undefined;
    const { answer, event } = this.focus;
    const causes = answer?.causes.flatMap(({ events }) => events);
    return causes?.find(({ id }) => id === event) ?? answer?.event;
  });
  /** The evidence of the step being approached. Its room is reserved early, so that nothing moves when it appears. */
  readonly #coming: Evidence | undefined = $derived.by(() => {
    const { isShown, asks, current, single } = this.story;
    const { shown, playback } = this.session;
    if (this.#explained) return this.#ofWhy;
    if (!isShown) return single?.time === shown.time ? single.evidence : undefined;
    const isAimedAt = !asks && current?.time === (playback.playsTo ?? shown.time);
    return isAimedAt ? current?.evidence : undefined;
  });

  readonly evidence: Evidence | undefined = $derived.by(() =>
    this.story.isShown && !this.story.isReached ? undefined : this.#coming,
  );
  /** When the server decided, if the stage shows another moment. */
  readonly time: number | undefined = $derived.by(() =>
    this.#explained?.step === this.session.shown.step ? undefined : this.#explained?.time,
  );
  readonly lag: LagView | undefined = $derived.by(() =>
    this.story.isShown && !this.#coming ? this.story.view?.lag : undefined,
  );
  readonly #keys: number = $derived.by(() => this.session.shown.stage?.keys.length ?? 0);
  readonly additions: Additions = $derived.by(() => ({
    figure: this.#coming ? evidenceSize(this.#coming) : this.lag && chartSize(this.lag),
    keys: this.#coming || this.lag ? this.#keys : 0,
    // The steps of an action tell of its client themselves.
    tellsOfClients: this.story.isTold && !this.story.generated,
  }));

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly focus: Focus,
    private readonly story: Story,
  ) {
    $effect(() => {
      const event = this.#explained;
      this.#ofWhy = undefined;
      if (event) untrack(() => void this.#read(event));
    });
  }

  async #read(event: EventView): Promise<void> {
    const evidence = await this.session.queue.ask('evidence', event.id);
    if (evidence !== REPLACED && event === this.#explained) this.#ofWhy = evidence;
  }
}
