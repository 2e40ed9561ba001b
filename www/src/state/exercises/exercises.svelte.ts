/** Shows the task of an exercise, and passes a student's answers to the core. */
import { untrack } from 'svelte';
import type { StudentAnswer } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import { parseRecord, parseString } from '../parse';
import { RULES, type RuleName } from '../rule-texts';
import type { OwnRules } from '../rules.svelte';
import { isSameRule } from '../rules.svelte';
import type { Session } from '../session/session.svelte';
import type { Views } from '../views.svelte';
import type { WorkKey, WorkStore } from '../work-store.svelte';
import { EXERCISES } from './catalogue';

export class Exercises {
  /** Answers that are not confirmed yet, by the place of their question. */
  chosen: Readonly<Record<number, string>> = $state.raw({});
  /** The origin of the last exercise, and the rule that it asks for. */
  #last: { origin: string | undefined; rule: RuleName | undefined } | undefined = $state.raw();

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly views: Views,
    private readonly rules: OwnRules,
    private readonly work: WorkStore,
  ) {}

  /** Shows the task when an exercise opens, and when its questions hold the run. Call it once. */
  follow(): void {
    const { session, panel } = this;
    // The number of the run that has the exercise. `opened` is untracked, because it changes before
    // the new run is shown, and would begin the previous run's exercise again.
    const openedWith = $derived(session.shown.exercise && untrack(() => session.shown.opened));
    $effect(() => {
      if (openedWith !== undefined) untrack(() => this.#begin());
    });
    $effect(() => {
      void session.playback.timesHeld;
      if (openedWith !== undefined) untrack(() => this.#showTask());
      else untrack(() => panel.drop('task'));
    });
  }

  #begin(): void {
    const { exercise } = this.session.shown;
    const rule = RULES.find(({ name }) => name === exercise?.file.exercise.rule)?.name;
    this.#last = { origin: this.session.provenance.origin, rule };
    this.chosen = this.work.read(this.#key, (value) => parseRecord(value, parseString)) ?? {};
  }

  /** The name of the open exercise's unconfirmed answers in the store. */
  get #key(): WorkKey {
    return { kind: 'answers', id: this.session.provenance.origin };
  }

  /** Notes the answer to a question, until all are confirmed. */
  choose(question: number, text: string): void {
    this.chosen = { ...this.chosen, [question]: text };
    const title = this.session.shown.scenario?.name ?? '';
    this.work.keep({ ...this.#key, title, detail: 'Answers not confirmed', value: this.chosen });
  }

  /** Puts the answers to all questions into the run, which is saved with them. */
  async confirm(predictions: string[]): Promise<void> {
    const key = this.#key;
    await this.answer({ predictions });
    if (this.session.playback.heldAt === undefined) this.work.forget(key);
  }

  /**
   * Whether an exercise is open, or the run in which its rule failed has replaced it for a while.
   */
  get hasTask(): boolean {
    const { session, rules } = this;
    return (
      session.shown.exercise !== undefined ||
      (this.#last?.origin !== undefined && rules.replaced?.origin === this.#last.origin)
    );
  }

  /** The rule that the exercise asks for. */
  get rule(): RuleName | undefined {
    return this.hasTask ? this.#last?.rule : undefined;
  }

  /** Where the exercise comes from: its id, if it is a built-in one. */
  get origin(): string | undefined {
    return this.hasTask ? this.#last?.origin : undefined;
  }

  /** The moments that show the answer to each question. Only built-in exercises have any. */
  get moments(): readonly number[] {
    return EXERCISES.find(({ id }) => id === this.origin)?.moments ?? [];
  }

  /** Whether the rule that the exercise asks for has survived its test, as it is typed now. */
  get isRuleRepaired(): boolean {
    return this.#hasRulePassed === true;
  }

  /** Undefined if the rule, as it is typed now, has not been tested. */
  get #hasRulePassed(): boolean | undefined {
    const { test, drafts } = this.rules;
    if (test?.report === undefined || test.name !== this.rule) return undefined;
    return isSameRule(test.text, drafts[test.name]) ? test.report.failure === undefined : undefined;
  }

  /** Stores the playground's verdicts in the answer, for a teacher who has another release. */
  async judge(): Promise<void> {
    await this.session.playback.execute('judgeAnswer', this.#hasRulePassed);
  }

  async toggleTask(): Promise<void> {
    const { session, panel, rules } = this;
    if (session.shown.exercise !== undefined) return panel.toggle('task');
    rules.shown = this.rule ?? rules.shown;
    await rules.use();
  }

  writeRule(): void {
    const { rules, panel } = this;
    rules.shown = this.rule ?? rules.shown;
    panel.open('rule');
  }

  /**
   * Puts the typed rule into the run. Returns false if it is invalid; the playground then says why.
   */
  async useRule(): Promise<boolean> {
    const { session, rules } = this;
    const { rule } = this;
    if (rule === undefined || isSameRule(rules.drafts[rule], rules.inRun[rule])) return true;
    session.feedback.problem = undefined;
    await rules.use(rule);
    return session.feedback.problem === undefined;
  }

  #showTask(): void {
    const { panel, views } = this;
    if (panel.shown === 'home') views.showUsual();
    panel.close();
    panel.open('task');
  }

  async answer(changes: StudentAnswer): Promise<void> {
    const { session } = this;
    const file = session.shown.exercise?.file;
    if (file === undefined) return;
    await session.playback.execute('answerExercise', {
      ...file,
      answer: { ...file.answer, ...changes },
    });
  }
}
