/**
 * The state of the command line, which moves between a client's card and the steps. It keeps its
 * text and its focus on the way, because letters typed outside it would run as shortcuts.
 */
import { untrack } from 'svelte';
import type { ClientView } from '../../engine/core';
import { flat, phone } from '../../ui/phone';
import type { Panel } from '../panel-state.svelte';
import type { Presenting } from '../presenting.svelte';
import type { Session } from '../session/session.svelte';

export class CommandLine {
  text = $state('');
  /** Whether the field has the focus, or takes it as soon as it appears. */
  hasFocus = $state(false);
  /** The client whose command line the visitor has opened last in this run. */
  openedFor: number | undefined = $state();

  /**
   * The client whose command line is below the steps. Small screens and Present show it only on
   * demand.
   */
  readonly belowSteps: ClientView | undefined = $derived.by(() => {
    const { clients, isReplay } = this.session.shown;
    if (isReplay) return undefined;
    const opened = clients.find(({ id }) => id === this.openedFor);
    const isOnDemand = phone.current || flat.current || this.presenting.isOn;
    return isOnDemand ? opened : (opened ?? this.#lastTypedAt ?? clients.at(-1));
  });
  /** The client at which the visitor has typed last. Unlike `openedFor`, it outlasts a reload. */
  readonly #lastTypedAt: ClientView | undefined = $derived.by(() => {
    const { clients, connections, scenario, actionFacts } = this.session.shown;
    const typedAt = (connections?.prompts ?? []).map(({ client }) => `c${client}`);
    const places = (scenario?.actions ?? []).flatMap(({ id, byHand }) =>
      byHand ? (actionFacts.get(id)?.place ?? []) : [],
    );
    const place = places.findLast((name) => typedAt.includes(name));
    return clients.find(({ id }) => `c${id}` === place);
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly presenting: Presenting,
  ) {
    $effect(() => {
      void session.shown.opened;
      this.hasFocus = false;
      this.openedFor = undefined;
    });
    $effect(() => {
      const { shown } = panel;
      untrack(() => {
        if (!this.hasFocus || shown === 'story' || shown === 'card') return;
        // If the panel has closed by itself, the visitor goes on typing in the client's card.
        if (shown === undefined) this.open(this.openedFor);
        else this.hasFocus = false;
      });
    });
  }

  /** The client to type at: the one below the steps, the selected one, or else an idle one. */
  get client(): number | undefined {
    const { selected, clients } = this.session.shown;
    if (this.panel.shown === 'story') return (this.belowSteps ?? clients.at(-1))?.id;
    if (selected && 'client' in selected) return selected.client;
    const idle = clients.find(
      (client) => client.current == null && !client.hasWorkload && !client.paused,
    );
    return (idle ?? clients[0])?.id;
  }

  /** Focuses a client's command line: below the steps if they are shown, or else in its card. */
  open(client = this.client): void {
    if (client === undefined) return;
    this.openedFor = client;
    this.hasFocus = !this.session.shown.isReplay;
    if (this.panel.shown === 'story' && this.belowSteps) return;
    this.panel.clientTab = 'command';
    this.session.select({ client });
    this.panel.updateCard();
  }
}
