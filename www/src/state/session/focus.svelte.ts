/** The selected event, in the list and in the diagram, and why it happened. */

import {
  foldRepetitions,
  isFault,
  recentCauses,
  silencesBeyond,
  sinceFault,
} from '../../drawing/causes';
import { answerWithoutBug, diagnosisWithoutBug } from '../../drawing/diagnosis';
import type { Diagnosis, EventView, KeyName, ReasonView, WhyView } from '../../engine/core';
import { REPLACED } from './replaced';
import type { Session } from './session.svelte';

/** An event's number is its step times this, plus its place in the step. */
const EVENTS_PER_STEP = 1_000;
/**
 * The most causes that the core returns. Repetitions are folded, so a few rows can stand for many
 * causes.
 */
const MAX_CAUSES = 400;
/** How many rows are shown at first. */
const CHAIN_LENGTH = 12;
const MAX_FAULTS = 3;

export const stepOf = (event: number): number => Math.floor(event / EVENTS_PER_STEP);
/** Returns the first event of a step: for a message that arrives, its arrival. */
export const firstEventOf = (step: number): number => step * EVENTS_PER_STEP;

export class Focus {
  /** The selected event, while its step is shown. */
  readonly event = $derived.by(() => {
    const selected = this.#selected;
    return selected !== undefined && stepOf(selected) === this.session.shown.step
      ? selected
      : undefined;
  });
  /** The event whose causes are shown. */
  askedEvent: number | undefined = $state();
  /** The key whose state after a step is explained, in place of an event. */
  askedKey: { key: KeyName; step: number } | undefined = $state.raw();
  #answer: WhyView | undefined = $state.raw();
  readonly answer: WhyView | undefined = $derived.by(() =>
    this.#answer && this.hidesBug() ? answerWithoutBug(this.#answer) : this.#answer,
  );
  #diagnosis: Diagnosis | undefined = $state.raw();
  /** The cause in the data, for a reply, a key or a failed check. */
  readonly diagnosis: Diagnosis | undefined = $derived.by(() =>
    this.#diagnosis && this.hidesBug() ? diagnosisWithoutBug(this.#diagnosis) : this.#diagnosis,
  );
  /** The question that `answer` answers. Not every event has one. */
  question: string | undefined = $state();
  /**
   * Whether the core has replied. If the current branch has no such event, `answer` is still
   * undefined.
   */
  answered = $state(false);

  /** The faults that led to the event, newest first. */
  faults: readonly EventView[] = $state.raw([]);
  readonly #allRows = $derived(foldRepetitions(this.answer?.causes ?? []));
  #maxRows = $state(CHAIN_LENGTH);
  readonly rows = $derived(this.#allRows.slice(0, this.#maxRows));
  readonly hasEarlier = $derived(this.#allRows.length > this.#maxRows);
  /** How the causes of the rows lead to each other, while the answer is on the screen. */
  readonly chain: readonly ReasonView[] = $derived.by(() => {
    if (this.#watcherCount === 0 || this.answer === undefined) return [];
    const oldest = Math.min(...this.rows.map((row) => row.since));
    const causes = this.answer.causes.filter((cause) => cause.time >= oldest);
    return [...this.answer.reasons, ...causes.flatMap((cause) => cause.leadsTo)];
  });

  #selected: number | undefined = $state();
  /** The number of panels that show the answer. One may open while another still closes. */
  #watcherCount = $state(0);

  constructor(
    private readonly session: Session,
    /** Tells whether a lesson asks the reader to find the injected bug. */
    private readonly hidesBug: () => boolean,
  ) {}

  /** Selects an event and shows its moment. */
  select(event: number, time: number): void {
    this.#selected = event;
    void this.session.playback.seek(time, stepOf(event));
  }

  /** Reads what led to an event. */
  why(event: number | undefined): void {
    if (event === undefined) return;
    this.#maxRows = CHAIN_LENGTH;
    if (this.askedEvent !== event) this.close();
    this.askedEvent = event;
    this.refresh();
  }

  /** Reads why a key is as it is at the moment shown. */
  whyKey(key: KeyName): void {
    this.close();
    this.askedKey = { key, step: this.session.shown.step };
    this.refresh();
  }

  showEarlier(): void {
    this.#maxRows += 2 * CHAIN_LENGTH;
  }

  /**
   * Keeps the answer up to date until the returned function is called. An answer that no one
   * watches is not read.
   */
  watch(): () => void {
    this.#watcherCount += 1;
    this.refresh();
    return () => {
      this.#watcherCount -= 1;
    };
  }

  /** Reads the answer again, after the run has changed. */
  refresh(): void {
    if (this.#watcherCount > 0) void this.#read();
  }

  close(): void {
    this.askedEvent = undefined;
    this.askedKey = undefined;
    this.#answer = undefined;
    this.#diagnosis = undefined;
    this.answered = false;
  }

  async #readKey(asked: { key: KeyName; step: number }): Promise<void> {
    const diagnosis = await this.session.queue.ask('keyDiagnosis', asked.key, asked.step);
    if (diagnosis === REPLACED || this.askedKey !== asked) return;
    this.#diagnosis = diagnosis;
    this.answered = true;
  }

  async #read(): Promise<void> {
    if (this.askedKey) return this.#readKey(this.askedKey);
    const askedEvent = this.askedEvent;
    if (askedEvent === undefined) return;
    const answer = await this.session.queue.ask('why', askedEvent, MAX_CAUSES);
    if (answer === REPLACED) return;
    const faults = answer ? await this.#faultsOf(answer) : [];
    const hasQuestion = answer && !this.session.shown.trace;
    const question = hasQuestion ? await this.session.queue.ask('question', askedEvent) : undefined;
    const diagnosis = hasQuestion
      ? await this.session.queue.ask('diagnosis', askedEvent)
      : undefined;
    if (question === REPLACED || diagnosis === REPLACED || this.askedEvent !== askedEvent) return;
    this.question = question;
    this.#diagnosis = diagnosis;
    this.#answer = answer && this.session.shown.recording ? sinceFault(answer, faults) : answer;
    this.faults = faults;
    this.answered = true;
  }

  async #faultsOf(answer: WhyView): Promise<EventView[]> {
    const faults = recentCauses(answer).flatMap(({ events, leadsTo }) => {
      const causedSilence = leadsTo.some(({ kind }) => kind === 'silence');
      return events.find((event) => isFault(event, causedSilence)) ?? [];
    });
    for (const step of silencesBeyond(answer).slice(0, MAX_FAULTS)) {
      const cause = await this.session.queue.ask('why', firstEventOf(step), 0);
      if (cause === REPLACED) break;
      const event = cause?.event;
      if (event && isFault(event, true)) faults.push(event);
    }
    return faults.slice(0, MAX_FAULTS);
  }
}
