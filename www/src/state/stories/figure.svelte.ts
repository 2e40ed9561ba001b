/**
 * Chooses the figure for a step or for "Why?": evidence (what a server compared), or a chart.
 * Evidence is drawn on the stage only if no panel shows it.
 */
import { untrack } from 'svelte';
import { type Additions, chartSize, evidenceSize, roomForAll } from '../../drawing/figure';
import type { EventView, Evidence, LagView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import type { Focus } from '../session/focus.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { Story } from './story.svelte';

export class Figure {
  /** Whether the page has a panel for the steps. An embedded story has none. */
  hasPanel = false;
  whyEvidence: Evidence | undefined = $state.raw();
  /** The event that Why? explains, or the cause of it that the reader has chosen. */
  readonly #explained: EventView | undefined = $derived.by(() => {
    if (this.panel.shown !== 'why' || this.session.shown.trace) return undefined;
    const { answer, event } = this.focus;
    const causes = answer?.causes.flatMap(({ events }) => events);
    return causes?.find(({ id }) => id === event) ?? answer?.event;
  });

  /** The card on the stage. */
  readonly evidence: Evidence | undefined = $derived.by(() => {
    const { isShown, asks, present, single } = this.story;
    if (this.#explained) return undefined;
    const isTold = isShown ? !asks && !this.hasPanel : present === single;
    return isTold ? present?.evidence : undefined;
  });
  /** When the server decided, if the stage shows another moment. */
  readonly time: number | undefined = $derived.by(() =>
    this.#explained?.step === this.session.shown.step ? undefined : this.#explained?.time,
  );
  readonly lag: LagView | undefined = $derived.by(() =>
    this.story.isShown && !this.evidence ? this.story.view?.lag : undefined,
  );
  /** Whether the strip's cells show terms. A card's cells always mean what those of the logs do. */
  readonly stripShowsTerms: boolean = $derived.by(() => this.session.shown.stage?.table != null);
  /** The cards that take turns in one place on the stage, where no panel can show them. */
  readonly #reserved: readonly Evidence[] = $derived.by(() => {
    if (this.hasPanel) return [];
    return this.story.openSteps.flatMap(({ evidence }) => evidence ?? []);
  });
  /** The card of a single step, for which no place is reserved. */
  readonly #unplanned: Evidence | undefined = $derived.by(() =>
    this.story.isShown ? undefined : this.evidence,
  );
  /**
   * Whether a lesson or an exercise needs the clients' replies on the stage. Those of a workload
   * pass too quickly to be read, and an open card needs their room.
   */
  readonly #teachesReplies: boolean = $derived.by(
    () =>
      this.isTeaching() &&
      this.panel.shown !== 'card' &&
      !this.session.shown.clients.some(({ hasWorkload }) => hasWorkload),
  );
  readonly additions: Additions = $derived.by(() => {
    const { isShown, isTold, view, generated } = this.story;
    const cards = this.#reserved.concat(this.#unplanned ?? []);
    const sizes = cards.map((card) => evidenceSize(card, this.stripShowsTerms));
    if (isShown && view?.lag) sizes.unshift(chartSize(view.lag));
    // Generated steps show each request and reply as a chip.
    const hasClientLines = isTold ? generated === undefined : this.#teachesReplies;
    return { figure: roomForAll(sizes), isTold, hasClientLines };
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly focus: Focus,
    private readonly story: Story,
    private readonly isTeaching: () => boolean,
  ) {
    $effect(() => {
      const event = this.#explained;
      this.whyEvidence = undefined;
      if (event) untrack(() => void this.#read(event));
    });
  }

  async #read(event: EventView): Promise<void> {
    const evidence = await this.session.queue.ask('evidence', event.id);
    if (evidence !== REPLACED && event === this.#explained) this.whyEvidence = evidence;
  }
}
