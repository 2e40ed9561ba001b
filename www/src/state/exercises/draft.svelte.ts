/**
 * The exercise that a teacher is writing. It outlasts its panel, so that the run can change
 * meanwhile, and it is stored until the teacher discards it. Each scenario has its own draft.
 */
import { untrack } from 'svelte';
import { parseList, parseObject, parseRecord, parseString } from '../parse';
import type { Session } from '../session/session.svelte';
import type { WorkKey, WorkStore } from '../work-store.svelte';
import type { ChoiceLine, DraftQuestion } from './draft-question';

/** What the teacher has switched on or off; the rest has its default. */
type Switched = Record<string, boolean>;

/** What the panel's fields hold. Browsers have stored these names. */
interface Form {
  name: string;
  task: string;
  questions: DraftQuestion[];
  /** Which actions belong to the solution, by their times and labels. */
  solution: Switched;
  goals: Switched;
  /** Which groups of actions students may use, by their names in `verbs.ts`. */
  groups: Switched;
  maxActions: number | null;
  hidesBug: boolean;
  /** The name of the rule that students must write, or an empty string for none. */
  rule: string;
  showsAnswers: boolean;
}

const emptyForm = (): Form => parseForm({});

export class Draft {
  form: Form = $state(emptyForm());
  readonly isEmpty: boolean = $derived(JSON.stringify(this.form) === JSON.stringify(emptyForm()));
  /** The form that was discarded last, so that a careless click can be taken back. */
  discarded: Form | undefined = $state.raw();
  /** What the form belongs to. */
  #key: WorkKey = { kind: 'exercise' };

  constructor(
    private readonly session: Session,
    private readonly work: WorkStore,
  ) {
    $effect(() => {
      void session.provenance.origin;
      untrack(() => this.load());
    });
    $effect(() => {
      const value = $state.snapshot(this.form);
      const title = value.name.trim() || 'An exercise';
      if (this.isEmpty) work.forget(this.#key);
      else work.keep({ ...this.#key, title, detail: 'Draft of an exercise', value });
    });
  }

  /** Takes the open scenario's form from the store. */
  load(): void {
    this.#key = { kind: 'exercise', origin: this.session.provenance.origin };
    this.form = this.work.read(this.#key, parseForm) ?? emptyForm();
  }

  discard(): void {
    this.discarded = $state.snapshot(this.form);
    this.form = emptyForm();
  }

  restore(): void {
    this.form = this.discarded ?? this.form;
  }
}

/** Parses a stored form. A missing field is empty. */
function parseForm(value: unknown): Form {
  const form = parseObject(value);
  return {
    name: parseString(form.name ?? ''),
    task: parseString(form.task ?? ''),
    questions: parseList(form.questions ?? [], parseQuestion),
    solution: parseRecord(form.solution ?? {}, Boolean),
    goals: parseRecord(form.goals ?? {}, Boolean),
    groups: parseRecord(form.groups ?? {}, Boolean),
    maxActions: typeof form.maxActions === 'number' ? form.maxActions : null,
    hidesBug: form.hidesBug === true,
    rule: parseString(form.rule ?? ''),
    showsAnswers: form.showsAnswers === true,
  };
}

function parseQuestion(value: unknown): DraftQuestion {
  const { ask, lines } = parseObject(value);
  return { ask: parseString(ask), lines: parseList(lines, parseLine) };
}

function parseLine(value: unknown): ChoiceLine {
  const { text, isRight, reason } = parseObject(value);
  return { text: parseString(text), isRight: isRight === true, reason: parseString(reason) };
}
