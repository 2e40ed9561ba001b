/**
 * A sequel is the list of steps that explain what follows an action. The core chooses them, and the story's panel
 * shows them. This file decides when they open, and which actions they follow.
 */
import { untrack } from 'svelte';
import type { Action, ActionView, SequelView } from '../../engine/core';
import { phone } from '../../ui/phone';
import type { Page } from '../context';
import type { ActionListener } from '../session/actions.svelte';
import { REPLACED } from '../session/replaced';
import { readSetting, writeSetting } from '../stored-setting';

/** How many simulation steps one call looks ahead. The core answers other queries between calls. */
const STEPS_PER_CALL = 1_000;
/** The stored choice whether steps open by themselves: `on`, `off`, or absent until the visitor's first action. */
const SETTING = 'flotilla.steps';
/** The name of the first screen's scenario, which a link and a saved run also have. */
const FIRST_SCREEN = 'A client writes';
const PETS = ['cat', 'dog', 'fish', 'owl'] as const;

/** The actions whose steps are listed, by their ids. */
export interface Followed {
  ids: readonly number[];
  /** Whether the steps address the visitor as the one who acted. */
  areOwn: boolean;
  /** The steps that were open at the first of these actions. Taking it back returns to them. */
  before?: Followed | undefined;
}

export class Sequel implements ActionListener {
  #setting: string | null = $state(readSetting(SETTING));
  #shown: { followed: Followed; view: SequelView } | undefined = $state.raw();
  #offered: readonly number[] = $state.raw([]);
  /** Counts the requests for steps. Only the last one is answered. */
  #requests = 0;
  /** Counts the writes that `sendWrite` has sent. */
  #writes = 0;

  /** Whether an action in a paused run opens its steps. */
  readonly opensItself: boolean = $derived(this.#setting !== 'off');
  readonly isOpen: boolean = $derived.by(() => this.page.story.generated?.of === 'action');
  readonly followed: Followed | undefined = $derived(
    this.isOpen ? this.#shown?.followed : undefined,
  );
  readonly needsRescue: boolean = $derived(this.#shown?.view.needsRescue === true);
  /** Whether looking ahead has stopped at its bound, while something was still open. */
  readonly canContinue: boolean = $derived(this.#shown?.view.canContinue === true);
  /** The last action by hand, if its steps have not been opened. */
  readonly offered: ActionView | undefined = $derived.by(() => this.#actions(this.#offered).at(-1));
  /** The number of the client that rests, if any: its scripted writes are suspended while the visitor sends some. */
  readonly resting: number | undefined = $derived.by(
    () => this.page.session.shown.stage?.clients.find(({ isResting }) => isResting)?.id,
  );
  /** Whether no client is sending anything. */
  readonly isIdle: boolean = $derived.by(() =>
    this.page.session.shown.clients.every(
      (one) => !one.hasWorkload && one.current == null && one.queued === 0,
    ),
  );

  constructor(private readonly page: Page) {
    const { shown, playback, actions } = page.session;
    actions.listener = this;
    $effect(() => {
      void shown.run;
      this.#writes = 0;
      untrack(() => this.close());
    });
    // List the steps again when an action is taken back or moved, or another branch is shown.
    $effect(() => {
      void shown.scenario;
      untrack(() => {
        if (this.followed && actions.pending.length === 0) void this.#list(this.followed);
      });
    });
    // The last step describes its own moment, so it goes when the run plays past it.
    $effect(() => {
      const isPast = this.isOpen && shown.time > (page.story.steps.at(-1)?.time ?? 0);
      if (isPast && playback.playing) untrack(() => this.close());
    });
  }

  /** Whether a lesson or an exercise is open. Then nothing opens or acts by itself. */
  get #isGuided(): boolean {
    return Boolean(this.page.lessons.lesson ?? this.page.session.shown.exercise);
  }

  #actions(ids: readonly number[]): ActionView[] {
    return this.page.session.shown.scenario?.actions.filter(({ id }) => ids.includes(id)) ?? [];
  }

  setOpensItself(on: boolean): void {
    this.#setting = on ? 'on' : 'off';
    writeSetting(SETTING, this.#setting);
  }

  /** On the first screen, the built-in client rests as soon as the visitor sends a command. */
  actionsBefore(actions: readonly Action[]): Action[] {
    const { scenario, clients } = this.page.session.shown;
    const isFirstScreen = scenario?.name === FIRST_SCREEN && !this.#isGuided;
    const isWriting = (clients[0]?.queued ?? 0) > 0 && this.resting === undefined;
    const sends = actions.some((action) => action.do === 'send' || 'key' in action);
    return isFirstScreen && isWriting && sends ? [{ do: 'rest_client', client: 1 }] : [];
  }

  async onActed(ids: readonly number[], actions: readonly Action[]): Promise<void> {
    const { session, story } = this.page;
    const { playback } = session;
    if (this.#isGuided) return this.close();

    const before = this.followed;
    const continues = before && (!story.isOver || this.#shown?.view.hasOpenRequest);
    const plays = (playback.playing && playback.playsTo === undefined) || this.page.playsOnLater;
    const opens = this.#setting === null || (!plays && (this.opensItself || before));
    if (!opens || actions.every((action) => this.#isAnsweredAtOnce(action))) {
      this.close();
      this.#offered = ids;
      return;
    }

    if (this.#setting === null) this.setOpensItself(true);
    if (playback.playing) playback.togglePlay();
    await this.open(
      continues ? { ...before, ids: [...before.ids, ...ids] } : { ids, areOwn: true, before },
    );
  }

  /** Tells whether an action is a command such as MULTI, after which the visitor goes on typing. */
  #isAnsweredAtOnce(action: Action): boolean {
    const prompts = this.page.session.shown.connections?.prompts ?? [];
    return action.do === 'send' && !prompts.some((one) => one.client === action.client && one.open);
  }

  /** Taking an action back returns to the step at which it was done. */
  momentWithout(action: ActionView): number | undefined {
    const { ids = [], before } = this.followed ?? {};
    const hasStepBefore = ids.includes(action.id) && (ids[0] !== action.id || before);
    return hasStepBefore ? Math.min(action.time, this.page.session.shown.time) : undefined;
  }

  /** Goes to an action of the run, and opens its steps. */
  async show(action: ActionView): Promise<void> {
    const { session, story, views } = this.page;
    if (session.playback.isHeld()) return;
    const ids = this.#offered.includes(action.id) ? this.#offered : [action.id];
    views.show('cluster');
    await session.playback.goTo(action.time);
    if (await this.open({ ids, areOwn: action.byHand })) await story.show(0);
  }

  /** Opens the steps, and stays at the moment shown. Returns false if there are none. */
  async open(followed: Followed): Promise<boolean> {
    const { session, panel } = this.page;
    this.#offered = [];
    if (!(await this.#list(followed))) return false;
    // Close the card, or the next fault would hit its server while the steps hide it. Only the sender's card stays,
    // for its next command.
    const { selected, actionFacts } = session.shown;
    const actor = actionFacts.get(followed.ids.at(-1) ?? 0)?.place;
    const isSender = selected && 'client' in selected && actor === `c${selected.client}`;
    if (!isSender || phone.current) panel.drop('card');
    panel.drop('about');
    panel.open('story');
    return true;
  }

  /** Looks ahead, and gives the steps to the panel. Returns false if there are none. */
  async #list(wanted: Followed): Promise<boolean> {
    const { queue } = this.page.session;
    const ids = this.#actions(wanted.ids).map(({ id }) => id);
    if (ids.length === 0 && wanted.before) return this.#list(wanted.before);

    const begin = () => queue.ask('followActions', Uint32Array.from(ids), wanted.areOwn);
    return this.#lookAhead({ ...wanted, ids }, begin);
  }

  /** Looks beyond the bound at which the steps have stopped. */
  async lookFurther(): Promise<void> {
    const { session, story } = this.page;
    const { followed } = this;
    const { at } = story;
    if (followed && (await this.#lookAhead(followed, () => session.queue.ask('continueSequel'))))
      await story.show(at);
  }

  async #lookAhead(followed: Followed, begin: () => Promise<unknown>): Promise<boolean> {
    const { session, story } = this.page;
    const { queue } = session;
    this.#requests += 1;
    const request = this.#requests;
    const view = await queue.whileBusy(async () => {
      await begin();
      while (request === this.#requests && !(await queue.ask('lookAhead', STEPS_PER_CALL)));
      return queue.ask('sequel');
    });
    if (view === REPLACED || request !== this.#requests) return false;

    if (view === undefined) this.close();
    else {
      this.#shown = { followed, view };
      story.showGenerated({ of: 'action', ...view });
    }
    return view !== undefined;
  }

  /** Closes the steps, and withdraws their offer. */
  close(): void {
    this.#requests += 1;
    this.#offered = [];
    if (this.isOpen) this.page.story.closeGenerated();
  }

  playOn(): void {
    const { playback } = this.page.session;
    this.close();
    playback.halt();
    playback.togglePlay();
  }

  /** Lets the resting client go on, and plays the run. */
  async wake(client: number): Promise<void> {
    if (await this.page.session.actions.carryOut({ do: 'wake_client', client })) this.playOn();
  }

  /** Carries out actions and opens their steps even if the run was playing, for a button that promises steps. */
  async actAndOpen(...wanted: Action[]): Promise<void> {
    const { playback, actions } = this.page.session;
    if (playback.playing) playback.togglePlay();
    if ((await actions.act(...wanted)) && this.offered)
      await this.open({ ids: this.#offered, areOwn: true });
  }

  /** Sends a write from the last client. Each has another value, so that the caches show it. */
  sendWrite(): Promise<void> {
    const client = this.page.session.shown.clients.at(-1)?.id ?? 1;
    const value = PETS[this.#writes % PETS.length] ?? PETS[0];
    this.#writes += 1;
    return this.actAndOpen({ do: 'put', client, key: 'pet', value });
  }
}
