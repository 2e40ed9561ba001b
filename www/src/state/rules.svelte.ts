/**
 * The reader's own versions of Raft's rules: the drafts, those in the open run, and the test of one
 * in random runs.
 */

import { tick, untrack } from 'svelte';
import type { RuleDifference, RuleReport } from '../engine/core';
import type { Report } from '../engine/search/protocol';
import { Workers } from '../engine/search/workers';
import type { Panel } from './panel-state.svelte';
import { parseObject, parseString } from './parse';
import { RULES, type RuleName } from './rule-texts';
import { REPLACED } from './session/replaced';
import type { KeptRun, Session } from './session/session.svelte';

import type { WorkStore } from './work-store.svelte';

export const TEST_RUNS = 1_000;

type Texts = Record<RuleName, string>;
const NONE: Texts = { vote: '', append: '', commit: '' };

/** A rule that was typed, and not used in a run yet. */
interface StoredDraft {
  text: string;
  /** The run's rule while it was typed. In a run with that rule, the field shows the draft. */
  replaces: string;
}

function parseDraft(value: unknown): StoredDraft {
  const { text, replaces } = parseObject(value);
  return { text: parseString(text), replaces: parseString(replaces) };
}

/** A run that has given way to one that a test has found, with its name and its rules. */
type ReplacedRun = KeptRun & { name: string; rules: Texts };

interface Test {
  name: RuleName;
  text: string;
  /** The number of runs so far. */
  runs: number;
  /** Whether a run has failed and is being shrunk. */
  shrinks?: boolean;
  report?: RuleReport;
  difference?: RuleDifference | undefined;
  error?: string;
}

/**
 * Compares two rules without their white space, because the core writes a rule with its own
 * spacing.
 */
export const isSameRule = (one: string, other: string): boolean =>
  one.replace(/\s/g, '') === other.replace(/\s/g, '');

export class OwnRules {
  shown: RuleName = $state('vote');
  /** What the fields hold. */
  drafts: Texts = $state({ ...NONE });
  /** The rules of the open run. A text is empty where Raft's own rule applies. */
  inRun: Texts = $state.raw(NONE);
  readonly anyInRun = $derived(Object.values(this.inRun).some((text) => text !== ''));
  /** The latest test. It goes on while the panel is closed. */
  test: Test | undefined = $state.raw();
  readonly busy = $derived(
    this.test !== undefined && this.test.report === undefined && this.test.error === undefined,
  );
  /** The run that was open before a failure, and the number under which the failure was opened. */
  #runBeforeFailure: { run: ReplacedRun; opened: number } | undefined = $state.raw();
  #isOpeningTestRun = false;

  /** The number of calls of `use` that are under way. */
  #usesUnderWay = 0;

  readonly #session: Session;
  readonly #panel: Panel;
  readonly #work: WorkStore;
  readonly #workers = new Workers((report) => this.#onReport(report));

  constructor(session: Session, panel: Panel, work: WorkStore) {
    this.#panel = panel;
    this.#session = session;
    this.#work = work;
    for (const { name } of RULES) this.load(name);
    $effect(() => {
      void session.shown.scenario;
      untrack(() => {
        // The reader's own rule never replaces a field, which may have been edited meanwhile.
        const fillsFields = this.#usesUnderWay === 0;
        // Most runs have no rules, and need not wait for an answer of the core.
        if (!session.toml().includes('[rules]')) this.inRun = NONE;
        else
          void session.queue.ask('rules').then((texts) => {
            if (texts !== REPLACED) this.#adopt(texts, fillsFields);
          });
      });
    });
  }

  #stored(name: RuleName): StoredDraft | undefined {
    return this.#work.read({ kind: 'rule', id: name }, parseDraft);
  }

  /** Shows the stored draft of a rule, if there is one. */
  load(name: RuleName): void {
    const stored = this.#stored(name);
    if (stored === undefined) return;
    this.drafts[name] = stored.text;
    this.shown = name;
  }

  /** Puts what the reader has typed into the field that is shown, and stores it. */
  type(text: string): void {
    const name = this.shown;
    this.drafts[name] = text;
    const key = { kind: 'rule', id: name } as const;
    const replaces = (this.replaced?.rules ?? this.inRun)[name];
    if (text.trim() === '' || isSameRule(text, replaces)) {
      this.#work.forget(key);
      return;
    }
    const { origin } = this.replaced ?? this.#session.provenance;
    const value: StoredDraft = { text, replaces };
    this.#work.keep({ ...key, title: `Your ${name} rule`, detail: 'Draft', origin, value });
  }

  /** The run that an opened failure has replaced. */
  get replaced(): ReplacedRun | undefined {
    return this.#runBeforeFailure?.opened === this.#session.shown.opened
      ? this.#runBeforeFailure.run
      : undefined;
  }

  /** Whether a run that the test has found is shown in place of the reader's own. */
  get showsTestRun(): boolean {
    return this.#isOpeningTestRun || this.replaced !== undefined;
  }

  /** Takes over the rules of the open run, and may fill the fields with those that are new. */
  #adopt(texts: readonly string[], fillsFields: boolean): void {
    const inRun = { ...NONE };
    RULES.forEach(({ name }, index) => {
      const text = texts[index] ?? '';
      inRun[name] = text;
      const isNew = text !== '' && text !== this.inRun[name];
      if (!fillsFields || !isNew || isSameRule(text, this.drafts[name])) return;
      // Keep the field if a failure has opened with the tested rule, because the reader may have
      // edited it since.
      if (this.test?.name === name && isSameRule(text, this.test.text)) return;
      const stored = this.#stored(name);
      const draft = stored && isSameRule(stored.replaces, text) ? stored.text : undefined;
      if (draft === undefined) this.#work.setAside({ kind: 'rule', id: name });
      this.drafts[name] = draft ?? text;
      this.shown = name;
    });
    this.inRun = inRun;
  }

  start(): void {
    this.stop();
    const name = this.shown;
    const text = this.drafts[this.shown];
    this.test = { name, text, runs: 0 };
    this.#workers.start({ do: 'rule', name, text, maxRuns: TEST_RUNS });
  }

  stop(): void {
    this.#workers.stop();
    this.test = undefined;
  }

  #onReport(report: Report): void {
    const { test } = this;
    if (test === undefined) return;
    if ('ruleRuns' in report) {
      this.test = { ...test, runs: report.ruleRuns, shrinks: report.shrinks };
      return;
    }
    this.#workers.stop();
    if ('error' in report) this.test = { ...test, error: report.error };
    if (!('ruleTested' in report)) return;
    this.test = { ...test, report: report.ruleTested, difference: report.difference };
    const { failure } = report.ruleTested;
    if (failure) void this.show(failure, failure.decision ?? failure);
    else if (this.replaced !== undefined) void this.#leaveFailure(test);
  }

  /**
   * Returns to the reader's own run, so that an earlier rule's failure is not shown beside a rule
   * that has survived.
   */
  async #leaveFailure({ name, text }: Test): Promise<void> {
    const wasShown = this.#panel.shown === 'rule';
    await this.use(name, text);
    // Restore the panel, because reopening an exercise shows its task.
    if (wasShown) this.#panel.open('rule');
  }

  /** Opens a run that the test has found, at one of its steps. */
  async show({ toml }: { toml: string }, at: { time: number; step: number }): Promise<void> {
    const session = this.#session;
    const name = session.shown.scenario?.name ?? '';
    // It opens at its start again, because it then runs with another rule.
    const moment = { time: undefined, step: undefined };
    const run = this.replaced ?? { ...session.kept, ...moment, name, rules: this.inRun };
    const opened = session.shown.opened + 1;

    this.#isOpeningTestRun = true;
    const done = await session.open(toml, { time: at.time, step: at.step });
    this.#isOpeningTestRun = false;
    if (done) this.#runBeforeFailure = { run, opened };
  }

  /**
   * Runs the reader's own scenario with the rule in the field, even if a failure has replaced it.
   */
  async use(name: RuleName = this.shown, text: string = this.drafts[name]): Promise<void> {
    const { replaced } = this;
    this.#usesUnderWay += 1;
    try {
      if (replaced && !(await this.#session.restore(replaced))) return;
      await this.#session.setRule(name, text);
      // The rule is now saved with the run, unless the core has refused it.
      const isSaved = this.#session.feedback.problem === undefined;
      if (isSaved && this.drafts[name] === text) this.#work.forget({ kind: 'rule', id: name });
      // Let the constructor's effect see the new run.
      await tick();
    } finally {
      this.#usesUnderWay -= 1;
    }
  }
}
