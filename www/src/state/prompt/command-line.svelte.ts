/**
 * The state of the command line, which moves between a client's card and the steps. It keeps its
 * text and its focus on the way, because letters typed outside it would run as shortcuts.
 */
import { untrack } from 'svelte';
import type { Action, ClientView } from '../../engine/core';
import { flat, phone } from '../../ui/phone';
import type { Lessons } from '../lessons/lessons.svelte';
import type { Panel } from '../panel-state.svelte';
import type { Presenting } from '../presenting.svelte';
import type { Session } from '../session/session.svelte';
import { type Draft, loadDraft, type ReadOptions, saveDraft } from './draft';

export class CommandLine {
  /** What the visitor has typed and chosen. */
  #own: Draft = $state.raw({ text: '' });
  /** The request that a lesson has filled in. It is shown until the visitor changes it. */
  #suggested: Draft | undefined = $state.raw();
  readonly #draft: Draft = $derived(this.#suggested ?? this.#own);
  /** Whether the text is from before the field got the focus, so that typing replaces it. */
  isLeftOver = true;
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
    const { clients, connections, actionsByHand } = this.session.shown;
    const typedAt = (connections?.prompts ?? []).map(({ client }) => `c${client}`);
    const last = actionsByHand.findLast(({ place }) => typedAt.includes(place));
    return clients.find(({ id }) => `c${id}` === last?.place);
  });

  /**
   * Whether commands are sent as requests, which the client repeats until it gets an answer.
   * Otherwise they use its connection to one server. Lessons are written for requests.
   */
  readonly sendsRequests: boolean = $derived.by(() => {
    const { clientTab } = this.panel;
    if (this.lessons.lesson || clientTab === 'request') return true;
    const allowed = this.session.shown.exercise?.file.exercise.allow;
    return clientTab !== 'connection' && allowed?.includes('send') === false;
  });
  /** The server and the path that a read uses. Defaults are left out. */
  readonly readOptions: ReadOptions = $derived.by(() => {
    const { node, path } = this.#draft;
    // The leader answers a read that goes through the log.
    const isAsked = path !== 'log' && this.session.shown.nodes.some(({ id }) => id === node);
    return { ...(node && isAsked && { node }), ...(path && path !== 'quorum' && { path }) };
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly presenting: Presenting,
    private readonly lessons: Lessons,
  ) {
    const stored = loadDraft();
    if (stored) this.#own = stored.draft;
    if (stored?.isRequest) panel.clientTab = 'request';
    $effect(() => saveDraft({ draft: this.#own, isRequest: this.sendsRequests }));

    $effect(() => {
      if (!this.hasFocus) this.isLeftOver = true;
    });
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

  get text(): string {
    return this.#draft.text;
  }

  set text(text: string) {
    this.change({ text });
    this.isLeftOver = false;
  }

  get isSuggested(): boolean {
    return this.#suggested !== undefined;
  }

  change(part: Partial<Draft>): void {
    this.#own = { ...this.#draft, ...part };
    this.#suggested = undefined;
  }

  /** Fills in the request that a lesson waits for. Any other action removes such a request. */
  suggest(action: Action | undefined): void {
    this.#suggested = undefined;
    if (action?.do !== 'redis') return;
    this.#own = { text: '' };
    this.#suggested = { text: action.command, node: action.node ?? undefined, path: action.path };
    this.isLeftOver = true;
  }

  /** Puts a line that was not sent back into the field, unless the visitor has typed on. */
  giveBack(line: string): void {
    if (this.text === '') this.text = line;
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
    this.panel.clientTab = this.sendsRequests ? 'request' : 'connection';
    this.session.select({ client });
    this.panel.updateCard();
  }
}
