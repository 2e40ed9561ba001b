/**
 * The text in the editor. It outlasts the panel, and follows the run until the reader changes it.
 * Each scenario has its own draft.
 */
import { untrack } from 'svelte';
import { errorText } from '../engine/error-text';
import { moveOldDraft } from './legacy';
import { parseString } from './parse';
import { STARTED_AT } from './session/playback.svelte';
import { REPLACED } from './session/replaced';
import type { Session } from './session/session.svelte';
import { readRunOfTab } from './share/saved-run';
import type { WorkKey, WorkStore } from './work-store.svelte';

export class ScenarioText {
  /** What was typed and not run yet. */
  #draft: string | undefined = $state();
  /** The run as the core writes it, and as the reader has written it, if that was run. */
  #runText: { written: string; typed: string } | undefined = $state.raw();
  /** What the core had written when the draft began. */
  #draftOf: string | undefined = $state();
  /** Why the last button did nothing. */
  refusal = $state('');
  /** Whether this tab had a draft when the page loaded, as after a reload during editing. */
  readonly wasEditing: boolean;

  readonly text: string | undefined = $derived(this.#draft ?? this.#runText?.typed);
  readonly isChanged: boolean = $derived(this.#draft !== undefined);
  /** Whether the draft began as another run, or before something was done by hand. */
  readonly isOfOtherRun: boolean = $derived(
    this.isChanged && this.#draftOf !== this.#runText?.written,
  );

  constructor(
    private readonly session: Session,
    private readonly work: WorkStore,
  ) {
    const hasOwn = work.isOfThisTab({ kind: 'scenario', origin: readRunOfTab()?.origin });
    const hadOld = moveOldDraft((text) => {
      this.#keep(text);
      return !work.isRefused;
    });
    this.wasEditing = hasOwn || hadOld;
    $effect(() => {
      void session.provenance.origin;
      untrack(() => this.load());
    });
  }

  get #key(): WorkKey {
    return { kind: 'scenario', origin: this.session.provenance.origin };
  }

  /** Takes the open scenario's draft from the store. */
  load(): void {
    this.#draft = this.work.read(this.#key, parseString);
  }

  #keep(text: string): void {
    const title = this.session.shown.scenario?.name ?? 'A scenario';
    this.work.keep({ ...this.#key, title, detail: 'Edited text, not run yet', value: text });
  }

  /** Reads the run's text from the core. `typed` is the text that has just been run. */
  async read(typed?: string): Promise<void> {
    const written = await this.session.queue.ask('text');
    if (written === REPLACED) return;
    if (typed !== undefined || written !== this.#runText?.written)
      this.#runText = { written, typed: typed ?? written };
  }

  change(text: string): void {
    if (text === this.text) return;
    this.refusal = '';
    if (text === this.#runText?.typed) {
      this.discard();
      return;
    }
    if (!this.isChanged) this.#draftOf = this.#runText?.written;
    this.#draft = text;
    this.#keep(text);
  }

  discard(): void {
    this.work.forget(this.#key);
    this.#draft = undefined;
  }

  /** Opens the text as a branch, at the moment shown. If that is the start, the run plays. */
  async run(): Promise<void> {
    const { session, text } = this;
    if (text === undefined) return;
    const time = session.playback.target ?? session.shown.time;
    try {
      await session.openAsBranch(text, 'Edited');
    } catch (error) {
      this.refusal = `Can't run this text: ${errorText(error)}`;
      return;
    }
    await this.read(text);
    // Keep the draft if the reader has changed it meanwhile.
    if (this.#draft === text) this.discard();
    this.#draftOf = this.#runText?.written;
    if (time > STARTED_AT) await session.playback.seek(time);
    else if (!session.playback.playing) session.playback.togglePlay();
  }
}
